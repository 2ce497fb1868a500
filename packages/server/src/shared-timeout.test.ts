import { whenAborted } from "@coppice/storage/basics";
import { expect, test } from "vitest";
import { withSharedTimeout } from "./shared-timeout.ts";

const late = (ms: number) => new Error(`${ms} ms`);
const untilAborted = (signal: AbortSignal) => whenAborted(signal).then(() => signal);

test("only equal waits that begin together share a timeout, which outlasts the first of them", async () => {
  const outer = new AbortController();
  const waits = [
    withSharedTimeout(1, late, undefined, async (signal) => signal),
    withSharedTimeout(1, late, undefined, untilAborted),
    withSharedTimeout(1, late, outer.signal, untilAborted),
    withSharedTimeout(2, late, undefined, untilAborted),
    Promise.resolve().then(() => withSharedTimeout(2, late, undefined, untilAborted)),
  ];
  outer.abort(new Error("outer"));
  const signals = await Promise.all(waits);
  expect(signals.map((signal) => signals.indexOf(signal))).toEqual([0, 0, 2, 3, 4]);
  expect(signals.map(({ reason }) => reason.message)).toEqual(["1 ms", "1 ms", "outer", "2 ms", "2 ms"]);
});
