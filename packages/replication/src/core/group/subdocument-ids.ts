// The subdocuments of a Yjs document are groups below it, with its permissions. Each belongs to one life of its root.
import { type GroupId, decodeGroupKey, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import { SUBDOCUMENT_MARK as MARK } from "@coppice/storage/basics";
import { isRestoredEpoch } from "./restored-epoch.ts";

/** The type within an encrypted group is unknown. */
const YJS_TYPES = ["yjs", "yjs-history", "sealed"];

/**
 * The group of a subdocument at any depth. `origin`: the epoch in which its root was created, so that a root that is created
 * again shares no group with the former one. Throws `TypeError` for a string, which has no groups below it, and `INVALID_GROUP_ID`.
 */
export function subdocumentId(root: GroupId, guid: string, origin: number = 1): GroupId {
  if (typeof root === "string") throw new TypeError(`its parent needs a tuple as its id, such as ["${root}"]`);
  const id = [...root, ...(origin > 1 ? [MARK, `~${origin}`] : []), MARK, guid];
  encodeGroupId(id);
  return id;
}

/** The group whose permissions apply to a group. */
export function permissionsFrom(id: GroupId): GroupId {
  return typeof id !== "string" && id.length > 2 && id.at(-2) === MARK ? permissionsFrom(id.slice(0, -2)) : id;
}

/**
 * Compares the life that a subdocument belongs to with an epoch of its root: negative if it has ended, positive if it has not
 * begun, and otherwise 0. A restore may bring back any former life.
 */
export function compareLife(id: GroupId, root: GroupId, epoch: number): number {
  const origin = id.length > root.length + 2 ? Number(String(id[root.length + 1]).slice(1)) || 1 : 1;
  return origin < epoch && isRestoredEpoch(epoch) ? 0 : origin - epoch;
}

/** The root of a group that is a subdocument. */
export function rootOf(id: GroupId, type: string): GroupId | undefined {
  const root = permissionsFrom(id);
  return root !== id && YJS_TYPES.includes(type) ? root : undefined;
}

/** What the keys of a group's subdocuments begin with; undefined if it can have none. */
export function subdocumentPrefix(root: GroupId, type: string): string | undefined {
  const mayHave = typeof root !== "string" && YJS_TYPES.includes(type);
  return mayHave ? encodeGroupPrefix([...root, MARK]) : undefined;
}

/** What the mark adds to a key. */
export function encodedMark(): string {
  return encodeGroupPrefix([MARK]).slice(1);
}

/** The prefix of the group whose permissions apply to the subdocument of a key; undefined for other groups. */
export function rootPrefixOf(key: string): string | undefined {
  if (!key.includes(encodedMark())) return undefined;
  const id = decodeGroupKey(key);
  const root = permissionsFrom(id);
  return root === id ? undefined : encodeGroupPrefix(root);
}
