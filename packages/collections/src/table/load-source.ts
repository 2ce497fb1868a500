// Decides whether a table notes the source that `replaceAll` or an import reads.
import type { AnyNestableType } from "@coppice/crdt";
import { type LoadSource, type RowLoads, internalsOf } from "@coppice/replication/internal";
import type { TableStore } from "./store.ts";

export type { LoadMark, LoadSource } from "@coppice/replication/internal";

/** Options of `replaceAll` and `importRows`. */
export interface LoadOptions {
  /**
   * Names the source. If members load a new row from one source concurrently, its merged fields get their initial values
   * once. With `false` they add up, as they always do on clients, where a name causes a `TypeError`. Default: a hash of
   * the content, or `false` for an import without `replace` that reads a stream or has the option `row`.
   */
  readonly sourceId?: string | false;
}

/** Undefined unless loads are noted. Not on a client: a note makes members remove the writes of others, past the server's checks. */
export function loadsOf({ node, definition }: Pick<TableStore, "node" | "definition">): RowLoads | undefined {
  const { isClient, isJudged, rowLoads } = internalsOf(node);
  return definition.fieldNames.length > 0 && !isClient && !isJudged ? rowLoads : undefined;
}

/** Undefined if the load adds up with all others. Throws `TypeError` for a bad option. */
export function sourceOf(store: TableStore, { sourceId }: LoadOptions): LoadSource | undefined {
  if (sourceId === false) return undefined;
  if (sourceId !== undefined && typeof sourceId !== "string")
    throw new TypeError(`sourceId must be a string or false, not ${typeof sourceId}`);
  if (sourceId !== undefined && internalsOf(store.node).isClient)
    throw new TypeError("the loads of clients add up, so they take no sourceId: load shared rows on a member");
  return store.definition.hasInitialValues ? loadsOf(store)?.createSource(sourceId) : undefined;
}

/** Whether later edits are stored inside what a load creates, so that removing a repeated load would lose them. */
export function enclosesEdits({ name, parts = {} }: AnyNestableType): boolean {
  if (name === "list") return parts.child?.name !== "lww";
  const inner = parts.child === undefined ? Object.values(parts.fields ?? {}) : [parts.child];
  return name === "tree" || name === "cappedcounter" || inner.some(enclosesEdits);
}
