// The groups of the members' checker. Each write leaves a mark of its own, so a value tells which writes it holds.
import { createHash } from "node:crypto";
import { type Node, type Replica, gCounter, lwwMap, orLog, orMap, orSet, pnCounter, struct } from "coppice";
import { defineTable, unchecked } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";
import { canonical } from "../../harness/canonical.ts";

/** What a member shows of a group. */
export interface GroupView {
  readonly epoch: number;
  /** How often each mark is there. */
  readonly marks: Readonly<Record<string, number>>;
  /** Whether only a part of one event is there. */
  readonly isTorn: boolean;
  /** Equal for equal values, digests and content hashes. */
  readonly fingerprint: string;
}

/** By the name of the group. */
export type Views = Readonly<Record<string, GroupView>>;

export const SMALL_GROUPS: readonly string[] = Array.from({ length: 40 }, (_, index) => `c/small/s${index}`);
export const LARGE_GROUPS: readonly string[] = [
  "c/counter",
  "c/map",
  "c/set",
  "c/log",
  "c/text",
  "c/churn",
  "c/stock",
  "rows",
];
export const GROUPS: readonly string[] = [...LARGE_GROUPS, ...SMALL_GROUPS];

export const ROWS = defineTable({
  name: "rows",
  key: "id",
  schema: unchecked<{ id: string }>(),
  fields: { hits: pnCounter },
});

export const TYPES = {
  /** One event raises the total and the mark's own counter. */
  counter: struct({ total: gCounter, each: orMap(gCounter) }),
  map: lwwMap<string>(),
  set: orSet<string>(),
  log: orLog<string>(),
  text: yjsDoc({ body: "text" }),
  /** Counters that all members raise and remove. They have no marks, and only need to converge. */
  churn: orMap(pnCounter),
  /** Counters that are removed in numbers that start automatic collection: see `stockEntry`. */
  stock: orMap(gCounter),
  rows: ROWS.type,
};

export type Kind = keyof typeof TYPES;

export function kindOf(group: string): Kind {
  return SMALL_GROUPS.includes(group) ? "counter" : (group.replace("c/", "") as Kind);
}

const MARKS_PER_LOT = 24;
const KEYS_PER_LOT = 400;

/**
 * The mark `stock-N` is a digit in base 4, which is added to all counters of a lot. Marks share counters, because a
 * count that was collected too early returns only with a later increment of the same counter.
 */
export function stockEntry(mark: string): { readonly keys: readonly string[]; readonly amount: number } {
  const number = Number(mark.replace("stock-", ""));
  const lot = Math.floor(number / MARKS_PER_LOT);
  return {
    keys: Array.from({ length: KEYS_PER_LOT }, (_, key) => `${lot}/${key}`),
    amount: 4 ** (number % MARKS_PER_LOT),
  };
}

type Found = readonly (readonly [mark: string, times: number])[];

function stockMarks(value: Readonly<Record<string, number>>): Found {
  return Object.entries(value)
    .filter(([key]) => key.endsWith("/0"))
    .flatMap(([key, amount]) =>
      Array.from(amount.toString(4))
        .reverse()
        .map((digit, place) => [`stock-${parseInt(key) * MARKS_PER_LOT + place}`, Number(digit)] as const),
    );
}

type Counters = Readonly<Record<string, number>>;

function findMarks(kind: Kind, value: unknown): Found {
  const once = (marks: readonly string[]): Found => marks.map((mark) => [mark, 1]);
  switch (kind) {
    case "counter":
      return Object.entries((value as { each: Counters }).each);
    case "map":
      // A write stores its mark as key and value, so a wrong value shows as a mark that nobody wrote.
      return once(
        Object.entries(value as Record<string, string>).map(([key, held]) =>
          held === key || key.startsWith("fill-") ? key : `${key}=${held}`,
        ),
      );
    case "set":
    case "log":
      return once(value as string[]);
    case "text":
      return once((value as { body: string }).body.match(/(?<=<).*?(?=>)/g) ?? []);
    case "churn":
      return [];
    case "stock":
      return stockMarks(value as Counters);
    case "rows":
      return Object.entries(value as Record<string, { hits: number }>).map(([id, { hits }]) => [id, hits]);
  }
}

export function marksOf(kind: Kind, value: unknown): Record<string, number> {
  const marks: Record<string, number> = {};
  for (const [mark, times] of findMarks(kind, value)) if (times !== 0) marks[mark] = (marks[mark] ?? 0) + times;
  return marks;
}

export function isTorn(kind: Kind, value: unknown): boolean {
  if (kind === "stock") {
    const stock = value as Counters;
    return Object.entries(stock).some(([key, amount]) => amount !== stock[`${parseInt(key)}/0`]);
  }
  if (kind !== "counter") return false;
  const { total, each } = value as { total: number; each: Counters };
  return total !== Object.values(each).reduce((sum, amount) => sum + amount, 0);
}

/** Opens a group only for one use, so that idle groups leave the memory and are loaded again. */
export async function withGroup<Result>(
  node: Node,
  group: string,
  use: (replica: Replica<unknown, unknown, unknown>) => Result | Promise<Result>,
): Promise<Result> {
  const replica = await node.open(group.split("/"), TYPES[kindOf(group)] as never);
  try {
    return await use(replica);
  } finally {
    replica.close();
  }
}

export async function viewGroups(node: Node): Promise<Views> {
  const views = GROUPS.map((group) =>
    withGroup(node, group, (replica): [string, GroupView] => {
      const [kind, value] = [kindOf(group), replica.value()];
      const fingerprint = `${replica.digest()} ${replica.contentHash()} ${createHash("sha1").update(canonical(value)).digest("hex")}`;
      return [
        group,
        { epoch: replica.status.epoch, marks: marksOf(kind, value), isTorn: isTorn(kind, value), fingerprint },
      ];
    }),
  );
  return Object.fromEntries(await Promise.all(views));
}
