// The failures of a fleet's journal for which a server does more than to repeat the call.
import { StorageError } from "../error.ts";

/** The database may have lost commits. Every call fails in this way until `rejoin`. */
export class EraEnded extends StorageError {
  constructor(name: string, cause?: unknown) {
    super("LOCKED", `${name} has restarted, failed over or been restored, and may have lost commits`, { cause });
  }
}

/** The database has rejected a statement, or has not finished it in time. One with fewer groups may succeed. */
export class StatementFailed extends StorageError {
  constructor(message: string, cause?: unknown) {
    super("IO", message, { cause });
  }
}
