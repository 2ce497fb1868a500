// The groups of the clients' checker: two partitions of a table, counters, a log and a text.
import { type BaseNode, type Check, type Replica, checkValue, list, orLog, orSet, pnCounter } from "coppice";
import { checkRows, defineTable, openTable, unchecked } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";

/** Each client also has a field under its own name. */
type Card = { board: string; id: string } & Record<string, unknown>;

export const CARDS = defineTable({
  name: "cards",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<Card>(),
  fields: { count: pnCounter, tags: orSet<string>(), items: list<string>() },
});

export const TYPES = { cards: CARDS.type, count: pnCounter, log: orLog<string>(), doc: yjsDoc({ body: "text" }) };
export type Domain = keyof typeof TYPES;
export type AnyReplica = Replica<unknown, unknown, unknown>;

export const BOARDS = ["a", "b"] as const;
export const FIRST_GROUPS: readonly string[] = ["cards/a", "cards/b", "count/0", "log/0", "doc/0"];

export function partsOf(group: string): [domain: Domain, partition: string] {
  return group.split("/") as [Domain, string];
}

export function openGroup(node: BaseNode, group: string): Promise<AnyReplica> {
  return node.open(partsOf(group), TYPES[partsOf(group)[0]] as never);
}

export function openBoard(node: BaseNode, board: string) {
  return openTable(node, CARDS, { partition: board });
}

export type Board = Awaited<ReturnType<typeof openBoard>>;

/** The key of a row in the value of its group. */
export function rowKey(board: string, id: string): string {
  return `${board}\0${id}`;
}

/** Values with this prefix are invalid. */
export const BAD = "bad";

function isBad(value: unknown): boolean {
  return typeof value === "string" && value.startsWith(BAD);
}

export const CHECKS: readonly Check[] = [
  checkRows(CARDS, ({ before, after }) =>
    isBad(after?.["note"]) && after?.["note"] !== before?.["note"] ? "bad note" : undefined,
  ),
  checkValue(["log"], TYPES.log, ({ after }) => (after?.some(isBad) ? "bad entry" : undefined)),
];
