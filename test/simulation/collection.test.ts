import { expect, test } from "vitest";
import { IS_FULL } from "../support/depth.ts";
import { type CollectionOutcome, CollectionWorld, type Omissions } from "./access/collection-world.ts";

function* outcomes(seeds: number, omissions?: Omissions): Generator<CollectionOutcome & { readonly seed: number }> {
  for (let seed = 1; seed <= seeds; seed++) yield { seed, ...new CollectionWorld(seed, omissions).run() };
}

function expectRight(seeds: number): void {
  const all = [...outcomes(seeds)];
  expect(all.filter(({ violation }) => violation !== undefined)).toEqual([]);
  expect(all.reduce((sum, { collected }) => sum + collected, 0)).toBeGreaterThan(seeds);
}

test("automatic collection changes no value, on members and on clients of both versions", () => expectRight(2));

test("automatic collection changes no value in many runs", { tags: "deep" }, () => expectRight(50));

const OMISSIONS = [{ marksReleased: true }, { forgetsMembers: true }, { sharesLineage: true }];

test.for(IS_FULL ? OMISSIONS : OMISSIONS.slice(0, 1))("the oracle notices %j", { tags: "deep" }, (omissions) => {
  let oracle: string | undefined;
  for (const { violation } of outcomes(150, omissions)) if ((oracle = violation?.oracle) !== undefined) break;
  expect(oracle).toBe("collection");
});
