// The index: one map from the id of each file to its entry. It is written before the first part and cleared after the last,
// so that every part can be found.
import "@coppice/storage/dispose-symbols";
import { ReplicationError } from "@coppice/replication";
import type { GroupId } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import { hasCode, ignoring } from "./error.ts";
import type { FileGroups, Index } from "./file-groups.ts";
import { forEach } from "./in-order.ts";
import { ATTACHMENT_BYTES_MAX, type AttachmentRef, badField, isId } from "./reference.ts";

/** An item of the result of `list`. A `complete` one is also a reference. */
export interface ListedAttachment extends AttachmentRef {
  /** When `put` began, in Unix milliseconds by its device's clock. */
  readonly createdAt: number;
  /**
   * `complete`: `put` has finished on some device. `unfinished`: it has not, and `hash` is empty. `refused`: this device holds
   * parts that its server did not accept. `deleting`: `delete` was called, and needs a connection to finish.
   */
  readonly state: "complete" | "unfinished" | "refused" | "deleting";
}

/** A member fetches a part that it lacks before it deletes it, within a time limit. */
const MEMBER_WIDTH = 2;
const CLIENT_WIDTH = 64;

/** Any writer can put anything into the index. */
export function entryOf(index: Index, id: string): ListedAttachment | undefined {
  const stored = index.read((map) => map.get(id));
  if (stored === undefined || !isId(id)) return undefined;
  const { size, type, name, hash, createdAt, isDeleted } = Object(stored) as ListedAttachment & { isDeleted?: true };
  if (badField(stored, ["size", "type", "name"]) !== undefined || size > ATTACHMENT_BYTES_MAX) return nameless(id);
  const isComplete = badField(stored, ["hash"]) === undefined;
  const state = isDeleted === true ? "deleting" : isComplete ? "complete" : "unfinished";
  return { id, size, type, name, hash: isComplete ? hash : "", createdAt: Number(createdAt) || 0, state };
}

/** Its entry may still arrive, so it must not look old to a program that cleans up. */
function nameless(id: string): ListedAttachment {
  return { id, size: 0, type: "", name: "", hash: "", createdAt: Date.now(), state: "unfinished" };
}

export function record(index: Index, { id, state, ...fields }: ListedAttachment): PromiseLike<unknown> {
  return index.mutate((map) => map.set(id, state === "deleting" ? { ...fields, isDeleted: true } : fields));
}

export function entriesOf(index: Index): ListedAttachment[] {
  return Object.keys(index.value()).flatMap((id) => entryOf(index, id) ?? []);
}

/**
 * The entries, and the files with refused parts. Other parts without an entry say nothing, because the entry or its key may be
 * under way.
 */
export async function listFiles(groups: FileGroups, signal: AbortSignal | undefined): Promise<ListedAttachment[]> {
  using index = await openSynced(groups, signal);
  const entries = (index ? entriesOf(index) : []).filter((entry) => !isOutdated(groups, entry));
  const found = new Map(entries.map((entry) => [entry.id, entry]));
  for (const state of await groups.setAside(groups.prefix)) {
    const id = groups.fileOf(state.id);
    if (id !== undefined) found.set(id, { ...(found.get(id) ?? nameless(id)), state: "refused" });
  }
  return [...found.values()].sort((a, b) => a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1));
}

/** Whether the file was deleted by a device that had not seen this entry, or could not decrypt it. */
export function isOutdated(groups: FileGroups, { id, state }: ListedAttachment): boolean {
  return state !== "deleting" && groups.isDeleted(id, groups.node.group(groups.indexId)?.epoch);
}

/** Undefined if the user may not read the index, but has refused files to deal with. */
async function openSynced(groups: FileGroups, signal: AbortSignal | undefined): Promise<Index | undefined> {
  let index: Index | undefined;
  try {
    index = await groups.openIndex(signal);
    await index.synced(signal && { signal });
    return index;
  } catch (error) {
    index?.close();
    if ((await groups.setAside(groups.prefix)).length === 0) throw error;
    return ignoring("FORBIDDEN")(error);
  }
}

