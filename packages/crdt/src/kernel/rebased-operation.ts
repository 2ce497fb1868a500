import type { Actor } from "../actor.ts";
import type { Cursor } from "./cursor.ts";
import type { Details, Operations, Path } from "./delta-reader.ts";
import type { KernelState } from "./state.ts";
import type { Stored } from "./store.ts";
import type { Stamp } from "../type.ts";
import type { Intent, Omissions, RebaseContext } from "../rebase/rebaser.ts";

/** One operation of an event that is being rebased. */
export interface Operation {
  /** Its target in the new state and in the former one. The target of a removal is the map. */
  readonly cursor: Cursor;
  readonly former: Cursor;
  /** The maps above its target. */
  readonly path: Path;
  readonly key: string;
  readonly value: Stored;
  readonly details: Details;
  /** The actors that `details` refers to by index. */
  readonly actors: readonly Actor[];
  /** The original event. */
  readonly at: Stamp;
  readonly context: RebaseContext<KernelState>;
}

/** What is still visible of one event. */
export interface Remains extends Stamp {
  readonly operations: Operations;
}

export interface Decoded extends Stamp {
  readonly operations: Operations;
  readonly actors: readonly Actor[];
}

export interface RewriteOptions extends Pick<RebaseContext<unknown>, "carries"> {
  /** Which operations are rewritten, if not all. */
  only?(operation: Operation): boolean;
}

export type RewriteOperations = (event: Decoded, more?: RewriteOptions) => boolean;

/** The omissions of a type that is built on the kernel. */
export interface KernelOmissions extends Omissions {
  /** Rewrites an event together with what it takes over from omitted ones. */
  rewrite(event: Decoded, rewrite: RewriteOperations, intent?: Intent): boolean;
}
