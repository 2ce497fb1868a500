// Decides whether a stored snapshot can go to a peer as it is, without loading its group.
import { type AnyCrdtType, isCustomType } from "@coppice/crdt";
import type { GroupSnapshot, StoredGroup } from "@coppice/storage";
import type { Group } from "./group.ts";

/** A larger state is encoded and hashed in steps, which needs the loaded group. */
const BODY_BYTES_MAX = 1024 * 1024;

/** The snapshot, if it is sound and has every event of the group. */
export function wholeSnapshot(
  group: Group,
  { row, snapshot, records, damage }: StoredGroup,
  type: AnyCrdtType | undefined,
): GroupSnapshot | undefined {
  if (snapshot === undefined || row.degraded || records.length + damage.length > 0) return undefined;
  // Only the `decode` of a custom type has to read what an earlier version of it has stored.
  if (type !== undefined && isCustomType(type)) return undefined;
  return snapshot.body.length <= BODY_BYTES_MAX && isAt(group, snapshot) ? snapshot : undefined;
}

/** Whether a group has the events of a snapshot, and no others. */
export function isAt({ epoch, vector, hasJournalTail }: Group, snapshot: GroupSnapshot): boolean {
  return !hasJournalTail && snapshot.epoch === epoch && snapshot.vector.equals(vector);
}