/** Deletes a file as far as that is possible now. Its entry stays as `deleting` until no part can be left. */
export async function deleteFile(
  groups: FileGroups,
  { id, size, hash }: Pick<AttachmentRef, "id" | "size" | "hash">,
  signal?: AbortSignal,
): Promise<void> {
  using index = await openSynced(groups, signal);
  const entry = index && entryOf(index, id);
  const wasRefused = await discardRefused(groups, id);
  if (index === undefined || (index.access ?? "delete") !== "delete") {
    if (!wasRefused)
      throw new ReplicationError("FORBIDDEN", `deleting the attachment ${id} needs the access level delete`);
    // A device with that level will delete the parts that the server has accepted.
    if (entry !== undefined && index?.access === "write") await record(index, { ...entry, state: "deleting" });
    return;
  }
  // The reference may have arrived before the entry.
  const known = { ...(entry ?? nameless(id)), size: Math.max(entry?.size ?? 0, size), hash: entry?.hash || hash };
  const { node } = groups;
  const [parts, manifest] = [groups.partIds(id, known.size), groups.partId(id, "manifest")];
  // A full disk takes no entry until the parts are gone. A deleted manifest hides the entry, and the next sweep removes it.
  const unlessFull = async (write: () => PromiseLike<unknown>): Promise<void> => {
    try {
      await write();
    } catch (error) {
      if (!hasCode((error as Error).cause, "FULL") || (known.hash !== "" && node.group(manifest) === undefined))
        throw error;
    }
  };
  if (entry?.state !== "deleting") await unlessFull(() => record(index, { ...known, state: "deleting" }));
  const wasOnline = groups.saveState(groups.indexId).isOnline;
  const remove = async (group: GroupId): Promise<void> => {
    checkAborted(signal);
    // Offline, no node can delete a group that it lacks.
    if (wasOnline || node.group(group) !== undefined)
      await node.delete(group, signal && { signal }).catch(wasOnline ? undefined : ignoring("UNKNOWN_GROUP"));
  };
  const width = node.login === undefined && groups.isPartial ? MEMBER_WIDTH : CLIENT_WIDTH;
  await forEach(parts, width, remove);
  // It goes last, because other devices then delete the parts that they still have.
  await remove(manifest);
  await forEach(groups.held(id), width, (group) => remove(group.id));
  if (groups.isPartial) await node.unpin(groups.fileId(id));
  // A node that holds everything needs no peer, unless parts of a complete file have yet to arrive.
  const lacksNone = known.hash === "" || [...parts, manifest].every((part) => node.group(part) !== undefined);
  if ((wasOnline && groups.saveState(groups.indexId).isOnline) || (!groups.isPartial && lacksNone))
    await unlessFull(() => index.mutate((map) => void map.delete(id)));
}

/** Removes what this device has left of a file that is deleted: parts that came later or were set aside, and its pin. */
export async function clearDeleted(groups: FileGroups, id: string): Promise<void> {
  const { node } = groups;
  const held = groups.held(id);
  if (!groups.isDeleted(id, Math.max(0, ...held.map(({ epoch }) => epoch)))) return;
  if (groups.isPartial) await node.unpin(groups.fileId(id));
  await forEach(held, CLIENT_WIDTH, (group) => node.delete(group.id).catch(ignoring("FORBIDDEN")));
  await discardRefused(groups, id);
}

/** Resolves to whether there was a refused part. The refused entries of the index go with the last such part. */
async function discardRefused(groups: FileGroups, id: string): Promise<boolean> {
  const states = await groups.setAside(groups.prefix);
  const own = states.filter((state) => groups.fileOf(state.id) === id);
  const isLast = states.every((state) => (groups.fileOf(state.id) ?? id) === id);
  for (const state of isLast ? [...own, ...(await groups.setAside(groups.indexId))] : own)
    await groups.node.removeSuperseded(state.id, state.epoch, state.serial);
  return own.length > 0;
}
