import type { Actor } from "../actor.ts";
import type { Cursor } from "./cursor.ts";
import type { Details, Path } from "./delta-reader.ts";
import type { KernelState } from "./state.ts";
import type { Stored } from "./store.ts";
import type { Stamp } from "../type.ts";
import type { RebaseContext } from "../rebase/rebaser.ts";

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
