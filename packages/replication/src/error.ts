import { type GroupId, formatGroupId } from "@coppice/storage/basics";

/** Codes of {@link ReplicationError}; `docs/reference/errors.md` has the remedy for each. */
export type ReplicationErrorCode =
  | "ACCESS_UNAVAILABLE"
  | "ACK_UNAVAILABLE"
  | "APPLIED_NOT_DURABLE"
  | "BAD_ADDRESS"
  | "CLOCK_SKEW"
  | "CLOSED"
  | "DIAL_FAILED"
  | "FORBIDDEN"
  | "FRAME_TOO_LARGE"
  | "GROUP_DEGRADED"
  | "GROUP_DELETED"
  | "INVALID_OPTIONS"
  | "INVALID_TOKEN"
  | "INVITE_EXPIRED"
  | "LIMIT_EXCEEDED"
  | "MALFORMED_FRAME"
  | "MEMORY_SHORT"
  | "NOT_ADMITTED"
  | "NOT_READY"
  | "NOT_REPLICATED"
  | "NO_MEMBERSHIP"
  | "OUT_OF_REACH"
  | "RELAY_LIMITED"
  | "RESTORE_PENDING"
  | "REVERT_REFUSED"
  | "STORAGE_FAILED"
  | "TIMEOUT"
  | "TYPE_CONFLICT"
  | "UNKNOWN_GROUP"
  | "UNKNOWN_TYPE"
  | "VERSION_MISMATCH"
  | "WRITE_REFUSED";

/** An error of a node, replica or transport. Programming errors are `TypeError`s instead. */
export class ReplicationError extends Error {
  override readonly name = "ReplicationError";
  declare readonly code: ReplicationErrorCode;

  constructor(code: ReplicationErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export function closed(): ReplicationError {
  return new ReplicationError("CLOSED", "the node is closed");
}

/** The message of `VERSION_MISMATCH` about a member, a server or a client. */
export function describeOldVersion(who: string): string {
  return `${who} runs a version before 0.6.0 and is refused; upgrade through 0.6.0, or stop all nodes and upgrade them together`;
}

export function isMemoryShort(error: unknown): error is ReplicationError {
  return error instanceof ReplicationError && error.code === "MEMORY_SHORT";
}

/** Without a `reason` from a check, the cause is the access level. */
export function writeRefused(id: GroupId, reason?: string): ReplicationError {
  const message = `the server has refused the write to group ${formatGroupId(id)}; see node.listSetAside()`;
  return new ReplicationError(reason === undefined ? "FORBIDDEN" : "WRITE_REFUSED", reason ?? message);
}

export function groupDeleted(id: GroupId): ReplicationError {
  const message = `group ${formatGroupId(id)} was deleted; open it with { recreate: true } to create it again`;
  return new ReplicationError("GROUP_DELETED", message);
}

/** Throws `TypeError` for what cannot be called back. */
export function checkFunction(fn: unknown, method: string): void {
  if (typeof fn !== "function")
    throw new TypeError(`${method} takes a function, not ${fn === null ? "null" : typeof fn}`);
}

/** What a daemon says once it knows of its removal. */
export function describeRemoval(self: string, by: string): string {
  return `this node was removed from its cluster, as ${by} reports, so it takes no writes; it keeps its data, and rejoins after "coppice members add ${self}" on a member`;
}

/** For a client that cannot tell an empty group from one that it has not downloaded. */
export function noCopy(what: string): ReplicationError {
  return new ReplicationError(
    "NOT_READY",
    `this device has no copy of ${what}, and reaches no server. To start offline, catch this error, and do not take it for empty`,
  );
}
