import { Random } from "@coppice/crdt/testing";
import { encodeGroupId } from "@coppice/storage";
import { expect, test } from "vitest";
import { Rights, type RightsEnvironment } from "./rights.ts";
import { TIMEOUT_MS, drawSchedule, play } from "./schedules.test-support.ts";

const FIRST_SEED = Number(process.env["SEED"] ?? 1);

test.for(["new groups", "rechecks"])("%s that keep failing do not block the retry of a revocation", (flood) => {
  const keys = ["bad", "a", "b", "c"].map((id) => encodeGroupId(id));
  const [user, selected] = [{ id: "ann" }, new Set(keys)];
  const calls: Parameters<RightsEnvironment["decide"]>[] = [];
  const environment: RightsEnvironment = {
    selected,
    identify: (_credential, done) => done(user),
    decide: (...call) => void calls.push(call),
    answered: () => {},
  };
  const rights = new Rights(environment, "", user);
  rights.ask();
  calls.pop()?.[2](keys.map(() => "read"));
  rights.recheck("");
  for (let round = 0; round < 20; round++) {
    rights.ask();
    const key = encodeGroupId(`bad${round}`);
    if (flood === "rechecks") rights.recheck("");
    else {
      selected.add(key);
      rights.select(key);
    }
    rights.retry();
    for (const [, groups, done] of calls.splice(0))
      done(groups.join().includes("bad") ? undefined : groups.map(() => "none"));
  }
  expect(keys.map((key) => rights.levelOf(key))).toEqual([undefined, "none", "none", "none"]);
});

/** 500 groups are readable, and then `decide` fails so often. `answer` takes a turn, in which the group `bad` fails. */
function afterOutage(failures: number) {
  const keys = Array.from({ length: 500 }, (_, index) => encodeGroupId(`g${index}`));
  const calls: Parameters<RightsEnvironment["decide"]>[] = [];
  const identify: RightsEnvironment["identify"] = (_credential, done) => done({ id: "ann" });
  const decide: RightsEnvironment["decide"] = (...call) => void calls.push(call);
  const environment = { selected: new Set(keys), identify, decide, answered: () => {} };
  const rights = new Rights(environment, "", { id: "ann" });
  const answer = (level: "read" | "none" | undefined, bad?: string): void => {
    rights.retry();
    rights.ask();
    for (const [, groups, done] of calls.splice(0))
      done(groups.some((group) => String(group) === bad) ? undefined : level && groups.map(() => level));
  };
  answer("read");
  rights.recheck("");
  for (let round = 0; round < failures; round++) answer(undefined);
  return { keys, rights, answer };
}

test("a revocation after an outage takes a few calls", () => {
  for (const failures of [1, 3, 12, 200, 2000]) {
    const { keys, rights, answer } = afterOutage(failures);
    rights.recheck("");
    for (let round = 0; round < 6; round++) answer("none");
    expect(keys.filter((key) => rights.levelOf(key) !== "none")).toEqual([]);
  }
});

test("a named group does not wait for one that keeps failing", () => {
  for (const failures of [1, 60, 2000]) {
    const { keys, rights, answer } = afterOutage(failures);
    for (let round = 0; round < 5; round++) answer("read", "g100");
    const revoked = keys.at(-1) as string;
    rights.recheck(revoked);
    for (let round = 0; round < 2; round++) answer("none", "g100");
    expect(rights.levelOf(revoked)).toBe("none");
  }
});

test("a folder does not wait for a group that keeps failing", () => {
  for (const failures of [1, 60, 2000]) {
    const { keys, rights, answer } = afterOutage(failures);
    const prefix = encodeGroupId("g4").slice(0, -1);
    rights.recheck(prefix);
    for (let round = 0; round < 4; round++) answer("none", "g100");
    const folder = keys.filter((key) => key.startsWith(prefix));
    expect(folder.map((key) => rights.levelOf(key))).toEqual(Array(111).fill("none"));
  }
});

test("a group that hangs is asked about by itself, and delays no later recheck", () => {
  const random = new Random(FIRST_SEED);
  for (let round = 0; round < 10; round++) {
    const drawn = drawSchedule(random);
    const failing = new Map([[(drawn.revoked + 1) % drawn.groups, "hangs" as const]]);
    const schedule = { ...drawn, failing, isFlaky: false, outageMs: 0, revokesAt: 30_000 };
    expect(play(schedule, random).delayMs).toBeLessThanOrEqual(3 * schedule.callMs);
  }
});

