// What the parts of a fleet's server share.
import { StorageError } from "@coppice/storage";
import { onAbort } from "@coppice/storage/basics";
import { EraEnded, type SharedJournal } from "@coppice/storage/fleet";
import type { Core } from "../../core/core.ts";
import type { Limits } from "../../core/limits.ts";
import type { NoticeSubject } from "../../core/notice.ts";
import { ReplicationError } from "../../error.ts";
import type { FleetStats } from "../member/fleet.ts";
import type { Eras } from "./eras.ts";
import type { Health } from "./health.ts";
import type { Ties } from "./ties.ts";

export type FleetCounts = {
  -readonly [
    Name in Exclude<keyof FleetStats, "followed" | "loading" | "unavailable" | "isStalled" | "reloads">
  ]: number;
};

export interface FleetEnvironment {
  readonly core: Core;
  readonly journal: SharedJournal;
  readonly eras: Eras;
  readonly health: Health;
  readonly ties: Ties;
  readonly limits: Limits;
  readonly counts: FleetCounts;
  /** Aborts when the node has closed or cannot continue. */
  readonly ended: AbortSignal;
  /** Begins a round soon. */
  wake(): void;
  /** Call between reading writes and showing them to users; see `Polls`. */
  pollForUsers(): Promise<void> | undefined;
  /**
   * Begins a round if one is needed soon, so that the journal can send its poll and notes with the append. The result resolves
   * once clients may get the writes made so far, or have been disconnected.
   */
  pollForCommit(): Promise<unknown> | undefined;
  /** Disconnects all users. */
  interrupt(): void;
  /** Ends this server. */
  lose(cause: unknown): void;
  /** The wall clock, in Unix milliseconds. */
  now(): number;
  notice(code: string, message: string, about?: NoticeSubject): void;
}

/** Whether a repeat of the call cannot succeed. */
export function isFatal(error: unknown): boolean {
  return error instanceof StorageError && (error.code === "LOCKED" || error.code === "NOT_OPEN");
}

/** The journal of a group has become shorter, as after the restore of a machine with its memory. Returns what to throw. */
export function endEra({ eras, journal }: FleetEnvironment): Error {
  const cause = new EraEnded(journal.name);
  eras.end(cause);
  return unreachable(journal, cause);
}

export function unreachable({ name }: SharedJournal, cause: unknown): ReplicationError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new ReplicationError("STORAGE_FAILED", `the fleet's database ${name} has failed (${reason}); try again`, {
    cause,
  });
}

/** Resolves after a delay, or earlier when the signal aborts. */
export function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      stop?.();
      resolve();
    };
    const timer = setTimeout(end, signal.aborted ? 0 : delayMs);
    const stop = signal.aborted ? undefined : onAbort(signal, end);
  });
}
