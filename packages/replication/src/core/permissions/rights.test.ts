import { encodeGroupId } from "@coppice/storage";
import { expect, test } from "vitest";
import { Rights, type RightsEnvironment } from "./rights.ts";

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
  expect(keys.map((key) => rights.levelOf(key))).toEqual(["read", "none", "none", "none"]);
});

test.for([false, true])("rechecks do not keep a group behind one that fails (retriesSingly: %s)", (retriesSingly) => {
  for (const size of [3, 5, 40]) {
    for (const [bad, revoked] of [
      [0, 1],
      [0, size - 1],
      [size - 1, size - 2],
    ] as const) {
      const keys = Array.from({ length: size }, (_, index) => encodeGroupId(`g${index}`));
      const calls: Parameters<RightsEnvironment["decide"]>[] = [];
      const environment: RightsEnvironment = {
        selected: new Set(keys),
        retriesSingly,
        identify: (_credential, done) => done({ id: "ann" }),
        decide: (...call) => void calls.push(call),
        answered: () => {},
      };
      const rights = new Rights(environment, "", { id: "ann" });
      rights.ask();
      calls.pop()?.[2](keys.map(() => "read"));
      const key = encodeGroupId(`g${revoked}`);
      // Each failure may cost a timeout, so their number bounds the delay.
      let failures = 0;
      for (let round = 0; round < 200 && rights.levelOf(key) !== "none"; round++) {
        rights.recheck("");
        rights.retry();
        rights.ask();
        const [, groups, done] = calls.pop() as (typeof calls)[number];
        const fails = groups.map(String).includes(`g${bad}`);
        failures += Number(fails);
        done(fails ? undefined : groups.map((group) => (String(group) === `g${revoked}` ? "none" : "read")));
      }
      expect(rights.levelOf(key)).toBe("none");
      expect(failures).toBeLessThanOrEqual(retriesSingly ? 3 : 2 * Math.ceil(Math.log2(size)) + 1);
    }
  }
});

/** 500 groups are readable, and then `decide` fails so often. `answer` takes a turn, in which the group `bad` fails. */
function afterOutage(retriesSingly: boolean, failures: number) {
  const keys = Array.from({ length: 500 }, (_, index) => encodeGroupId(`g${index}`));
  const calls: Parameters<RightsEnvironment["decide"]>[] = [];
  const identify: RightsEnvironment["identify"] = (_credential, done) => done({ id: "ann" });
  const decide: RightsEnvironment["decide"] = (...call) => void calls.push(call);
  const environment = { selected: new Set(keys), retriesSingly, identify, decide, answered: () => {} };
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

test.for([false, true])("a revocation after an outage takes a few calls (retriesSingly: %s)", (retriesSingly) => {
  for (const failures of [1, 3, 12, 200, 2000]) {
    const { keys, rights, answer } = afterOutage(retriesSingly, failures);
    rights.recheck("");
    for (let round = 0; round < 6; round++) answer("none");
    expect(keys.filter((key) => rights.levelOf(key) !== "none")).toEqual([]);
  }
});

test.for([false, true])("a named group does not wait for one that keeps failing (retriesSingly: %s)", (isSingly) => {
  for (const failures of [1, 60, 2000]) {
    const { keys, rights, answer } = afterOutage(isSingly, failures);
    for (let round = 0; round < 5; round++) answer("read", "g100");
    const revoked = keys.at(-1) as string;
    rights.recheck(revoked);
    for (let round = 0; round < 2; round++) answer("none", "g100");
    expect(rights.levelOf(revoked)).toBe("none");
  }
});

test.for([false, true])("a folder does not wait for a group that keeps failing (retriesSingly: %s)", (isSingly) => {
  for (const failures of [1, 60, 2000]) {
    const { keys, rights, answer } = afterOutage(isSingly, failures);
    const prefix = encodeGroupId("g4").slice(0, -1);
    rights.recheck(prefix);
    for (let round = 0; round < 4; round++) answer("none", "g100");
    const folder = keys.filter((key) => key.startsWith(prefix));
    expect(folder.map((key) => rights.levelOf(key))).toEqual(Array(111).fill("none"));
  }
});
