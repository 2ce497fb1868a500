import { expect, test } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";
import { type CollectionOutcome, CollectionWorld, type Omissions } from "./access/collection-world.ts";

function* outcomes(
  from: number,
  seeds: number,
  omissions?: Omissions,
): Generator<CollectionOutcome & { readonly seed: number }> {
  for (let seed = from; seed < from + seeds; seed++) yield { seed, ...new CollectionWorld(seed, omissions).run() };
}

function expectRight(from: number, seeds: number): void {
  const all = [...outcomes(from, seeds)];
  expect(all.filter(({ violation }) => violation !== undefined)).toEqual([]);
  expect(all.reduce((sum, { collected }) => sum + collected, 0)).toBeGreaterThan(seeds);
}

test("automatic collection changes no value, on members and on clients of both versions", { tags: "deep" }, () =>
  expectRight(1, 2),
);

test("automatic collection changes no value in many runs", { tags: "deep" }, () => expectRight(firstSeed(), 50));

const OMISSIONS = [{ forgetsMembers: true }, { sharesLineage: true }];

test.for(OMISSIONS)("the oracle notices %j", { tags: "deep" }, (omissions) => {
  let oracle: string | undefined;
  for (const { violation } of outcomes(1, 150, omissions)) if ((oracle = violation?.oracle) === "collection") break;
  expect(oracle).toBe("collection");
});
