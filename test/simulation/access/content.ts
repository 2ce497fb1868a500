// What the groups of an access world hold: types in whose value a lost, doubled or misplaced write shows.
import {
  type AnyCrdtType,
  type MutatorOf,
  type ValueOf,
  list,
  lwwMap,
  lwwRegister,
  orLog,
  orMap,
  orSet,
  pnCounter,
  struct,
} from "@coppice/crdt";
import type { Random } from "../random.ts";
import { DOCUMENT, pushMark, pushedMarks } from "./document.ts";
import { TABLE, changeTable, tableContent } from "./table.ts";

const CONTENT = struct({
  marks: orSet<string>(),
  counters: orMap(pnCounter),
  log: orLog<string>(),
  list: list<string>(),
  keys: lwwMap<string>(),
  padding: lwwRegister<string>(),
  secrets: lwwMap<string>(),
});
export const TYPE: AnyCrdtType = CONTENT;
export const TYPES: readonly AnyCrdtType[] = [TYPE, TABLE, DOCUMENT];

export interface Content {
  readonly marks: readonly string[];
  readonly counters: Readonly<Record<string, number>>;
  readonly log: readonly string[];
  readonly list: readonly string[];
  readonly keys: Readonly<Record<string, string>>;
  readonly rows: Readonly<Record<string, { readonly tally: number }>>;
}

const KINDS = ["mark", "increment", "append", "insert", "set", "set", "delete"] as const;
const TABLE_KINDS = ["row", "row", "tally", "tally", "set", "set", "delete"] as const;
export const KEY_NAMES: readonly string[] = ["x", "y"];
/** Each increment has its own digit of a counter in base 4, so a doubled one shows as a 2. */
const DIGITS = 24;

/** One write. It also adds its mark to a set, which identifies it in a value and in the bytes of an event. */
export interface Operation {
  readonly id: string;
  readonly kind: (typeof KINDS | typeof TABLE_KINDS)[number];
  /** The counter, key or row that it changes. */
  readonly target: string;
  readonly amount: number;
  /** Bytes that only make the event larger. */
  readonly padding: number;
}

export function markOf(id: string): string {
  return `<${id}>`;
}

/** What an assignment, or an edit of a document, writes beside its value. The next write that sees it deletes it. */
export function secretOf(id: string): string {
  return `{${id}}`;
}

/** The ids of the writes in the delta of an event. */
export function idsIn(delta: Uint8Array): string[] {
  const text = Buffer.from(delta.buffer, delta.byteOffset, delta.length).toString("latin1");
  return text.match(/(?<=<)\w+-\d+(?=>)/g) ?? [];
}

/** `earlier`: all operations of the world so far. `rows`: the rows that the writer sees. */
export function drawOperation(
  random: Random,
  type: AnyCrdtType,
  author: string,
  earlier: readonly Operation[],
  rows: readonly string[],
  padding: number,
): Operation {
  const number = earlier.length;
  const kind = random.pick<Operation["kind"]>(type === TABLE ? TABLE_KINDS : KINDS);
  const operation = { id: `${author}-${number}`, kind, target: "", amount: 0, padding };
  if (type === DOCUMENT) return { ...operation, kind: "insert" };
  switch (operation.kind) {
    case "increment":
      return { ...operation, target: `c${Math.floor(number / DIGITS)}`, amount: 4 ** (number % DIGITS) };
    case "set":
    case "delete":
      return { ...operation, target: random.pick(KEY_NAMES) };
    case "tally": {
      const target = rows.length === 0 ? undefined : random.pick(rows);
      const digit = earlier.filter((other) => other.target === target).length;
      if (target === undefined || digit >= DIGITS) return { ...operation, kind: "row" };
      return { ...operation, target, amount: 4 ** digit };
    }
    default:
      return operation;
  }
}

export function perform(type: AnyCrdtType, mutator: unknown, operation: Operation, random: Random): void {
  const { id, kind, target, amount, padding } = operation;
  if (type === DOCUMENT) return pushMark(mutator, markOf(id), secretOf(id), padding, random);
  if (type === TABLE) return changeTable(mutator, markOf(id), secretOf(id), operation);
  const content = mutator as MutatorOf<typeof CONTENT>;
  content.marks.add(markOf(id));
  if (padding > 0) content.padding.set("-".repeat(padding));
  if (kind === "increment") content.counters.at(target).increment(amount);
  else if (kind === "append") content.log.append(id);
  else if (kind === "insert") content.list.push(id);
  else if (kind === "set") content.keys.set(target, id);
  else if (kind === "delete") content.keys.delete(target);
  if (kind === "set") content.secrets.set(target, secretOf(id));
  else if (kind === "delete") content.secrets.delete(target);
}

/** A value of one of the types, without its padding and secrets. */
export function contentIn(type: AnyCrdtType, value: unknown): Content {
  if (type === TABLE) return tableContent(value);
  const marks = type === DOCUMENT ? pushedMarks(value) : undefined;
  if (marks !== undefined)
    return { marks, list: marks.map((mark) => mark.slice(1, -1)), counters: {}, log: [], keys: {}, rows: {} };
  const { padding: _, secrets: __, ...content } = value as ValueOf<typeof CONTENT>;
  return { ...content, rows: {} };
}

/** How many times a value holds a write. A key shows only its last write, so the mark stands for the others. */
export function timesIn(content: Content, { id, kind, target, amount }: Operation): number {
  switch (kind) {
    case "increment":
      return Math.floor((content.counters[target] ?? 0) / amount) % 4;
    case "tally":
      return Math.floor((content.rows[target]?.tally ?? 0) / amount) % 4;
    case "append":
      return content.log.filter((entry) => entry === id).length;
    case "insert":
      return content.list.filter((element) => element === id).length;
    case "row":
      return Number(id in content.rows);
    default:
      return Number(content.marks.includes(markOf(id)));
  }
}
