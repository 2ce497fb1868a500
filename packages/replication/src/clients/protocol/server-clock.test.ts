import { expect, test } from "vitest";
import { ServerClock } from "./server-clock.ts";
import type { Outbox } from "./writes/outbox.ts";

const HOUR = 3_600_000;

test("the step of a clock that was ahead is kept when the clock is set back", () => {
  const outbox = { record: {}, changed: () => 0 } as unknown as Outbox;
  let aheadMs = 3 * HOUR;
  const clock = new ServerClock(outbox, () => 100 * HOUR + aheadMs);
  clock.heard(100 * HOUR);
  aheadMs = 0;
  clock.heard(100 * HOUR);
  expect([clock.offsetMs, outbox.record.clockStepMs]).toEqual([0, 3 * HOUR]);
});
