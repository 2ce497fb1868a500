import { ReplicationError, closed } from "./error.ts";
import { type OptionNames, checkNames } from "./option-checks.ts";

/** How long to wait, and how to stop waiting. */
export interface WaitOptions {
  /** In milliseconds. Default 10 000. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

export const WAIT_OPTIONS: OptionNames<WaitOptions> = { timeoutMs: true, signal: true };

export const WAIT_MS = 10_000;

/** The timeout of a wait. Throws `INVALID_OPTIONS`. */
export function checkTimeout(timeoutMs: number = WAIT_MS): number {
  if (Number.isFinite(timeoutMs) && timeoutMs >= 0 && timeoutMs < 2 ** 31) return timeoutMs;
  const message = `timeoutMs must be a number of milliseconds from 0 to 2147483647, not ${String(timeoutMs)}`;
  throw new ReplicationError("INVALID_OPTIONS", message);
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

/** Resolves in a later turn of the event loop, when what waits has had its turn. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    if (typeof setImmediate === "function") setImmediate(resolve);
    else if (typeof MessageChannel === "function") afterMessage(resolve);
    else setTimeout(resolve);
  });
}

/** Kept from the garbage collector until their message has arrived. */
const channels = new Set<unknown>();

/** The timers of a hidden page wait for a second or more, and commits would wait for each step of a large snapshot. */
function afterMessage(then: () => void): void {
  const channel = new MessageChannel();
  channels.add(channel);
  channel.port1.addEventListener("message", () => {
    channels.delete(channel);
    channel.port1.close();
    then();
  });
  channel.port1.start();
  channel.port2.postMessage(undefined);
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
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** Begins; calls back when done or failed, perhaps at once. Returns how to stop. */
  begin(done: (failure?: Error) => void): () => void;
  /** What to reject with after the time. */
  late(): Error;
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
      stopTimer();
      signal?.removeEventListener("abort", abort);
      for (const stop of stops) stop();
      then();
    };
    const abort = (): void => end(() => reject(signal?.reason));
    const stopTimer = environment.startTimer(timeoutMs, () => end(() => reject(late())));
    signal?.addEventListener("abort", abort, { once: true });
    stops.push(environment.onStop(() => end(() => reject(closed()))));
    const stop = begin((failure) => end(failure === undefined ? resolve : () => reject(failure)));
    if (isDone) stop();
    else stops.push(stop);
  });
}

/** Settles as the promise does, or before it with the signal's reason, or with `CLOSED`. */
export function unless<Result>(
  promise: Promise<Result>,
  signal: AbortSignal | undefined,
  onStop?: OnStop,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const release = (): void => {
      signal?.removeEventListener("abort", abort);
      stopped?.();
    };
    // The promise may never settle, so the listeners cannot wait for it.
    const fail = (reason: unknown): void => {
      release();
      reject(reason);
    };
    const abort = (): void => fail(signal?.reason);
    const stopped = onStop?.(() => fail(closed()));
    // Even if the signal is already aborted: a later rejection without a handler would end the process.
    promise.then(resolve, reject).finally(release);
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

/**
 * What `begin` calls back with, perhaps at once. When the time is up, the signal fires or the node closes, it is stopped,
 * and calls back with what there is by then.
 */
export function gather<Result>(
  { timeoutMs, signal, onStop }: Pick<Wait, "timeoutMs" | "signal"> & { readonly onStop: OnStop },
  begin: (done: (result: Result) => void) => () => void,
): Promise<Result> {
  return new Promise((resolve) => {
    let stop = (): void => {};
    const onEnd = (): void => stop();
    const timer = setTimeout(onEnd, timeoutMs);
    signal?.addEventListener("abort", onEnd, { once: true });
    const stopped = onStop(onEnd);
    stop = begin((result) => {
      clearTimeout(timer);
      stopped();
      signal?.removeEventListener("abort", onEnd);
      resolve(result);
    });
    if (signal?.aborted) stop();
  });
}
