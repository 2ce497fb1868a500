// Each cell on the server must have the value of its last write. A missing write is excused only if it was invalid, if its
// client was killed before it called the write stored, or if a state that the client has set aside shows it.
import type { Finding } from "../../harness/report.ts";
import { type CellValue, initialValue } from "./cells.ts";
import { BAD } from "./groups.ts";
import type { Cell, Claim, History, Write } from "./history.ts";

export interface Gap {
  readonly write: Write;
  readonly excuse: "invalid" | "set aside" | "unstored" | undefined;
}

export interface Verdict {
  readonly findings: Finding[];
  /** All writes that the server lacks, with or without an excuse. */
  readonly missing: Set<Write>;
  readonly setAside: Set<Write>;
}

/** The writes among the first `count` of a cell that `found` lacks; undefined if no valid write has left that value. */
export function gapsOf(cell: Cell, found: CellValue, count: number = cell.versions.length): Gap[] | undefined {
  const versions = cell.versions.slice(0, count);
  const first = versions.findLastIndex(({ value, write }) => value === found && !write.isInvalid) + 1;
  if (first === 0 && found !== initialValue(cell)) return undefined;
  if (first === versions.length) return [];
  const states = [...cell.author.device.setAside.values()].filter(({ group }) => group === cell.group);
  const kept = states.map(({ value }) => cell.read(value));
  return versions.slice(first).map(({ write }, index): Gap => {
    if (write.isInvalid) return { write, excuse: "invalid" };
    // A state with a later value of the cell has this write too.
    if (cell.versions.slice(first + index).some(({ value }) => kept.includes(value)))
      return { write, excuse: "set aside" };
    return { write, excuse: write.storage === "unstored" ? "unstored" : undefined };
  });
}

export function describe(write: Write, cell: Cell): string {
  return `#${write.id} of ${write.author.name} in ${cell.group} ${cell.name}`;
}

/** "Saved on the server" is true if one server has the writes. */
export function judgeClaim(history: History, { cell, versions, onServers }: Claim): Finding[] {
  const lacking = onServers.map((found) =>
    gapsOf(cell, found, versions)?.find(
      ({ write, excuse }) => excuse === undefined && !history.mayBeRestoredAway(write),
    ),
  );
  const [gap] = lacking;
  if (gap === undefined || lacking.includes(undefined)) return [];
  return [["FALSE_SAVED", `no server had ${describe(gap.write, cell)} when it was called saved`]];
}

/** Judges the final values of all groups. */
export function judge(history: History, values: ReadonlyMap<string, unknown>, servers: number): Verdict {
  const verdict: Verdict = {
    findings: history.claims.flatMap((claim) => judgeClaim(history, claim)),
    missing: new Set(history.writes.filter(({ isInvalid }) => isInvalid)),
    setAside: new Set(),
  };
  for (const [group, value] of values) {
    const invalid = JSON.stringify(value).match(new RegExp(`"${BAD}[^"]*"`, "g"));
    if (invalid !== null) verdict.findings.push(["INVALID", `${group} has ${invalid.join(", ")}`]);
  }
  for (const cell of history.cells) {
    const found = cell.read(values.get(cell.group));
    judgeCell(history, cell, found, verdict);
    // With several servers, one may accept what another refuses.
    if (servers === 1) verdict.findings.push(...judgeRefusal(cell, found));
  }
  return verdict;
}

function judgeCell(history: History, cell: Cell, found: CellValue, { findings, missing, setAside }: Verdict): void {
  const gaps = gapsOf(cell, found);
  if (gaps === undefined) {
    const kind = cell.versions.some(({ value }) => value === found) ? "INVALID" : "DOUBLED";
    const writes = cell.versions.map(({ write }) => `#${write.id}`).join(", ");
    findings.push([kind, `${cell.group} ${cell.name} is ${found} after ${writes}`]);
  }
  for (const { write, excuse } of gaps ?? []) {
    missing.add(write);
    if (excuse === "set aside") setAside.add(write);
    if (excuse === undefined) findings.push(["LOST", `${describe(write, cell)}, which is ${found}`]);
    const isLast = write === cell.versions.at(-1)?.write;
    if (isLast && write.acknowledgedAt < Infinity && !history.mayBeRestoredAway(write)) {
      findings.push(["FALSE_ACK", `${describe(write, cell)} was acknowledged, but the cell is ${found}`]);
    }
  }
}

/** A write that was rejected as refused must not count. Yjs cannot roll back, so texts are exempt. */
function judgeRefusal(cell: Cell, found: CellValue): Finding[] {
  const [only, ...others] = cell.versions;
  if (only === undefined || others.length > 0 || only.value !== found || cell.kind === "text") return [];
  const { rejection } = only.write;
  if (rejection !== "FORBIDDEN" && rejection !== "WRITE_REFUSED") return [];
  return [["FALSE_REFUSAL", `${describe(only.write, cell)} was rejected with ${rejection}, but the server has it`]];
}
