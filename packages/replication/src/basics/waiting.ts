import { abortable, onAbort } from "@coppice/storage/basics";
import { closed } from "../error.ts";
import { type OptionNames, checkNames, invalid } from "./option-checks.ts";

/** A timeout and an abort signal. */
export interface WaitOptions {
  /** The timeout in milliseconds. Default 10 000. */
  readonly timeoutMs?: number;
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

export const WAIT_OPTIONS: OptionNames<WaitOptions> = { timeoutMs: true, signal: true };

export const WAIT_MS = 10_000;

/** The timeout of a wait. Throws `INVALID_OPTIONS`. */
export function checkTimeout(timeoutMs: number = WAIT_MS): number {
  if (Number.isFinite(timeoutMs) && timeoutMs >= 0 && timeoutMs < 2 ** 31) return timeoutMs;
  throw invalid(`timeoutMs must be a number of milliseconds from 0 to 2147483647, not ${String(timeoutMs)}`);
}

/** Options of a wait, with the defaults filled in. Throws `INVALID_OPTIONS`. */
export function checkWait(
  owner: string,
  options: WaitOptions,
  defaultMs: number = WAIT_MS,
): { readonly timeoutMs: number; readonly signal: AbortSignal | undefined } {
  checkNames(owner, options, WAIT_OPTIONS);
  return { timeoutMs: checkTimeout(options.timeoutMs ?? defaultMs), signal: options.signal };
}

/** Calls back when the node closes; returns how to take that back. */
export type OnStop = (fn: () => void) => () => void;

/** What waiting needs of a node. */
export interface WaitEnvironment {
  /** Calls `run` after a time; returns how to take that back. */
  startTimer(delayMs: number, run: () => void): () => void;
  /** See {@link OnStop}. */
  onStop(fn: () => void): () => void;
}

/** What is waited for. */
export interface Wait {
  readonly environment: WaitEnvironment;
  /** Default: no timeout. */
  readonly timeoutMs?: number;
  readonly signal: AbortSignal | undefined;
  /** Begins; calls back when done or failed, perhaps at once. Returns how to stop. */
  begin(done: (failure?: Error) => void): () => void;
  /** The error for a timeout. Default: the wait resolves then. */
  late?(): Error;
}

/** Resolves when what is waited for has come; rejects when the time is up, with the signal's reason, or with `CLOSED`. */
export function waitFor({ environment, timeoutMs, signal, begin, late }: Wait): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    let isDone = false;
    const stops: (() => void)[] = [];
    const end = (then: () => void): void => {
      if (isDone) return;
      isDone = true;
      for (const stop of stops) stop();
      then();
    };
    const done = (failure?: Error): void => end(failure === undefined ? resolve : () => reject(failure));
    if (timeoutMs !== undefined) stops.push(environment.startTimer(timeoutMs, () => done(late?.())));
    stops.push(onAbort(signal, () => end(() => reject(signal?.reason))));
    stops.push(environment.onStop(() => end(() => reject(closed()))));
    const stop = begin(done);
    if (isDone) stop();
    else stops.push(stop);
  });
}

/** Resolves after a time; rejects earlier with the signal's reason, or with `CLOSED`. */
export function pause(environment: WaitEnvironment, timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
  return waitFor({ environment, timeoutMs, signal, begin: () => () => {} });
}

/** Settles as the promise does, or rejects earlier with the signal's reason or with `CLOSED`. */
export function whileOpen<Result>(promise: Promise<Result>, onStop: OnStop, signal?: AbortSignal): Promise<Result> {
  let release: (() => void) | undefined;
  const stopped = new Promise<never>((_resolve, reject) => (release = onStop(() => reject(closed()))));
  return abortable(Promise.race([promise, stopped]), signal).finally(release);
}
