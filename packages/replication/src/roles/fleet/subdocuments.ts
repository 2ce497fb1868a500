// Deletes a root and its subdocuments in a fleet, where a server must first look them up, and other servers write meanwhile.
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import { type Group, refOf } from "../../core/directory/group.ts";
import { compareLife, subdocumentPrefix } from "../../core/group/subdocument-ids.ts";
import { ReplicationError } from "../../error.ts";
import { type DeleteGroup, Subdocuments } from "../member/subdocuments.ts";
import type { Driver } from "../../node/driver.ts";
import { known } from "../../node/groups.ts";
import type { FleetServer } from "./fleet-server.ts";

export class FleetSubdocuments extends Subdocuments {
  readonly #fleet: FleetServer;

  constructor(driver: Driver, deleteAlone: DeleteGroup, fleet: FleetServer) {
    super(driver, deleteAlone);
    this.#fleet = fleet;
  }

  override async deleteWithRoot(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    await this.#fleet.find(id, signal);
    const prefix = subdocumentPrefix(id, this.driver.core.groups.get(encodeGroupId(id))?.typeName ?? "");
    if (prefix !== undefined) await this.#findBoth(id, prefix, signal);
    await this.#deleteFound(id, signal);
  }

  /** While one look-up waits, a slow round or a new era can remove from the directory what the other has found. */
  async #findBoth(root: GroupId, prefix: string, signal: AbortSignal | undefined): Promise<void> {
    const fleet = this.#fleet;
    do await Promise.all([fleet.lookUp(prefix, true, signal), fleet.find(root, signal)]);
    while (!fleet.follower.isCurrent(prefix, true) || !fleet.follower.isCurrent(encodeGroupId(root), false));
  }

  async #deleteFound(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    const key = encodeGroupId(id);
    const [group, followed] = [this.driver.core.groups.get(key), this.#fleet.follower.follow(key)];
    if (group === undefined) return await super.deleteWithRoot(id, signal);
    const deleted = group.epoch + (group.epoch % 2);
    this.#fleet.checkWritable(group);
    await super.deleteWithRoot(id, signal);
    if (followed.epoch >= deleted) return;
    throw followed.failure?.error ?? new ReplicationError("STORAGE_FAILED", "the deletion was rolled back; try again");
  }

  /** One append stores all deletions, so that no failure leaves a subdocument without its root. */
  override async deleteOrphans(root: GroupId, signal?: AbortSignal): Promise<void> {
    const prefix = this.orphanPrefix(root);
    if (prefix === undefined) return;
    const [driver, fleet] = [this.driver, this.#fleet];
    const deleted = refOf(known(driver, root));
    if (fleet.follower.follow(deleted.key).epoch < deleted.epoch) {
      const orphans = this.orphansOf(root).map((id) => known(driver, id));
      const deleting = super.deleteOrphans(root, signal);
      fleet.tieDeletions(deleted, orphans.map(refOf));
      await Promise.all([deleting, abortable(driver.committed(), signal)]);
    }
    // Slow rounds outlast a look-up, and the listed groups would leave the directory.
    const release = fleet.hold(prefix);
    await this.#deleteLateOrphans(root, prefix, signal).finally(release);
  }

  protected override followDeletion(root: Group): void {
    this.startDeleting(root.id);
  }

  /** Another server may have created a subdocument between the look-up and the deletion of its root. */
  async #deleteLateOrphans(root: GroupId, prefix: string, signal: AbortSignal | undefined): Promise<void> {
    const { reloads } = this.#fleet.stats();
    await this.#findBoth(root, prefix, signal);
    const epochOf = (id: GroupId): number | undefined => this.driver.core.groups.get(encodeGroupId(id))?.epoch;
    const listed = this.orphansOf(root).map((id) => ({ id, epoch: epochOf(id) }));
    if (listed.length === 0) return;
    // The list is newer than what is known of the root, which another server may have restored meanwhile.
    await this.#fleet.find(root, signal);
    // A new era removes listed groups from the directory.
    if (this.#fleet.stats().reloads !== reloads) return await this.#deleteLateOrphans(root, prefix, signal);
    const stored = this.#fleet.follower.follow(encodeGroupId(root)).epoch;
    const orphans = listed.filter(({ id, epoch }) => epochOf(id) === epoch && compareLife(id, root, stored) < 0);
    if (orphans.length === 0) return;
    const deleting = orphans.map(({ id }) => this.#deleteFound(id, signal));
    // A failover may yet lose the deletion of the root.
    const deleted = orphans.map(({ id }) => refOf(known(this.driver, id)));
    this.#fleet.tieDeletions({ ...refOf(known(this.driver, root)), epoch: stored }, deleted, true);
    await Promise.all(deleting);
  }
}
