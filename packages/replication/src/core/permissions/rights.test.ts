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
