import { expect, onTestFinished, test, vi } from "vitest";
import type { Budget } from "../../../clients/access/permissions/rules.ts";
import { Account } from "./account.ts";
import { TimeShares } from "./time-shares.ts";

/** A clock that only the test moves. The process has a core for `running` of the time. */
function start(running = 1) {
  let [now, busy] = [1, 0];
  const spies = [
    vi.spyOn(performance.nodeTiming, "idleTime", "get").mockImplementation(() => now - busy),
    vi.spyOn(performance, "now").mockImplementation(() => now),
    vi
      .spyOn(process, "cpuUsage")
      .mockImplementation((former) => ({ user: now * running * 1000 - (former?.user ?? 0), system: 0 })),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const onFree = vi.fn<() => void>();
  const shares = new TimeShares(onFree);
  const userOf = (id: string, budget?: Budget) => {
    const who = [{ id, budget }, new Account(id)] as const;
    return {
      work(ms: number): void {
        shares.request(...who);
        shares.beginTask(...who);
        now += ms;
        busy += ms;
        shares.end();
      },
      mustWait: () => shares.mustWait(...who),
      turn: () => shares.turn(...who),
    };
  };
  /** The part of 100 seconds that a user gets who always has work. */
  const partOf = (user: ReturnType<typeof userOf>, other?: ReturnType<typeof userOf>): number => {
    let steps = 0;
    for (let step = 0; step < 1000; step++) {
      other?.work(0);
      if (user.mustWait()) now += 100;
      else user.work((steps++, 100));
    }
    return steps / 1000;
  };
  return { onFree, userOf, partOf, pass: (ms: number) => void (now += ms) };
}

test("an account gets all the time alone, and its share beside another", () => {
  const { userOf, partOf, pass } = start();
  const [bob, ann] = [userOf("bob"), userOf("ann")];
  expect(partOf(bob)).toBe(1);
  expect(partOf(bob, ann)).toBeCloseTo(1 / 8, 2);
  expect(ann.mustWait()).toBe(false);
  expect(partOf(userOf("backend", { timeShareMax: 1 }), ann)).toBe(1);
  pass(10_000);
  expect(partOf(bob)).toBe(1);
});

test.each([
  [5000, 0.99, 1],
  [1000, 0.95, 1],
  [200, 0.85, 1],
  [10, 0.12, 0.14],
])("beside a request every %i ms, a busy account gets from %f to %f of the time", (everyMs, least, most) => {
  const { userOf, pass } = start();
  const [bob, ann] = [userOf("bob"), userOf("ann")];
  bob.work(600);
  let worked = 0;
  for (let ms = 0; ms < 10_000; ms += 5) {
    if (ms % everyMs === 0) ann.work(0);
    if (bob.mustWait()) pass(5);
    else bob.work(((worked += 5), 5));
  }
  expect(worked / 10_000).toBeGreaterThanOrEqual(least);
  expect(worked / 10_000).toBeLessThanOrEqual(most);
});

test("a request keeps its precedence while the server is busy, and loses it once the server is idle", async () => {
  const { userOf, pass, onFree } = start();
  const [bob, ann] = [userOf("bob"), userOf("ann")];
  bob.work(600);
  ann.work(0);
  bob.work(900);
  expect(bob.mustWait()).toBe(true);
  pass(60);
  expect(bob.mustWait()).toBe(false);
  await new Promise<void>((resolve) => void onFree.mockImplementation(resolve));
});

test("with a tenth of a core, the burst takes ten times as long and the share is the same", () => {
  const { userOf, partOf } = start(1 / 10);
  const [bob, ann] = [userOf("bob"), userOf("ann")];
  ann.work(0);
  bob.work(4000);
  expect(bob.mustWait()).toBe(false);
  partOf(bob, ann);
  expect(partOf(bob, ann)).toBeCloseTo(1 / 8, 2);
});

test("waiting requests go on in order, each once the one before is paid for", async () => {
  const { userOf, pass } = start();
  const [bob, ann] = [userOf("bob"), userOf("ann")];
  ann.work(0);
  bob.work(700);
  const served: number[] = [];
  const turns = [1, 2].map((number) => bob.turn()?.then(() => (served.push(number), bob.work(500))));
  expect(ann.turn()).toBeUndefined();
  pass(2000);
  ann.work(0);
  await turns[0];
  await new Promise(setImmediate);
  expect(served).toEqual([1]);
  pass(4000);
  await turns[1];
  expect(served).toEqual([1, 2]);
});

test("brief work shares a reading of the CPU time", () => {
  const { userOf } = start();
  const [bob, ann] = [userOf("bob"), userOf("ann")];
  for (let step = 0; step < 160; step++) ann.work(1 / 8);
  expect(process.cpuUsage).toHaveBeenCalledTimes(1);
  bob.work(499);
  expect(bob.mustWait()).toBe(false);
});
