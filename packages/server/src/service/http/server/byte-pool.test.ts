import { expect, onTestFinished, test, vi } from "vitest";
import { BytePool, QUEUE_MS_MAX, tooMuchAtOnce } from "./byte-pool.ts";

test("a request waits for as long as the queue moves, and is refused once it stands still", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const pool = new BytePool(() => 10);
  pool.add("a", 10);
  const outcomes: string[] = [];
  for (let index = 0; index < 6; index++)
    pool.take("a", 10, 1000).then(
      () => outcomes.push("admitted"),
      (error) => outcomes.push(error.message),
    );
  for (let index = 0; index < 5; index++) {
    await vi.advanceTimersByTimeAsync(900);
    pool.give("a", 10);
  }
  await vi.advanceTimersByTimeAsync(2000);
  expect(outcomes).toEqual([...Array(5).fill("admitted"), tooMuchAtOnce().message]);
});

test("a request behind a long queue that moves is refused before the connection's own timeout", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const pool = new BytePool(() => 10);
  pool.add("a", 10);
  const outcomes: string[] = [];
  for (let index = 0; index < 100; index++)
    pool.take("a", 10, 10_000).then(
      () => outcomes.push("admitted"),
      (error) => outcomes.push(error.message),
    );
  for (let second = 0; second < QUEUE_MS_MAX / 1000; second++) {
    pool.give("a", 10);
    await vi.advanceTimersByTimeAsync(1000);
  }
  expect(outcomes).toEqual([...Array(30).fill("admitted"), ...Array(70).fill(tooMuchAtOnce().message)]);
});
