// A time limit for functions of the application.
import { abortable } from "@coppice/storage/basics";
import { ReplicationError, closed } from "../../error.ts";
import { type OnStop } from "../../basics/waiting.ts";

/** What `call` gives. Rejects with what it throws, `TIMEOUT` or `CLOSED`; in the last two cases its signal fires. */
export async function callWithin<Result>(
  timeoutMs: number,
  onStop: OnStop,
  call: (signal: AbortSignal) => Result | Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  const late = (): void => controller.abort(new ReplicationError("TIMEOUT", `no result within ${timeoutMs} ms`));
  const timer = setTimeout(late, timeoutMs);
  const stop = onStop(() => controller.abort(closed()));
  try {
    return await abortable(Promise.resolve(call(controller.signal)), controller.signal);
  } finally {
    clearTimeout(timer);
    stop();
  }
}
