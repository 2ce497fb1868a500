import { expect, it } from "vitest";
import { seeds } from "../../../scripts/seeds.mjs";
import { deleteKey } from "./delete-key.ts";
import { lwwMap } from "./index.ts";
import { Random, createReplicas } from "./testing/index.ts";

const READS: readonly ((map: Map<string, number>) => unknown[])[] = [
  (map) => [...map],
  (map) => [...map.keys()],
  (map) => [...map.values()],
  (map) => [...map.entries()],
  (map) => {
    const entries: unknown[] = [];
    map.forEach((value, key) => entries.push([key, value]));
    return entries;
  },
];

it.each(seeds(3))("a large map with deletions behaves as a plain one, except for its order: seed %i", (seed) => {
  const random = new Random(seed);
  const plain = new Map(Array.from({ length: 600 }, (_, index) => [`k${index}`, index]));
  const map = new Map(plain);
  for (let step = 0; step < 6000; step++) {
    const key = `k${random.below(random.pick([3, 700]))}`;
    if (random.chance(0.5)) for (const each of [map, plain]) each.set(key, step);
    else if (plain.delete(key) || random.chance(0.5)) deleteKey(map, key);
    const read = random.chance(0.002) ? random.pick(READS) : () => [];
    const [got, wanted] = [map, plain].map((each) =>
      [each.size, each.has(key), each.get(key), read(each).map(String).sort()].join(),
    );
    expect(got).toBe(wanted);
  }
});

it("an iteration over a large group skips the keys that are deleted meanwhile", () => {
  const [replica] = createReplicas(lwwMap(), 1);
  const seen: string[] = [];
  replica?.mutate((map) => {
    for (let index = 0; index < 2000; index++) map.set(`${index}`, index);
    for (const key of map.keys()) seen.push(map.delete(`${Number(key) + 1}`) ? key : "missing");
  });
  expect(seen).toEqual(Array.from({ length: 1000 }, (_, index) => `${2 * index}`));
});
