// How the reasons of refusals and obstacles begin, and the code of each. Messages and stored lists carry only the text.
// A text here must therefore not change.

/**
 * Why a write waits or was set aside, for a page that has its own wording. `budget`: the account has no room. `too-large`: the write
 * or its group is above a limit. `forbidden`: the user lacks the access level. `check`: a check has refused it, or it is malformed.
 * `deleted`: its group was deleted or restored. `not-served`: the server does not serve its group or type. `undecided`: the server has
 * sent no access level for ten seconds. `clash`: a merge of a document drops text, which the copy has.
 * Treat a code that you do not know as `other`.
 */
export type RefusalCode =
  | "budget"
  | "too-large"
  | "forbidden"
  | "check"
  | "deleted"
  | "not-served"
  | "undecided"
  | "clash"
  | "other";

// Given by a server.
export const OVER_BUDGET = "the account would exceed its budget";
export const GROUP_FULL = "the group would exceed";
export const TOO_COMPLEX = "the write has too many parts for the server's memory";
export const TOO_MANY_PARTS = "the writes have too many parts for the server's memory";
export const SHORT_OF_MEMORY = "the server is short of memory";
export const TOO_MANY_GROUPS = "this account has created many groups";
export const TOO_MANY_ACTORS = "it has too many actors";
export const UNKNOWN_TYPE = "the server has no code of type";
export const WRONG_TYPE = "it is of type";
export const CHECKED_TYPE = "the server checks this group as type";
export const CHECK_THREW = "the server could not check the write";
export const DELETED_ROOT = "it is a subdocument of a deleted document";
export const MISSING_ROOT = "it is a subdocument of a document that the server lacks";
export const DUPLICATE = "the server has the same write under another actor";
export const CLOCK_AHEAD = "the client's clock is over";

// Found by a client.
export const ACCESS_LEVEL = "the access level is";
export const OTHER_TYPE = "the group is of type";
export const OTHER_USER = "another user has written it";
export const OVERSIZED = "it is larger than the server accepts";
export const DEPENDS = "it depends on a write that does not count";
export const MOVE_FAILED = "a move out of it does not count";
export const GROUP_GONE = "the group was deleted or restored";
export const PART_GONE = "a group of its transaction was deleted or restored";
export const ROOT_GONE = "its root was not created again";
export const GIVEN_UP = "its group was deleted or replaced, or the user may not write to it";
export const CLASH =
  "the document already existed, and these edits of its initial content cannot be merged without a loss";
export const LATE_VALUE = "it deletes a value that has not reached this server, and that may still arrive";
export const SWALLOWED = "a concurrent change has removed a part in which this device had written";
export const SWALLOWS = "this device has removed a part in which somebody else wrote meanwhile";
export const NOT_SERVED = "the server does not serve";
export const UNDECIDED = "the server has not sent an access level";

const BEGINNINGS: readonly (readonly [RefusalCode, ...string[]])[] = [
  ["budget", OVER_BUDGET],
  ["too-large", GROUP_FULL, TOO_COMPLEX, OVERSIZED],
  ["forbidden", ACCESS_LEVEL],
  ["deleted", DELETED_ROOT, GROUP_GONE, PART_GONE, ROOT_GONE],
  ["not-served", NOT_SERVED, UNKNOWN_TYPE],
  ["undecided", UNDECIDED],
  ["other", TOO_MANY_PARTS, SHORT_OF_MEMORY, TOO_MANY_GROUPS, TOO_MANY_ACTORS, WRONG_TYPE, CHECKED_TYPE, CHECK_THREW],
  ["other", MISSING_ROOT, DUPLICATE, CLOCK_AHEAD, OTHER_TYPE, OTHER_USER, DEPENDS, MOVE_FAILED, GIVEN_UP, LATE_VALUE],
  ["clash", CLASH, SWALLOWED, SWALLOWS],
];

/** Undefined for any other text. A check words its own reason, so every other reason for a set-aside write must be listed here. */
export function codeOfReason(reason: string): RefusalCode | undefined {
  return BEGINNINGS.find(([, ...texts]) => texts.some((text) => reason.startsWith(text)))?.[0];
}
