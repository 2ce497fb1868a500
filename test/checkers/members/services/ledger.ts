import type { AckLevel } from "coppice";
import type { Finding, Report } from "../../../harness/report.ts";
import type { GroupView } from "../groups.ts";
import { History, type Write } from "../history.ts";
import { type Duty, describe, judgeGroup } from "../oracle.ts";
import type { Order } from "../program.ts";
import { GROUPS } from "./groups.ts";

/** Short, so that a write to a silent node ends within the timeout of its call. */
const ACK_TIMEOUT_MS = 1000;
const NOWHERE = "no node";
const FINDINGS_PER_KIND_MAX = 3;

/** What services were told about their writes, and what follows from that for the groups. */
export class Ledger {
  readonly #history = new History();
  readonly #report: Report;
  readonly #refused: Write[] = [];
  /** The newest write of each mark. */
  readonly #latest = new Map<string, Write>();
  /** Disks that were thrown away, with the last time up to which all their writes are known to be passed on. */
  readonly #discarded = new Map<string, number>();

  constructor(report: Report) {
    this.#report = report;
    for (const group of GROUPS) this.#history.of(group).origins.push({ epoch: 0, marks: new Set(), sinceMs: 0 });
  }

  newMark(): string {
    return `w${this.#history.writes.length}`;
  }

  /** Records a write before it is sent. */
  begin(group: string, action: Order["action"], ack: AckLevel, mark: string = this.newMark()): Write {
    const write = this.#history.begin({ group, action, mark, ack, timeoutMs: ACK_TIMEOUT_MS }, NOWHERE);
    this.#latest.set(mark, write);
    return Object.assign(write, { epoch: 0, removed: action === "remove" ? [mark] : [] });
  }

  /** A result does not name its node, so the marks in a request's body show where each write went last. */
  sent(body: string, storage: string): void {
    for (const mark of new Set(body.match(/(?<=")w\d+(?=")/g))) {
      const write = this.#latest.get(mark);
      if (write === undefined || write.storage === storage) continue;
      if (write.storage !== NOWHERE) this.#report.note(`${describe(write)} is sent again, to ${storage}`);
      Object.assign(write, { storage });
    }
  }

  end(write: Write, outcome: "acknowledged" | "refused" | "unknown"): void {
    Object.assign(write, { endedMs: Date.now(), isAcknowledged: outcome === "acknowledged" });
    this.#report.count("writes", outcome);
    if (outcome !== "refused") return;
    write.removed = [];
    this.#refused.push(write);
  }

  /** Excuses the loss of the unreplicated writes that this disk acknowledged since a time. */
  discard(storage: string, sinceMs: number): void {
    this.#discarded.set(storage, sinceMs);
  }

  judge(reader: string, group: string, view: GroupView, duty: Duty): void {
    for (const write of this.#history.writes)
      write.isRolledBack = write.endedMs >= (this.#discarded.get(write.storage) ?? Infinity);
    const findings: Finding[] = judgeGroup(this.#history.of(group), view, duty);
    for (const write of this.#refused) {
      if (write.group === group && write.action === "add" && write.mark in view.marks)
        findings.push(["APPLIED", `${describe(write)} was rejected as not applied`]);
    }
    for (const kind of new Set(findings.map(([each]) => each))) {
      const all = findings.filter(([each]) => each === kind);
      for (const [, details] of all.slice(0, FINDINGS_PER_KIND_MAX))
        this.#report.violation(kind, `${reader}, ${group}: ${details} (one of ${all.length})`);
    }
  }
}