function checkBounds(seeds: number): void {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + seeds; seed++) {
    const random = new Random(seed);
    const schedule = drawSchedule(random);
    const { delayMs, relapses, outage, openMax } = play(schedule, random);
    const { failing, groups, retryMs, callMs } = schedule;
    const boundMs = (failing.size + 1) * (TIMEOUT_MS + retryMs) + 2 * (Math.log2(groups) + 1) * callMs;
    expect(delayMs, `seed ${seed}`).toBeLessThanOrEqual(boundMs);
    expect(relapses, `seed ${seed}`).toBe(0);
    // The failed recheck of a single group isolates it, and isolated groups are a second kind.
    const kinds = schedule.revokesAt < schedule.outageMs && schedule.scope !== "all" ? 2 : 1;
    expect(outage.calls, `seed ${seed}`).toBeLessThanOrEqual(kinds * outage.causes);
    expect(outage.openMax, `seed ${seed}`).toBeLessThanOrEqual(kinds * 2);
    expect(openMax, `seed ${seed}`).toBeLessThanOrEqual(72);
  }
}

test("the delay of a revocation and the calls during an outage are bounded", () => checkBounds(50));
test("they are bounded in many schedules", { tags: "deep" }, () => checkBounds(1000));

/** Two readable groups. The test answers each call. */
function byHand() {
  const keys = ["a", "b"].map((id) => encodeGroupId(id));
  const identifies: Parameters<RightsEnvironment["identify"]>[1][] = [];
  const calls: Parameters<RightsEnvironment["decide"]>[2][] = [];
  const environment: RightsEnvironment = {
    selected: new Set(keys),
    identify: (_credential, done) => void identifies.push(done),
    decide: (_user, _groups, done) => void calls.push(done),
    answered: () => rights.ask(),
  };
  const rights = new Rights(environment, "token", { id: "ann" });
  const recheck = (): void => (rights.recheck(""), rights.ask());
  rights.ask();
  calls.pop()?.(["read", "read"]);
  return { key: keys[0] as string, rights, identifies, calls, recheck };
}

test("a requested recheck that fails suspends a level until a decision arrives", () => {
  const { key, rights, identifies, calls, recheck } = byHand();
  recheck();
  identifies.pop()?.({ id: "ann" });
  expect(rights.levelOf(key)).toBe("read");
  calls.pop()?.(undefined);
  expect(rights.levelOf(key)).toBeUndefined();
  rights.retry();
  rights.ask();
  calls.pop()?.(["read"]);
  expect(rights.levelOf(key)).toBe("read");
  recheck();
  identifies.pop()?.("unavailable");
  expect(rights.isUnverified).toBe(true);
});

test.for(["identify", "decide"])("a right outlasts one periodic recheck in which %s fails, and not two", (failing) => {
  const { key, rights, identifies, calls } = byHand();
  const holds = [1, 2].map(() => {
    rights.recheckAll();
    rights.ask();
    identifies.pop()?.(failing === "identify" ? "unavailable" : { id: "ann" });
    calls.pop()?.(failing === "decide" ? undefined : ["read", "read"]);
    return !rights.isUnverified && rights.levelOf(key) === "read";
  });
  expect(holds).toEqual([true, false]);
});

/** A retry, and a recheck that began later, are under way. */
function overlapping() {
  const { key, rights, identifies, calls, recheck } = byHand();
  recheck();
  identifies.pop()?.({ id: "ann" });
  calls.pop()?.(undefined);
  rights.retry();
  rights.ask();
  const retry = calls.pop();
  rights.renew("token", { id: "ann" });
  rights.ask();
  expect(calls).toHaveLength(1);
  return { key, rights, recheck, retry, batch: calls.pop() };
}

test("a call that began later does not take back a change that a pending recheck concerns", () => {
  const { key, rights, recheck, retry, batch } = overlapping();
  recheck();
  retry?.(["none"]);
  batch?.(["read", "read"]);
  expect(rights.levelOf(key)).toBe("none");
});

test("an earlier call that confirms a level does not cancel a revocation", () => {
  const { key, rights, recheck, retry, batch } = overlapping();
  recheck();
  retry?.(["read"]);
  batch?.(["none", "none"]);
  expect(rights.levelOf(key)).toBe("none");
});

test("a slow identify does not override a renewal with the same credential", () => {
  const { key, rights, identifies, recheck } = byHand();
  recheck();
  rights.renew("token", { id: "ann", rules: { read: ["a"] } });
  identifies.pop()?.({ id: "ann", rules: { write: ["a"] } });
  expect(rights.levelOf(key)).toBe("read");
  identifies.pop()?.("refused");
  expect(rights.isRevoked).toBe(true);
});
