// The role of a server in a fleet: a member without peers, whose directory holds only the groups that it needs.
import type { AnyCrdtType } from "@coppice/crdt";
import { type GroupId, encodeGroupId, encodeGroupPrefix, formatGroupId } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import { compareLife, subdocumentPrefix } from "../core/group/subdocument-ids.ts";
import { type Group, refOf } from "../core/directory/group.ts";
import { selectionOf } from "../core/directory/selections.ts";
import { isReached } from "../core/sync/catch-up.ts";
import { ReplicationError } from "../error.ts";
import { MemberRole } from "../member/member-role.ts";
import type { NodeServices } from "../member/node-services.ts";
import { activate, known, tryToLoad } from "../node/groups.ts";
import type { NodeHooks, OpenOptions } from "../node/role.ts";
import type { NodeParts } from "../node/start-node.ts";
import { invalid } from "../option-checks.ts";
import type { GroupHost } from "../replica/group-host.ts";
import type { Replica } from "../replica/replica.ts";
import type { ReadDemand } from "../replica/read-barrier.ts";
import { decodeSessionToken } from "../replica/session-token.ts";
import { pause } from "../waiting.ts";
import { FleetHost } from "./fleet-host.ts";
import { FleetServer } from "./fleet-server.ts";
import type { FleetStore } from "./fleet-store.ts";

const LOOK_AGAIN_MS = 50;

export class FleetRole extends MemberRole {
  readonly fleet: FleetServer;
  /** How to release each pinned selection. */
  readonly #pins = new Map<string, () => void>();

  constructor(parts: NodeParts, hooks: NodeHooks, services: NodeServices, store: FleetStore, pollMs: number) {
    const own: NodeHooks = {
      ...hooks,
      unstoredRuns: ({ key, epoch }, runs) => this.fleet.follower.get(key)?.unstored(epoch, runs) ?? runs,
      effects: {
        ...hooks.effects,
        load: (group) => this.fleet.load(group),
        rechecked: (user, prefix) => {
          this.fleet.rechecked(user, prefix);
          hooks.effects?.rechecked?.(user, prefix);
        },
      },
    };
    super(parts, own, services);
    this.fleet = new FleetServer(this.driver, store, pollMs);
  }

  override async leave(isClean: boolean): Promise<void> {
    try {
      await super.leave(isClean);
    } finally {
      await this.fleet.leave();
    }
  }

  override async open<Value, Mutator extends View, View>(
    id: GroupId,
    key: string,
    type: AnyCrdtType,
    options: OpenOptions,
  ): Promise<Replica<Value, Mutator, View>> {
    this.driver.core.register(type);
    await this.fleet.lookUp(key, false, options.signal);
    return await super.open(id, key, type, options);
  }

  /** The database has all that any server has committed. A session may name a write whose commit is still under way. */
  override async catchUp(id: GroupId, { sessionToken, timeoutMs, signal }: ReadDemand): Promise<void> {
    const { driver, fleet } = this;
    const key = encodeGroupId(id);
    const point = sessionToken === undefined ? undefined : decodeSessionToken(sessionToken).get(key);
    const endAt = performance.now() + timeoutMs;
    // The request has just looked the group up.
    await fleet.found(() => fleet.lookUp(key, false, signal));
    if (point === undefined) return;
    for (;;) {
      const group = driver.core.groups.get(key);
      if (group?.isLoading === true) await tryToLoad(driver, group, signal);
      if (isReached(group, point)) return;
      if (performance.now() >= endAt) {
        const message = `the session's writes to group ${formatGroupId(id)} did not reach the database within ${timeoutMs} ms`;
        throw new ReplicationError("TIMEOUT", message);
      }
      await pause(driver, LOOK_AGAIN_MS, signal);
      await fleet.lookUp(key, false, signal);
    }
  }

  override host(group: Group, type: AnyCrdtType): GroupHost {
    return new FleetHost(group, type, this, this.fleet);
  }

  override async delete(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    await this.fleet.find(id, signal);
    const prefix = subdocumentPrefix(id, this.driver.core.groups.get(encodeGroupId(id))?.typeName ?? "");
    if (prefix !== undefined) await this.#findBoth(id, prefix, signal);
    await this.#deleteFound(id, signal);
  }

