// Lets `createUndoManager` and `saveState` take an object of a layer above the groups, such as a table.
import type { AnyCrdtType, UndoHistory } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import type { Replica } from "./replica.ts";
import type { UndoSubscription } from "./undo-watchers.ts";

/** `createUndoManager` brings the history, so that a page without undo does not load it. */
export type CreateHistory = <Part extends { readonly replica: object }>(
  type: AnyCrdtType,
  batchOf: () => object | undefined,
  /** Gets what a subscriber throws. */
  report: (error: unknown) => void,
  /** For a table that notes loads: the number of a partition's events. */
  eventsOf?: (part: Part) => number,
) => UndoHistory<AnyCrdtType, Part> & UndoSubscription;
import type { MutateOptions } from "./write.ts";

/** An object that keeps its data in groups, such as a table. */
export interface Layered<Manager = unknown> {
  /** For internal use. It is optional, so that test doubles of a table can omit it. */
  readonly "~layer"?: {
    /** The `BaseNode` that has its groups. */
    readonly node: object;
    /** Its groups are those at or below this id. */
    readonly id: GroupId;
    undoManager(createHistory: CreateHistory): Manager;
    /** The replicas of its open groups. */
    replicas?(): Replica<unknown, unknown>[];
    /** How many writes are in groups that it could not open, as for lack of a key. */
    countLeftOut?(): number;
    /** How many writes are in groups that the node has, and that it has yet to open. */
    countUnopened?(): number;
    /**
     * For `reseal`: opens all groups that this node, the `due` peers and as many as `ack` names have. Rejects with the cause if
     * a peer does not list them, or if one stays out, unless that is `NO_KEY` and is allowed.
     */
    openAll?(options: MutateOptions, due: readonly string[] | undefined, allowsKeyless?: boolean): Promise<void>;
  };
}

export function isLayered(value: unknown): value is Required<Layered> {
  return typeof value === "object" && value !== null && "~layer" in value;
}
