// How far the writes of a node have come, for a page to show.
import { encodeGroupId } from "@coppice/storage";
import type { Group } from "../core/directory/group.ts";
import { checkFunction } from "../error.ts";
import { Replica } from "../replica/replica.ts";
import type { Driver } from "./driver.ts";
import type { BaseNode } from "./base-node.ts";
import { openParts } from "./node-parts.ts";

/** A group that the server has confirmed gets a snapshot when nobody has written to it for so long. */
const QUIET_MS = 1000;
const ASK_AGAIN_MS = 500;

export interface SaveState {
  /**
   * The first that holds. `not saved`: the storage refuses writes, or keeps none while the node is offline. `saving`: a write
   * is in memory only. `offline`: all writes are stored, and no server is linked. `saved here`: the server has not confirmed
   * all of them yet. `saved on the server`: it has.
   */
  readonly status: "not saved" | "saving" | "offline" | "saved here" | "saved on the server";
  /** Whether a peer is linked that replicates whole domains; for a client, one that has accepted its credential. */
  readonly isOnline: boolean;
  /** Whether a write may be on this device only. */
  readonly hasUnsent: boolean;
  /**
   * How many states in `node.superseded()` hold writes that will not be sent. They count neither in `status` nor in
   * `hasUnsent`. `node.removeSuperseded` dismisses one.
   */
  readonly setAside: number;
}

/** What React's `useSyncExternalStore` takes. The snapshot is the same object until it differs. */
export interface SaveStateStore {
  readonly getSnapshot: () => SaveState;
  readonly subscribe: (fn: () => void) => () => void;
}

/** What save states are made of. Groups are named by their keys. */
export interface SaveFacts {
  readonly isOnline: boolean;
  readonly hasFailed: boolean;
  /** Groups with own writes that no server is known to have, and those of them that are not stored either. */
  readonly unsent: readonly string[];
  readonly unstored: readonly string[];
  /** A group once for each of its superseded states; absent from the status of a tab that runs a released version. */
  readonly setAside?: readonly string[] | undefined;
}

/**
 * The save state of one group, or of all groups of a node. It covers the writes of earlier runs and of other tabs. In doubt
 * a write counts as unsent. Throws `CLOSED`.
 */
export function saveState(of: BaseNode | Replica<unknown, unknown>): SaveStateStore {
  const key = of instanceof Replica ? encodeGroupId(of.id) : undefined;
  const driver = of instanceof Replica ? (Replica.host(of).environment as Driver) : openParts(of).driver;
  let state: SaveState | undefined;
  const getSnapshot = (): SaveState => {
    const next = stateOf(saveFacts(driver), key);
    return state !== undefined && JSON.stringify(state) === JSON.stringify(next) ? state : (state = next);
  };
  const subscribe = (fn: () => void): (() => void) => {
    checkFunction(fn, "subscribe");
    let told = getSnapshot();
    return driver.watchTicks(() => {
      const former = told;
      told = getSnapshot();
      if (told !== former) fn();
    });
  };
  return { getSnapshot, subscribe };
}

function stateOf(
  { isOnline, hasFailed, unsent, unstored, setAside = [] }: SaveFacts,
  key: string | undefined,
): SaveState {
  const isAmong = (keys: readonly string[]): boolean => (key === undefined ? keys.length > 0 : keys.includes(key));
  const rest = {
    isOnline,
    hasUnsent: isAmong(unsent),
    setAside: setAside.filter((other) => other === (key ?? other)).length,
  };
  if (hasFailed) return { status: "not saved", ...rest };
  if (isAmong(unstored)) return { status: "saving", ...rest };
  if (!isOnline) return { status: "offline", ...rest };
  return { status: rest.hasUnsent ? "saved here" : "saved on the server", ...rest };
}

/** Where the facts of each node come from. A tab, which has neither storage nor peers, enters its own. */
export const saveSources: WeakMap<Driver, { facts(): SaveFacts }> = new WeakMap();

export function saveFacts(driver: Driver): SaveFacts {
  const source = saveSources.get(driver) ?? new UnsentGroups(driver);
  saveSources.set(driver, source);
  return source.facts();
}

/** Looks at every group once, and then at those that are loaded, have changed, or were unsent. */
class UnsentGroups {
  readonly #driver: Driver;
  readonly #candidates: Set<string>;
  /** When each group was last seen with unsent writes. */
  readonly #unsentAt = new Map<Group, number>();
  #askedAt = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
    this.#candidates = new Set(driver.core.groups.keys());
    // A client has read them at its start. A failure of the storage shows in the status.
    void driver.setAside.load().then(
      () => driver.tellTick(),
      () => {},
    );
    driver.watchGroups((ids) => {
      for (const id of ids) this.#candidates.add(encodeGroupId(id));
    });
    driver.watchTicks(() => (driver.core.selection.isPartial ? this.#snapshotConfirmed() : this.#askPeers()));
  }

  facts(): SaveFacts {
    const { core, storage } = this.#driver;
    const isLinked = [...core.peers.values()].some((peer) => peer.hello !== undefined && !peer.isPartial);
    const isOnline = isLinked && (core.serverLink?.credentials.status ?? "accepted") === "accepted";
    const unsent = this.#unsent();
    const isVolatile = ({ id }: Group): boolean => !storage.durability(id).durable;
    const unstored = unsent.filter(
      (group) => isVolatile(group) || (group.phase === "active" && !core.pipeline.holds(group)),
    );
    const hasFailed = core.pipeline.failure !== undefined || (!isOnline && unsent.some(isVolatile));
    return {
      isOnline,
      hasFailed,
      unsent: unsent.map(({ key }) => key),
      unstored: unstored.map(({ key }) => key),
      setAside: this.#driver.setAside.keys,
    };
  }

  #unsent(): Group[] {
    const { core } = this.#driver;
    for (const group of core.active) if (core.hasUnsent(group)) this.#candidates.add(group.key);
    for (const group of core.serverLink?.writes.noted() ?? []) this.#candidates.add(group.key);
    return [...this.#candidates].flatMap((key) => {
      const group = core.groups.get(key);
      if (group !== undefined && core.hasUnsent(group)) return [group];
      this.#candidates.delete(key);
      return [];
    });
  }

  /** A node that replicates whole domains asks for no acknowledgements, and would learn it only at the next comparison. */
  #askPeers(): void {
    const { core } = this.#driver;
    if (core.peers.size === 0 || performance.now() - this.#askedAt < ASK_AGAIN_MS) return;
    this.#askedAt = performance.now();
    for (const group of core.active) {
      // Only the vectors in the answers matter, so nothing waits for them.
      if (core.hasUnsent(group)) core.probe(group.key, group.typeName, () => {})();
    }
  }

  /** After a reload every own write in a journal counts as unsent, and a page gets no time to close its node. */
  #snapshotConfirmed(): void {
    const now = performance.now();
    for (const group of this.#unsent()) this.#unsentAt.set(group, now);
    for (const [group, at] of this.#unsentAt) {
      if (now - at >= QUIET_MS && this.#unsentAt.delete(group)) this.#driver.core.requestSnapshot(group);
    }
  }
}
