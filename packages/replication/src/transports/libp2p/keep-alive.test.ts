import { expect, test } from "vitest";
import { KeepAlive } from "./keep-alive.ts";

/** The first letter of what is due in each interval. */
function run(
  isQuiet: boolean,
  intervals: number,
  before: (side: KeepAlive, at: number) => unknown,
  isPaused = false,
): string {
  const side = Object.assign(new KeepAlive(), { isQuiet });
  return Array.from({ length: intervals }, (_, at) => {
    before(side, at);
    const due = side.beat(isPaused);
    if (due !== undefined) side.sent(due === "alive");
    return due?.[0] ?? ".";
  }).join("");
}

test("without an agreement, a channel sends as often as released peers need", () => {
  expect(run(false, 8, (side) => side.heard(true))).toBe("a.a.a.a.");
  expect(run(false, 4, () => {})).toBe("a.ad");
});

test("a quiet channel probes after a long silence, and gives up as soon after a write as any other", () => {
  expect(run(true, 10, () => {})).toBe("......p..d");
  expect(run(true, 14, (side, at) => at === 7 && side.heard(true))).toBe("......p......p");
  expect(run(true, 4, (side) => side.sent(false))).toBe("...d");
});

test("a quiet channel confirms data and a pause, but no sign of life", () => {
  expect(run(true, 4, (side, at) => side.heard(at > 1))).toBe("aa..");
  expect(run(true, 5, (side) => side.sent(false), true)).toBe("aaaaa");
});
