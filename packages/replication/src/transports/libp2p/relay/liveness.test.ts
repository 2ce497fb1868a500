import type { Connection } from "@libp2p/interface";
import { expect, onTestFinished, test, vi } from "vitest";
import { Liveness } from "./liveness.ts";

function watched() {
  const calls: string[] = [];
  const maConn = new EventTarget();
  const connection = { muxer: { maConn, ping: async () => calls.push("ping") }, abort: () => calls.push("abort") };
  const liveness = new Liveness(connection as unknown as Connection, 3);
  return { calls, liveness, hear: () => maConn.dispatchEvent(new Event("message")) };
}

test.for([
  { isInDoubt: true, silent: 1 },
  { isInDoubt: false, silent: 3 },
])("a connection is pinged after $silent silent intervals, and aborted after one more", ({ isInDoubt, silent }) => {
  const { calls, liveness, hear } = watched();
  for (let round = 0; round < 2; round++) {
    hear();
    for (let beat = 0; beat < silent; beat++) liveness.beat(isInDoubt);
    expect(calls).toHaveLength(round);
    liveness.beat(isInDoubt);
  }
  liveness.beat();
  expect(calls).toEqual(["ping", "ping", "abort"]);
});

test("a connection is aborted at the first beat after sleep", () => {
  const { calls, liveness } = watched();
  const now = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 40_000);
  onTestFinished(() => now.mockRestore());
  liveness.beat();
  expect(calls).toEqual(["abort"]);
});
