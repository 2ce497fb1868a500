// What the watches of an HTTP server need of a node. Groups are named by their keys, and a range is the beginning of keys.
import { ValuePaths } from "@coppice/crdt";
import { formatDigest } from "../../core/group/digest.ts";
import type { FleetServer } from "../../roles/fleet/fleet-server.ts";
import { type Node, servicesOf } from "../../roles/member/node.ts";
import type { Driver } from "../../node/driver.ts";
import { Replica } from "../../node/replica/replica.ts";
import { epochOf, walkSince } from "./versions.ts";

export class WatchedGroups {
  readonly #driver: Driver;
  readonly #fleet: FleetServer | undefined;

  constructor(node: Node) {
    const { role, fleet } = servicesOf(node);
    this.#driver = role.driver;
    this.#fleet = fleet as FleetServer | undefined;
  }

  /** Calls `fn` from within the core, which it must not call. Returns how to stop. */
  onChange(fn: (key: string) => void): () => void {
    const listeners = this.#driver.core.table.changeListeners;
    listeners.add(fn);
    return () => void listeners.delete(fn);
  }

  /** Makes the server of a fleet follow a range until the returned function is called. */
  hold(range: string): () => void {
    return this.#fleet?.hold(range) ?? ((): void => {});
  }

  /** Resolves once the directory has the groups of a held range. */
  async find(range: string, signal: AbortSignal): Promise<void> {
    await this.#fleet?.lookUp(range, true, signal);
  }

  /** Includes deleted groups. */
  keys(range: string): Iterable<string> {
    return this.#driver.core.groups.keysAfter(range, "");
  }

  /** Undefined for a group that is deleted or was never written. Empty for one whose digest is unknown until it is loaded. */
  digestOf(key: string): string | undefined {
    const group = this.#driver.core.groups.view(key);
    if (group?.hasJournalTail === true) return "";
    return group === undefined || epochOf(group) % 2 === 0 ? undefined : formatDigest(group.digest());
  }

  /** Begins to load a group. A failure shows when the group is opened. */
  prefetch(key: string): void {
    const { groups, table } = this.#driver.core;
    const group = groups.get(key);
    if (group?.phase === "stored") table.load(group);
  }

  /** About how large a group is. */
  bytesOf(replica: Replica<unknown, unknown>): number {
    return Replica.host(replica).engine().bytes;
  }

  /**
   * An object that lives as long as the group stays loaded, as the key for values that are kept. Undefined for a program's own type,
   * which might change a value that it has returned.
   */
  holderOf(replica: Replica<unknown, unknown>): object | undefined {
    const engine = Replica.host(replica).engine();
    return engine.isDocument || "nesting" in replica.type ? engine : undefined;
  }

  /**
   * What has changed in a map since it had a digest. Undefined if the events in memory do not show that. `isResumed`: the reader was
   * away, and may not have been allowed to read the keys that came and went meanwhile.
   */
  changesSince(
    replica: Replica<unknown, unknown>,
    digest: string,
    isResumed: boolean,
  ): ReturnType<ValuePaths["changes"]> | undefined {
    const engine = Replica.host(replica).engine();
    const paths = ValuePaths.of(replica.type, engine.state);
    if (!paths || !walkSince(engine, digest, (delta, at) => paths.touch(delta, at))) return undefined;
    const changes = paths.changes();
    return isResumed && changes.some((change) => paths.mayBeUnseen(change)) ? undefined : changes;
  }
}
