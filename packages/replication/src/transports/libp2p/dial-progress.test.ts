import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { DialProgress } from "./dial-progress.ts";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
});

it.for([0, 1].flatMap((socket) => [20, 1200, 1900].map((roundTripMs) => [roundTripMs, socket] as const)))(
  "a dial with a round trip of %i ms advances throughout, if its socket takes %i of them",
  ([roundTripMs, socket]) => {
    const progress = new DialProgress();
    progress.onEvent({ type: "tcp:open-connection" });
    vi.advanceTimersByTime(socket * roundTripMs);
    expect(progress.isAdvancing).toBe(false);
    progress.onEvent({ type: "upgrader:encrypt-outbound-connection" });
    vi.advanceTimersByTime(2 * roundTripMs);
    expect(progress.isAdvancing).toBe(true);
    progress.step();
    vi.advanceTimersByTime(2 * roundTripMs);
    expect(progress.isAdvancing).toBe(true);
  },
);

it("a socket at which nobody answers stops counting", () => {
  const progress = new DialProgress();
  progress.onEvent({ type: "upgrader:encrypt-outbound-connection" });
  vi.advanceTimersByTime(4000);
  expect(progress.isAdvancing).toBe(false);
});
