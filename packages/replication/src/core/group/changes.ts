// What comes into a group and goes out of it: runs, states, and the keys that changed.
import type { Actor, HybridTime, VersionVector } from "@coppice/crdt";
import type { StoredGroup } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import type { Run } from "../events/run.ts";

/** A run with where it came from. */
export interface FreshRun {
  readonly run: Run;
  /** The peer it came from; undefined for own events, and those of the own journal. */
  readonly source: PeerId | undefined;
  /** The `via` of the message that brought it. */
  readonly via?: PeerId | undefined;
  /** Whether it came by anti-entropy, not by gossip. */
  readonly repaired: boolean;
  /** Set when it has gone to the peers before its commit. */
  isPublished?: true;
}

/** A state as peers exchange it. */
export interface StateTransfer {
  readonly vector: VersionVector;
  readonly frontier: readonly Actor[];
  readonly time: HybridTime;
  /** Whether `body` is complete; otherwise it is only what the receiver was thought to lack. */
  readonly whole: boolean;
  readonly body: Uint8Array;
}

/** What is stored of a group. With `decoded`, the body of its snapshot is empty; see `Stepwise.copy`. */
export interface LoadedGroup extends StoredGroup {
  readonly decoded?: unknown;
}

/** Where a change came from. */
export type Origin = "local" | "remote";

/** Top-level keys that changed, by origin, since the watchers were last told. */
export type Changes = ReadonlyMap<Origin, ReadonlySet<string>>;

/** The keys of one origin, to be added to. */
export function keysOf(changes: Map<Origin, Set<string>>, origin: Origin): Set<string> {
  let keys = changes.get(origin);
  if (keys === undefined) changes.set(origin, (keys = new Set()));
  return keys;
}

/** Collects the keys of which a group's watchers have not heard. */
export class ChangedKeys {
  /** Whether a local write was kept since `takeWritten`. */
  hasWritten = false;
  /** For the watchers that hear of local writes at once. */
  #written: Set<string> | undefined;
  #changes: Map<Origin, Set<string>> | undefined;

  get hasLocal(): boolean {
    return this.#changes?.has("local") === true;
  }

  /** The set to which a type adds the keys that it touches; undefined if nobody watches. */
  toAdd(origin: Origin, group: { watchers: number; isWatchedClosely: boolean }): Set<string> | undefined {
    if (origin === "local" && group.isWatchedClosely) return (this.#written ??= new Set());
    return group.watchers > 0 ? keysOf((this.#changes ??= new Map()), origin) : undefined;
  }

  rolledBack(): void {
    if (!this.hasWritten) this.#written = undefined;
  }

  takeWritten(): ReadonlySet<string> | undefined {
    const written = this.#written;
    if (written === undefined || !this.hasWritten) return undefined;
    this.#written = undefined;
    this.hasWritten = false;
    const keys = keysOf((this.#changes ??= new Map()), "local");
    for (const key of written) keys.add(key);
    return written;
  }

  take(): Changes | undefined {
    const changes = this.#changes;
    this.#changes = undefined;
    return changes;
  }
}
