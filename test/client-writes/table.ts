// The writes of the model as calls of a real table.
import { orLog, pnCounter } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { type Row, type State, VALUES, type Write } from "./model.ts";

export const ITEMS = defineTable({
  name: "items",
  key: ["partition", "id"],
  partitionBy: "partition",
  schema: unchecked<{ partition: string; id: string; title: string; price: number }>(),
  fields: { n: pnCounter, log: orLog<string>() },
});

export const openItems = (node: Parameters<typeof openTable>[0]) => openTable(node, ITEMS);
export type Items = Awaited<ReturnType<typeof openItems>>;

export const ID = "row";
export const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 3_600_000 };

/** Makes a write, and resolves when the server has confirmed it. */
export function perform(
  write: Write,
  index: number,
  items: Items,
  history: { undo(options: typeof CONFIRMED): Promise<unknown> },
): Promise<unknown> {
  if (write === "undo") return history.undo(CONFIRMED);
  const key: [string, string] = ["p", ID];
  return transact(() => {
    if (write === "update") void items.update(key, VALUES.update(index));
    if (write === "put" || write === "insert") void items.put({ partition: "p", id: ID, ...VALUES[write]() });
    if (write === "delete" || write === "move") void items.delete(key);
    if (write === "move") void items.put({ partition: "q", id: ID, ...VALUES.move(index) });
    if (write === "add") {
      const { amount, entry } = VALUES.add(index);
      void items.change(key, ({ n, log }) => {
        n.increment(amount);
        log.append(entry);
      });
    }
  }, CONFIRMED);
}

export function stateOf(items: Items): State {
  return { p: items.get(["p", ID]) as Row | undefined, q: items.get(["q", ID]) as Row | undefined };
}
