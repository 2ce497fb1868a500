// The subdocuments of a Yjs document are groups below it, with its permissions.
import { type GroupId, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import { SUBDOCUMENT_MARK as MARK } from "@coppice/storage/basics";

/** The group of a subdocument at any depth. Throws `TypeError` for a string, which has no groups below it, and `INVALID_GROUP_ID`. */
export function subdocumentId(root: GroupId, guid: string): GroupId {
  if (typeof root === "string") throw new TypeError(`its parent needs a tuple as its id, such as ["${root}"]`);
  const id = [...root, MARK, guid];
  encodeGroupId(id);
  return id;
}

/** The group whose permissions apply to a group. */
export function permissionsFrom(id: GroupId): GroupId {
  return typeof id !== "string" && id.length > 2 && id.at(-2) === MARK ? permissionsFrom(id.slice(0, -2)) : id;
}

/** What the keys of a group's subdocuments begin with; undefined if it can have none. The type within an encrypted group is unknown. */
export function subdocumentPrefix(root: GroupId, type: string): string | undefined {
  const mayHave = typeof root !== "string" && ["yjs", "yjs-history", "sealed"].includes(type);
  return mayHave ? encodeGroupPrefix([...root, MARK]) : undefined;
}
