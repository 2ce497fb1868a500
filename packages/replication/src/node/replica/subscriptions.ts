// The callbacks that programs and waiting calls have registered with a node.
import { type GroupId, decodeGroupKey, formatGroupId } from "@coppice/storage";
import { callBack } from "../../basics/callbacks.ts";
import type { CoreEffects } from "../../core/core-options.ts";
import type { Core } from "../../core/core.ts";
import type { Group } from "../../core/directory/group.ts";
import type { Origin } from "../../core/group/changes.ts";
import type { PresenceChange } from "../../core/peers/presence.ts";
import type { Level } from "../../core/wire/messages.ts";
import type { PeerId } from "../../transport.ts";
import { Watchers, addWatcher } from "../../basics/watchers.ts";

/** Whether a peer joined or left. */
export type PeerEvent = "join" | "leave";

type Keys = ReadonlySet<string>;
type ByGroup<Args extends unknown[]> = Map<Group, Watchers<(...args: Args) => void>>;

/** What a handle subscribes to. Each method returns a function that unsubscribes. */
export type GroupSubscriptions = Pick<
  Subscriptions,
  "watch" | "watchWrites" | "watchPresence" | "watchBroadcasts" | "watchDeletion" | "watchAccess" | "released"
> &
  Partial<Pick<Subscriptions, "guard">>;

/** An error that a program's callback throws becomes the notice `SUBSCRIBER_FAILED`. */
export class Subscriptions {
  /** Called after each tick of the core and after each commit: whenever anything may have changed. */
  readonly ticks: Watchers<() => void> = new Watchers();
  readonly peers: Watchers<(event: PeerEvent, peer: PeerId) => void> = new Watchers();
  readonly #node: Pick<CoreEffects, "notice"> & { readonly core: Core };
  readonly #changes: ByGroup<[origin: Origin, keys: Keys]> = new Map();
  readonly #writes: ByGroup<[keys: Keys]> = new Map();
  readonly #presence: ByGroup<[only?: PresenceChange]> = new Map();
  readonly #broadcasts: ByGroup<[message: Uint8Array, origin: PeerId]> = new Map();
  readonly #levels: ByGroup<[]> = new Map();
  readonly #moves: ByGroup<[]> = new Map();
  /** Lighter than watchers: a program may open thousands of groups at once. */
  readonly #loading = new Map<Group, (() => void)[]>();

  constructor(node: Pick<CoreEffects, "notice"> & { readonly core: Core }) {
    this.#node = node;
  }

  /** The effects of the core that call subscribers. */
  effects(): Pick<CoreEffects, "changed" | "written" | "presenceChanged" | "broadcast" | "moved" | "levelChanged"> {
    return {
      changed: (group, changes) => changes.forEach((keys, origin) => this.#call(this.#changes, group, origin, keys)),
      written: (group, keys) => this.#call(this.#writes, group, keys),
      presenceChanged: (group, only) => this.#call(this.#presence, group, only),
      broadcast: (group, message, origin) => this.#call(this.#broadcasts, group, message, origin),
      moved: (group) => this.#moved(group),
      levelChanged: (group) => queueMicrotask(() => this.#call(this.#levels, group)),
    };
  }

  #moved(group: Group): void {
    this.#loading.get(group)?.forEach((resolve) => resolve());
    this.#loading.delete(group);
    this.#call(this.#moves, group);
  }

  /** The last handle of a group was closed, which can end a wait for its content. */
  released(group: Group): void {
    this.#call(this.#moves, group);
  }

  /** Resolves every {@link nextMove}, since the node has stopped. */
  stop(): void {
    for (const resolve of [...this.#loading.values()].flat()) resolve();
  }

  #call<Args extends unknown[]>(all: ByGroup<Args>, group: Group, ...args: Args): void {
    all.get(group)?.forEach((watcher) => this.guard(group, () => watcher(...args)));
  }

  /** Runs a program's callback. `who` names it, or is the group that it has subscribed to. */
  guard(who: string | Group, fn: () => void): void {
    callBack(fn, (error) => {
      const [name, about] =
        typeof who === "string" ? [who, {}] : [`a subscriber of ${formatGroupId(who.id)}`, { group: who.id }];
      this.#node.notice("SUBSCRIBER_FAILED", `${name} threw: ${String(error)}`, about);
    });
  }

  watch(group: Group, watcher: (origin: Origin, keys: Keys) => void): () => void {
    const stop = addWatcher(this.#changes, group, watcher);
    const count = (): void => void (group.watchers = this.#changes.get(group)?.size ?? 0);
    count();
    return () => {
      stop();
      count();
    };
  }

  /** Calls back with the keys of each local write before the write returns. */
  watchWrites(group: Group, watcher: (keys: Keys) => void): () => void {
    const stop = addWatcher(this.#writes, group, watcher);
    group.isWatchedClosely = true;
    return () => {
      stop();
      group.isWatchedClosely = this.#writes.has(group);
    };
  }

  watchPresence(group: Group, watcher: (only?: PresenceChange) => void): () => void {
    return addWatcher(this.#presence, group, watcher);
  }

  watchBroadcasts(group: Group, watcher: (message: Uint8Array, origin: PeerId) => void): () => void {
    return addWatcher(this.#broadcasts, group, watcher);
  }

  watchAccess(group: Group, watcher: (level: Level) => void): () => void {
    const { levels } = this.#node.core;
    let reported = levels.get(group.key);
    return addWatcher(this.#levels, group, () => {
      const level = levels.get(group.key);
      return level === undefined || level === reported ? undefined : watcher((reported = level));
    });
  }

  /** Reports each deletion once, after the changes that led to it, even if a peer has already recreated the group. */
  watchDeletion(group: Group, watcher: () => void): () => void {
    let former = group.epoch;
    let isWatched = true;
    const stop = this.watchMoves(group, () => {
      // Epochs are odd while a group lives. They go back if a server refuses a deletion or a re-creation.
      const { epoch } = group;
      const isNew = epoch >> 1 > former >> 1 || epoch % 2 < former % 2;
      former = epoch;
      if (isNew) queueMicrotask(() => isWatched && this.guard(group, watcher));
    });
    return () => {
      isWatched = false;
      stop();
    };
  }

  /** Calls back, from within the core, when the phase of a group or its comparison with peers may have changed. */
  watchMoves(group: Group, watcher: () => void): () => void {
    return addWatcher(this.#moves, group, watcher);
  }

  /** Resolves at the next of these changes. */
  nextMove(group: Group): Promise<void> {
    return new Promise((resolve) => {
      const others = this.#loading.get(group);
      if (others === undefined) this.#loading.set(group, [resolve]);
      else others.push(resolve);
    });
  }

  /** Calls back with the groups that have changed, once for each turn. `ignores` runs within the core and must not call it. */
  watchGroups(watcher: (groups: readonly GroupId[]) => void, ignores?: (key: string) => boolean): () => void {
    const listeners = this.#node.core.table.changeListeners;
    const keys = new Set<string>();
    const report = (): void => {
      const groups = [...keys].map(decodeGroupKey);
      keys.clear();
      if (listeners.has(note)) this.guard("a watcher of groups", () => watcher(groups));
    };
    const note = (key: string): void => {
      if (ignores?.(key) === true) return;
      if (keys.size === 0) queueMicrotask(report);
      keys.add(key);
    };
    listeners.add(note);
    return () => void listeners.delete(note);
  }
}
