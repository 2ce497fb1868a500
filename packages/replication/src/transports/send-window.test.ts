import { expect, test } from "vitest";
import { SendWindow } from "./send-window.ts";

const [MIN, MAX, PIECE] = [8192, 2 ** 21, 2048];

/** A line with an endless buffer, in simulated time. */
function line(roundTripMs: number) {
  let [now, freeAt] = [0, 0];
  const window = new SendWindow(MIN, MAX, () => now);
  const transfer = (bytesPerMs: number, durationMs: number) => {
    const credits: number[] = [];
    const startMs = now;
    let [left, delayMs] = [Math.ceil((bytesPerMs * durationMs) / PIECE), 0];
    while (left + credits.length > 0) {
      for (; left > 0 && !window.isFull; left--) {
        window.sent(PIECE);
        freeAt = Math.max(freeAt, now) + PIECE / bytesPerMs;
        delayMs = Math.max(delayMs, freeAt - now);
        credits.push(freeAt + roundTripMs);
      }
      now = credits.shift() ?? now;
      window.credit(PIECE);
    }
    return { delayMs, slowdown: (now - startMs) / durationMs };
  };
  return { window, transfer, rest: (ms: number) => (now += ms) };
}

test.for([
  [10, 0],
  [10, 600],
  [125, 80],
  [1250, 600],
  [12_500, 20],
] as const)("a line of %i kB/s and %i ms is kept busy, and its queue short", ([rate, roundTripMs]) => {
  const { delayMs, slowdown } = line(roundTripMs).transfer(rate, 60_000);
  expect(slowdown).toBeLessThan(1.1);
  expect(delayMs).toBeLessThan(2000);
});

test("a window that has grown on a fast line starts small after a rest", () => {
  const { window, transfer, rest } = line(20);
  transfer(100_000, 200);
  expect(window.bytes).toBe(MAX);
  rest(5000);
  expect(transfer(10, 30_000).delayMs).toBeLessThan(2000);
});

test("a window shrinks when its line slows down", () => {
  const { window, transfer } = line(20);
  transfer(1000, 2000);
  transfer(10, 120_000);
  expect(window.bytes).toBeLessThan(2 * MIN);
});
