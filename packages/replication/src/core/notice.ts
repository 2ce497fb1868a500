import type { GroupId } from "@coppice/storage";
import type { PeerId } from "../transport.ts";

/** What a notice is about. */
export interface NoticeSubject {
  readonly peer?: PeerId;
  readonly group?: GroupId;
  readonly reason?: string;
  readonly reasons?: readonly string[];
}

/** The notices of `docs/reference/errors.md`. Their counters exist from the start: `increase()` misses the step from nothing to 1. */
export const NOTICE_CODES: readonly string[] = [
  "ACCESS_UNAVAILABLE",
  "AMBIGUOUS_ID",
  "BAD_ADDRESS",
  "CHECK_FAILED",
  "CLOCK_OFFSET",
  "CLOCK_SKEW",
  "CLOSED",
  "CLOSED_BY_TAB",
  "COLLECTION_WAITS",
  "CREDENTIAL_EXPIRED",
  "CREDENTIAL_REFUSED",
  "CREDENTIAL_UNAVAILABLE",
  "DELETION_WITHDRAWN",
  "DEVICE_REMOVED",
  "DIAL_FAILED",
  "DOT_CONFLICT",
  "DUPLICATE_IDENTITY",
  "EDITS_NOT_SAVED",
  "EPOCH_SUPERSEDED",
  "FEED_FAILED",
  "FIELD_IGNORED",
  "FLEET_LOST",
  "FORMER_STORE_SKIPPED",
  "GROUP_DEGRADED",
  "GROUP_REPAIRED",
  "HISTORY_DROPPED",
  "HISTORY_SHORT",
  "INCARNATION_REUSED",
  "JOURNAL_DAMAGED",
  "LAYOUT_CONFLICT",
  "LIMIT_EXCEEDED",
  "MALFORMED_FRAME",
  "MEMBERS_CHANGED",
  "MEMBER_MISSING",
  "MEMBER_REMOVED",
  "MEMORY_SHORT",
  "SET_ASIDE",
  "NOT_ADMITTED",
  "NOT_EXPIRING",
  "NOT_REPLICATED",
  "NOT_UNIQUE",
  "NO_KEY",
  "NO_MEMBERSHIP",
  "ORPHANED",
  "RELAY_FAILED",
  "RELAY_LIMITED",
  "ROSTER_MISMATCH",
  "SIMILAR_GROUP",
  "STORAGE_DAMAGED",
  "STORAGE_FAILED",
  "STORAGE_MISSING",
  "STORAGE_RECOVERED",
  "STUCK",
  "SUBSCRIBER_FAILED",
  "TYPE_CONFLICT",
  "UNKNOWN_TYPE",
  "UNSTUCK",
  "VERSION_MISMATCH",
  "WRITE_REFUSED",
];
