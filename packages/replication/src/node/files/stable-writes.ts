// Makes sure that a peer has this node's own writes on stable storage, before `forget` or `eraseClient` removes them here.
import { formatGroupId } from "@coppice/storage";
import type { Group } from "../../core/directory/group.ts";
import { ReplicationError } from "../../error.ts";
import type { Driver } from "../driver.ts";
import { canSync } from "../durability.ts";
import type { Role } from "../role.ts";
import { withoutProof } from "./proofs.ts";

/** Those of the groups whose own writes are on stable storage here, and were perhaps confirmed from a page cache or from memory. */
export async function inDoubt(driver: Driver, groups: Iterable<Group>): Promise<Group[]> {
  if (await driver.unsyncedPeers.isEmpty()) return [];
  const { core, storage } = driver;
  return [...groups].filter(
    (group) => core.unseen.ownBeyond(group.vector) > 0 && canSync(storage.durability(group.id)),
  );
}

/** A text that changes with each own write to a group. */
export function ownWritesOf({ core }: Driver, { key, epoch, vector }: Group): string {
  return `${key} ${epoch} ${core.unseen.ownBeyond(vector)}`;
}

/** Has a peer sync the groups that are in doubt, and resolves to `ownWritesOf` each. Rejects with `NOT_REPLICATED`. */
export async function proveWrites(
  role: Role,
  groups: Iterable<Group>,
  signal: AbortSignal | undefined,
): Promise<string[]> {
  const { driver } = role;
  const doubted = await inDoubt(driver, groups);
  const writes = doubted.map((group) => ownWritesOf(driver, group));
  // A server answers no question about a group that the user may not read. The client may learn that level only now.
  const isClosed = ({ key }: Group): boolean => driver.core.levels.get(key) === "none";
  const [unproved] = await withoutProof(role, doubted, (_, group) => !isClosed(group), signal, isClosed);
  if (unproved !== undefined) throw notStable(unproved);
  return writes;
}

export function notStable({ id }: Group): ReplicationError {
  const remedy = 'connect to a node that has it on a disk, with the durability "sync" or "log", and try again';
  const message = `this node keeps its copy, because no other has confirmed group ${formatGroupId(id)} on stable storage: ${remedy}`;
  return new ReplicationError("NOT_REPLICATED", message);
}
