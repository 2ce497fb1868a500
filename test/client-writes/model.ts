// What each write means, without any replication.

export interface Row {
  readonly title: string;
  readonly price: number;
  readonly n: number;
  readonly log: readonly string[];
}

/** The one row that the client writes to, in each of the two partitions. */
export interface State {
  readonly p: Row | undefined;
  readonly q: Row | undefined;
}

export const WRITES = ["update", "put", "insert", "add", "delete", "move", "undo"] as const;
export type Write = (typeof WRITES)[number];

export const FIRST_ROW: Row = { title: "first", price: 1, n: 5, log: ["e"] };
export const START: State = { p: FIRST_ROW, q: undefined };

/** The values of the write at a position. Those of `put` and `insert` are constant, so a repetition changes nothing. */
export const VALUES = {
  update: (index: number) => ({ title: `update ${index}` }),
  put: () => ({ title: "put", price: 10 }),
  insert: () => ({ title: "insert", price: 20, n: 3 }),
  add: (index: number) => ({ amount: 10 ** (index + 1), entry: `e${index}` }),
  move: (index: number) => ({ title: `move ${index}`, price: 30 + index }),
};

const NO_MERGED_FIELDS = { n: 0, log: [] };

/** Whether a client that shows `shown` can make the write. */
export function isPossible(write: Write, shown: State, previous: Write | undefined): boolean {
  if (write === "undo") return previous !== undefined && previous !== "undo";
  if (write === "put" || write === "insert") return true;
  return shown.p !== undefined && (write !== "move" || shown.q === undefined);
}

/**
 * Returns the state after a write that counts.
 *
 * @param past the state before each write, up to and including this one
 * @param shown what the client showed before each write, up to this one at least
 */
export function apply(write: Write, past: readonly State[], shown: readonly State[]): State {
  const index = past.length - 1;
  const { p, q } = past[index] ?? START;
  switch (write) {
    case "update": {
      const seen = shown[index]?.p as Row;
      // A correction keeps the initial values of the refused insertion, unless an `add` has changed them.
      const inserted = seen.log.length === 0 ? seen : { ...seen, ...NO_MERGED_FIELDS };
      return { p: { ...(p ?? inserted), ...VALUES.update(index) }, q };
    }
    case "put":
      return { p: { ...(p ?? NO_MERGED_FIELDS), ...VALUES.put() }, q };
    case "insert":
      return { p: { ...VALUES.insert(), log: [], ...(p && { n: p.n, log: p.log }) }, q };
    case "add": {
      const { amount, entry } = VALUES.add(index);
      return { p: p && { ...p, n: p.n + amount, log: [...p.log, entry] }, q };
    }
    case "delete":
      return { p: undefined, q };
    case "move":
      return { p: undefined, q: { ...(q ?? NO_MERGED_FIELDS), ...VALUES.move(index) } };
    case "undo":
      return past[stepOf(index, shown)] ?? START;
  }
}

/** The position of the write that an undo reverts. A write that has changed nothing on the client is no step. */
export function stepOf(undo: number, shown: readonly State[]): number {
  const texts = shown.slice(0, undo + 1).map(formatState);
  return texts.findLastIndex((text) => text !== texts[undo]);
}

/** What the offline client shows before each write, and after the last. */
export function shownStates(writes: readonly Write[]): State[] {
  const states = [START];
  for (const write of writes) states.push(apply(write, states, states));
  return states;
}

/** Equal states have equal texts. */
export function formatState({ p, q }: State): string {
  const format = (row: Row | undefined): string =>
    row === undefined ? "none" : `(${row.title}, ${row.price}, n ${row.n}, log ${row.log.join("+") || "empty"})`;
  return `p ${format(p)} q ${format(q)}`;
}
