// Tracks which of a client's deletions its server has.
import type { Group } from "../../../core/directory/group.ts";
import type { GroupTable } from "../../../core/lifecycle/group-table.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { GroupRef } from "../../../core/wire/messages.ts";
import type { OwnLevels } from "../../../core/own-levels.ts";
import type { ClientCore } from "../client-core.ts";

export class OwnEpochs {
  readonly #core: ClientCore;
  readonly #table: GroupTable;
  /** The server's epoch of groups that are or were tombstones here; 0 while it is not known. */
  readonly #epochs = new Map<string, number>();
  /** The server process of the last link. */
  #server: string | undefined;

  constructor(core: ClientCore, table: GroupTable) {
    this.#core = core;
    this.#table = table;
  }

  /** The server's epoch of each tracked group, by key. */
  get tombstones(): ReadonlyMap<string, number> {
    return this.#epochs;
  }

  /** A group is a tombstone here: it stays selected until the server has that, too. */
  deleted(key: string): void {
    if (!this.#epochs.has(key)) this.#epochs.set(key, 0);
    this.#core.selection.add(key);
  }

  /**
   * Another server process may lack a confirmed deletion and the moves before it. Until it names the group, the deletion is owed
   * again, because any vector of the group would repeat it without those moves.
   */
  linkUp({ link: { peer, incarnation } }: Peer, keys: Iterable<string>, levels: OwnLevels): void {
    const server = `${peer} ${incarnation}`;
    if (server === this.#server) return;
    this.#server = server;
    const { groups, notes } = this.#core;
    for (const key of keys) {
      const hadMoves = [...notes.in({ key }).values()].some((note) => note.removes && note.isNeedless && !note.omit);
      if (!hadMoves || (groups.get(key)?.epoch ?? 0) < 2 || (levels.get(key) ?? "delete") !== "delete") continue;
      this.#epochs.delete(key);
      this.deleted(key);
    }
  }

  /** The server has named a group. It also pushes events that it has failed to store, so these confirm no deletion. */
  heard({ key, epoch }: Pick<GroupRef, "key" | "epoch">, isPushed?: boolean): void {
    if (isPushed && this.owes(this.#core.groups.get(key) ?? { key, epoch: 0 })) return;
    if (this.#epochs.has(key) || (epoch > 0 && epoch % 2 === 0))
      this.#epochs.set(key, Math.max(epoch, this.#epochs.get(key) ?? 0));
  }

  /** The group is in the server's epoch again. */
  replaced(ref: GroupRef): void {
    this.#epochs.delete(ref.key);
    this.heard(ref);
  }

  /** Removes tombstones that the server has: only it can say whether the group was created again. */
  dropTombstones(isInUse: (group: Group) => boolean): void {
    for (const [key, epoch] of this.#epochs) {
      const group = this.#core.groups.get(key);
      if (group !== undefined && group.epoch > epoch) continue;
      if (group?.phase === "deleted") {
        if (isInUse(group)) continue;
        this.#table.forget(group, () => {});
      }
      this.#epochs.delete(key);
    }
  }

  /** Of a group that was deleted and created again, the server may lack both steps. */
  firstOwed({ key, epoch }: Pick<GroupRef, "key" | "epoch">): number {
    return epoch % 2 === 1 && this.owes({ key, epoch: epoch - 1 }) ? epoch - 1 : epoch;
  }

  /** Whether the server is not known to have the group's epoch. */
  owes({ key, epoch }: Pick<GroupRef, "key" | "epoch">): boolean {
    return (this.#epochs.get(key) ?? epoch) < epoch;
  }
}
