// Waiting, for this package and all packages above it.

/** The callbacks of each signal. Node.js warns above ten listeners on a signal, and searches them all to add one more. */
const callbacksOf = new WeakMap<AbortSignal, Set<() => void>>();

function runCallbacks(this: AbortSignal): void {
  for (const callback of callbacksOf.get(this) ?? []) callback();
  callbacksOf.delete(this);
}

/** Calls `fn` once a signal is aborted, at once if it already is, and returns a function that unsubscribes. */
export function onAbort(signal: AbortSignal | undefined, fn: () => void): () => void {
  if (signal?.aborted) fn();
  if (!signal || signal.aborted) return () => {};
  const callbacks = callbacksOf.get(signal) ?? new Set();
  if (callbacks.size === 0) signal.addEventListener("abort", runCallbacks, { once: true });
  callbacksOf.set(signal, callbacks);
  const remove = addCallback(callbacks, fn);
  return () => {
    if (remove() && callbacks.size === 0) signal.removeEventListener("abort", runCallbacks);
  };
}

/**
 * Adds a function to a set that outlives it, also a second time. Returns a function that removes it, and says whether it was there.
 * V8 keeps the former tables of a set until a full collection. Their entries must not keep all that a finished wait has used.
 */
export function addCallback(callbacks: Set<() => void>, fn: (() => void) | undefined): () => boolean {
  const callback = (): void => fn?.();
  callbacks.add(callback);
  return () => {
    fn = undefined;
    return callbacks.delete(callback);
  };
}

/** Throws the reason of an aborted signal. Polyfills, such as that of React Native, lack `throwIfAborted`. */
export function checkAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw signal.reason;
}

/** Settles as a promise does, or rejects earlier with the reason of a signal, or with the result of `errorOf`. */
export function abortable<Result>(
  promise: Promise<Result>,
  signal: AbortSignal | undefined,
  errorOf?: (signal: AbortSignal) => Error,
): Promise<Result> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const stop = onAbort(signal, () => reject(errorOf === undefined ? signal.reason : errorOf(signal)));
    void Promise.resolve(promise).finally(stop).then(resolve, reject);
  });
}

/** Resolves once a signal is aborted. */
export function whenAborted(signal: AbortSignal): Promise<undefined> {
  return new Promise((resolve) => void onAbort(signal, () => resolve(undefined)));
}

/**
 * Calls `run` with a signal that is aborted with the error from `late` after a time, or with the reason of one of `outer`.
 * `AbortSignal.any` would tie the new signal to a long-lived one for as long as that lives.
 */
export async function withTimeout<Result>(
  timeoutMs: number,
  late: () => Error,
  outer: readonly (AbortSignal | undefined)[],
  run: (signal: AbortSignal) => PromiseLike<Result>,
): Promise<Result> {
  const controller = new AbortController();
  const timer = timeoutMs === Infinity ? undefined : setTimeout(() => controller.abort(late()), timeoutMs);
  const stops = outer.map((signal) => onAbort(signal, () => controller.abort(signal?.reason)));
  try {
    return await run(controller.signal);
  } finally {
    clearTimeout(timer);
    for (const stop of stops) stop();
  }
}

/** Keeps each channel from the garbage collector until its message has arrived. */
const channels = new Set<unknown>();

/** Resolves in a later turn of the event loop, so that pending I/O and rendering can run. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    if (typeof setImmediate === "function") setImmediate(resolve);
    else if (typeof MessageChannel === "function") afterMessage(resolve);
    else setTimeout(resolve);
  });
}

/** Browsers delay the timers of a hidden page by a second or more, but not its messages. */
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

/**
 * The delay before a retry. Its upper bound starts at `firstMs` and doubles with each earlier retry, up to `maxMs`. The delay
 * is random between half the bound and the bound, so that the clients of one server do not all retry at the same time.
 *
 * @param random from 0 to 1; code that must be deterministic passes its own
 */
export function backoffMs(retries: number, firstMs: number, maxMs: number, random: number = Math.random()): number {
  return Math.min(maxMs, firstMs * 2 ** Math.min(retries, 32)) * (0.5 + random / 2);
}

/** Resolves early on abort. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      stop();
      resolve();
    }, ms);
    const stop = onAbort(signal, () => {
      clearTimeout(timer);
      resolve();
    });
  });
}
