// A member waits until it has what its linked peers had.
import { abortable, checkAborted } from "@coppice/storage/basics";
import { ReplicationError, checkFunction } from "../../error.ts";
import { checkNames, invalid } from "../../basics/option-checks.ts";
import { WAIT_OPTIONS, checkTimeout, pause } from "../../basics/waiting.ts";
import { withDeadline } from "./drain-deadline.ts";
import type { NodeServices } from "./node-services.ts";

const LOOK_MS = 20;

/** Options of `Node.caughtUp`. */
export interface CaughtUpOptions {
  /** The longest wait, in milliseconds. By default it goes on until nothing has arrived for 30 seconds. */
  readonly timeoutMs?: number | undefined;
  /** Aborts the wait. The call then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called when the progress changes. If it throws, the call rejects. */
  readonly onProgress?: ((progress: CaughtUpProgress) => void) | undefined;
}

/** The progress of `Node.caughtUp`. */
export interface CaughtUpProgress {
  /** Groups that have been fetched since the call. */
  readonly done: number;
  /** Groups to fetch, as far as they are known. It can rise. */
  readonly total: number;
}

export async function caughtUp(services: NodeServices, options: CaughtUpOptions): Promise<void> {
  checkNames("caughtUp", options, { ...WAIT_OPTIONS, onProgress: true });
  const { timeoutMs, signal, onProgress = (): void => {} } = options;
  checkTimeout(timeoutMs);
  checkFunction(onProgress, "onProgress");
  const { stored, role, members } = services;
  if (stored === undefined) throw invalid("only a member can catch up; elsewhere, await synced() of a group");
  checkAborted(signal);
  const [{ driver }, { membership }] = [role, members];
  await withDeadline(driver, { timeoutMs, signal }, timedOut, async (deadline) => {
    let told: CaughtUpProgress | undefined;
    for (;;) {
      membership.advance();
      if (membership.phase === "removed") throw removed(services);
      const obstacle = obstacleOf(services);
      const progress = progressAfter(told, obstacle === undefined ? 0 : membership.lacking());
      if (progress.done !== told?.done || progress.total !== told.total) onProgress((told = progress));
      // A member that is killed now must not start in the middle of its first copy.
      if (obstacle === undefined) return await abortable(stored.flush(), deadline.signal);
      // Each part of a response counts, because one large group may take minutes.
      const arrivals = membership.survey.sources().map(({ requests }) => requests.progressAt);
      deadline.onProgress({ done: Math.max(0, ...arrivals), total: 0, obstacle });
      membership.survey.hasten();
      await pause(driver, LOOK_MS, deadline.signal);
    }
  });
}

function progressAfter({ done, total }: CaughtUpProgress = { done: 0, total: 0 }, lacking: number): CaughtUpProgress {
  const next = Math.max(done, total - lacking);
  return { done: next, total: next + lacking };
}

function obstacleOf({ role, members: { membership }, completeness }: NodeServices): string | undefined {
  const { driver, waits } = role;
  const { survey, known } = membership;
  const sources = survey.sources();
  const awaited = sources.find((peer) => survey.awaits(peer));
  if (awaited !== undefined) return `it has not fetched all groups of ${awaited.id}; check that member and the link`;
  if (membership.joining === "copying") driver.core.pipeline.check();
  if (completeness.lacksData) return completeness.lack;
  if (survey.hasWholeSource) return undefined;
  const absent = membership.absent();
  const remedy = "start the other members, or call forgetMember for those that are lost";
  if (absent.length > 0) return `it waits for ${absent.join(", ")}, which cannot be reached or cannot store; ${remedy}`;
  if (sources.length > 0) return `its peers have not completed their own first copy; ${remedy}`;
  if (driver.options.transport === undefined) return undefined;
  // The settings of the last member may still name those that are gone.
  const isLast = membership.joining === "member" && known.former().some((id) => known.isRetired(id));
  const expectsLink = (membership.approach === "dials" && !isLast) || membership.isEphemeral || waits.expectsLink();
  return expectsLink ? "no member is connected; start one, or check the addresses in peers" : undefined;
}

function removed({ members }: NodeServices): ReplicationError {
  const message = members.membership.refusal()?.message ?? "this device was removed; join with a new code";
  return new ReplicationError("NOT_ADMITTED", message);
}

function timedOut(obstacle: string = "its storage has not finished writing"): ReplicationError {
  return new ReplicationError("TIMEOUT", `this member has not caught up: ${obstacle}`);
}
