/** Codes of {@link CrdtError}; `docs/reference/errors.md` has the remedy for each. */
export type CrdtErrorCode =
  /** Bytes that are not what their format says: truncated, over a limit, or out of range. */
  | "MALFORMED"
  /** Bytes of a format version that this build does not know. */
  | "UNSUPPORTED_VERSION"
  /** A value, key or sequence number over its documented limit. */
  | "LIMIT_EXCEEDED"
  /** A value that the schema of its field refuses; the cause holds the issues. */
  | "INVALID_VALUE"
  /** A nested value has another type than the one that an access names. */
  | "TYPE_CONFLICT"
  /** An encrypted group for which the program has given no key, or a wrong one. */
  | "NO_KEY"
  /** A bounded counter's actor has fewer rights than it wants to spend or to hand over. */
  | "INSUFFICIENT_RIGHTS";

/** An error of a data type or codec. Programming errors are `TypeError`s and `RangeError`s instead. */
export class CrdtError extends Error {
  override readonly name = "CrdtError";
  declare readonly code: CrdtErrorCode;

  constructor(code: CrdtErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
