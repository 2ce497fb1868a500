// Lets waits that begin together share a timeout. A signal and a timer for each call of a batch would take a fifth of its time.
import { onAbort } from "@coppice/storage/basics";

type Late = (timeoutMs: number) => Error;

interface Timeout {
  readonly timeoutMs: number;
  readonly late: Late;
  readonly outer: AbortSignal | undefined;
  readonly signal: AbortSignal;
  readonly stop: () => void;
  waits: number;
}

/** Only until the microtasks that are queued now have run. */
let joinable: Timeout | undefined;

/** As `withTimeout`, but the signal may still be aborted after `run` has ended. */
export async function withSharedTimeout<Result>(
  timeoutMs: number,
  late: Late,
  outer: AbortSignal | undefined,
  run: (signal: AbortSignal) => PromiseLike<Result>,
): Promise<Result> {
  if (joinable?.timeoutMs !== timeoutMs || joinable.late !== late || joinable.outer !== outer || joinable.waits === 0)
    joinable = begin(timeoutMs, late, outer);
  const timeout = joinable;
  timeout.waits++;
  try {
    return await run(timeout.signal);
  } finally {
    if (--timeout.waits === 0) timeout.stop();
  }
}

function begin(timeoutMs: number, late: Late, outer: AbortSignal | undefined): Timeout {
  const controller = new AbortController();
  const timer = timeoutMs === Infinity ? undefined : setTimeout(() => controller.abort(late(timeoutMs)), timeoutMs);
  const stopListening = onAbort(outer, () => controller.abort(outer?.reason));
  const stop = (): void => {
    clearTimeout(timer);
    stopListening();
  };
  void Promise.resolve().then(() => (joinable = undefined));
  return { timeoutMs, late, outer, signal: controller.signal, stop, waits: 0 };
}
