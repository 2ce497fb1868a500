// Lets a server's open tables show one part of a user's transaction to the checks of another part, before either is applied.
import type { AnyNestableType } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";

/**
 * Shows changes without notifying subscribers. `changesAs` returns the value of each changed key, or undefined for a removed one.
 * `restores` receives the functions that take the changes back, which are called in reverse order.
 */
export type Preview = (
  id: GroupId,
  changesAs: (type: AnyNestableType, version: number | undefined) => ReadonlyMap<string, unknown>,
  restores: (() => void)[],
) => void;

/** By the driver of a node. */
export const previews: WeakMap<object, Preview> = new WeakMap();
