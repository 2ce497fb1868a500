import { type BaseNode, type MutateOptions, createUndoManager } from "coppice";
import { type AnyReplica, type Board, openBoard, openGroup, partsOf, rowKey } from "./groups.ts";

type Reversal = PromiseLike<unknown> & { readonly result: { readonly label?: string | undefined } | undefined };

/** What the undo managers of tables and of replicas have in common. */
export interface Undo {
  readonly canRedo: boolean;
  undo(options?: MutateOptions): Reversal;
  redo(options?: MutateOptions): Reversal;
  startStep(label: string): void;
  clear(): void;
  close(): void;
}

/** A group that a client has open. */
export type Handle = ({ readonly table: Board } | { readonly replica: AnyReplica }) & {
  readonly group: string;
  /** Texts have none. */
  readonly undo: Undo | undefined;
  /** In the form that a replica of the group returns. */
  value(): unknown;
  close(): void;
};

export async function openHandle(node: BaseNode, group: string): Promise<Handle> {
  const [domain, board] = partsOf(group);
  const closing = (undo: Undo | undefined, opened: { close(): void }) => () => {
    undo?.close();
    opened.close();
  };
  if (domain === "cards") {
    const table = await openBoard(node, board);
    const undo: Undo = createUndoManager(table);
    const value = (): unknown => Object.fromEntries(Array.from(table.rows(), (row) => [rowKey(board, row.id), row]));
    return { group, table, undo, value, close: closing(undo, table) };
  }
  const replica = await openGroup(node, group);
  const undo = domain === "doc" ? undefined : createUndoManager(replica);
  return { group, replica, undo, value: () => replica.value(), close: closing(undo, replica) };
}