  /** While one look-up waits, a slow round or a new era can remove from the directory what the other has found. */
  async #findBoth(root: GroupId, prefix: string, signal: AbortSignal | undefined): Promise<void> {
    const { fleet } = this;
    do await Promise.all([fleet.lookUp(prefix, true, signal), fleet.find(root, signal)]);
    while (!fleet.follower.isCurrent(prefix, true) || !fleet.follower.isCurrent(encodeGroupId(root), false));
  }

  async #deleteFound(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    const key = encodeGroupId(id);
    const [group, followed] = [this.driver.core.groups.get(key), this.fleet.follower.follow(key)];
    if (group === undefined) return await super.delete(id, signal);
    const deleted = group.epoch + (group.epoch % 2);
    this.fleet.checkWritable(group);
    await super.delete(id, signal);
    if (followed.epoch >= deleted) return;
    throw followed.failure?.error ?? new ReplicationError("STORAGE_FAILED", "the deletion was rolled back; try again");
  }

  /** One append stores all deletions, so that no failure leaves a subdocument without its root. */
  override async deleteSubdocuments(root: GroupId, signal?: AbortSignal): Promise<void> {
    const prefix = this.orphanPrefix(root);
    if (prefix === undefined) return;
    const { driver, fleet } = this;
    const deleted = refOf(known(driver, root));
    if (fleet.follower.follow(deleted.key).epoch < deleted.epoch) {
      const orphans = this.orphansOf(root).map((id) => known(driver, id));
      const deleting = super.deleteSubdocuments(root, signal);
      fleet.tieDeletions(deleted, orphans.map(refOf));
      await Promise.all([deleting, abortable(driver.committed(), signal)]);
    }
    // Slow rounds outlast a look-up, and the listed groups would leave the directory.
    const release = fleet.hold(prefix);
    await this.#deleteLateSubdocuments(root, prefix, signal).finally(release);
  }

  protected override followDeletion(root: Group): void {
    this.startDeleting(root.id);
  }

  /** Another server may have created a subdocument between the look-up and the deletion of its root. */
  async #deleteLateSubdocuments(root: GroupId, prefix: string, signal: AbortSignal | undefined): Promise<void> {
    const { reloads } = this.fleet.stats();
    await this.#findBoth(root, prefix, signal);
    const epochOf = (id: GroupId): number | undefined => this.driver.core.groups.get(encodeGroupId(id))?.epoch;
    const listed = this.orphansOf(root).map((id) => ({ id, epoch: epochOf(id) }));
    if (listed.length === 0) return;
    // The list is newer than what is known of the root, which another server may have restored meanwhile.
    await this.fleet.find(root, signal);
    // A new era removes listed groups from the directory.
    if (this.fleet.stats().reloads !== reloads) return await this.#deleteLateSubdocuments(root, prefix, signal);
    const stored = this.fleet.follower.follow(encodeGroupId(root)).epoch;
    const orphans = listed.filter(({ id, epoch }) => epochOf(id) === epoch && compareLife(id, root, stored) < 0);
    if (orphans.length === 0) return;
    const deleting = orphans.map(({ id }) => this.#deleteFound(id, signal));
    // A failover may yet lose the deletion of the root.
    const deleted = orphans.map(({ id }) => refOf(known(this.driver, id)));
    this.fleet.tieDeletions({ ...refOf(known(this.driver, root)), epoch: stored }, deleted, true);
    await Promise.all(deleting);
  }

  override async pin(id: GroupId): Promise<void> {
    const selection = selectionOf(id);
    if (!this.#pins.has(selection)) this.#pins.set(selection, this.fleet.hold(selection));
    await this.fleet.lookUp(selection, true, undefined);
  }

  override async unpin(id: GroupId): Promise<void> {
    const selection = selectionOf(id);
    this.#pins.get(selection)?.();
    this.#pins.delete(selection);
  }

  override async forget(): Promise<void> {
    throw invalid("a server of a fleet has no copies to forget: it drops unused groups from memory by itself");
  }

  override async snapshot(id: GroupId | undefined, signal: AbortSignal | undefined): Promise<void> {
    const { driver, fleet } = this;
    // The journal has everything, and a server should end quickly.
    if (fleet.isClosing) return await driver.settled();
    if (id !== undefined) {
      await fleet.find(id, signal);
      if (known(driver, id).phase === "stored") await activate(driver, known(driver, id), signal);
    }
    await super.snapshot(id, signal);
    await abortable(fleet.committer.compactor.done(), signal);
  }

  override selectBelow(id: GroupId): () => void {
    return this.fleet.hold(encodeGroupPrefix(id));
  }

  findBelow(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    return this.fleet.lookUp(encodeGroupPrefix(id), true, signal);
  }

  override knowBelow(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    return this.findBelow(id, signal);
  }

  override synced({ key }: Group, signal: AbortSignal | undefined): Promise<void> {
    return this.fleet.lookUp(key, false, signal);
  }
}
