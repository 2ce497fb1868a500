import { Random } from "@coppice/crdt/testing";
import { expect, test } from "vitest";
import { OrderedKeys } from "./ordered-keys.ts";

const ALL = { low: "", high: undefined };

function entries(keys: OrderedKeys): string[] {
  return Array.from(keys.scan(ALL, false), ([text, key]) => `${text}=${key}`);
}

/** Adds in runs to one that gathers and to one that does not. */
function fill(random: Random, runs: number): { readonly gathered: OrderedKeys; readonly plain: OrderedKeys } {
  const [gathered, plain] = [new OrderedKeys(), new OrderedKeys()];
  gathered.gather();
  for (let run = 0; run < runs; run++) {
    for (let left = random.below(200); left > 0; left--) {
      const text = String(random.below(100_000));
      for (const keys of [gathered, plain]) keys.add(text, `k${text}`);
    }
    gathered.endRun();
  }
  return { gathered, plain };
}

test("what was gathered is in the order that it has one by one", async () => {
  for (let seed = 1; seed <= 8; seed++) {
    const { gathered, plain } = fill(new Random(seed), seed);
    // Half of them are read before they are settled.
    if (seed % 2 === 0) await gathered.settle();
    expect(entries(gathered)).toEqual(entries(plain));
    for (const keys of [gathered, plain]) {
      keys.delete("5");
      keys.add("50000.5", "between");
    }
    expect(entries(gathered)).toEqual(entries(plain));
    await gathered.settle();
    expect(entries(gathered)).toEqual(entries(plain));
  }
});

test("what comes or is read while the rest is put in its place is there, too", async () => {
  const { gathered, plain } = fill(new Random(9), 5);
  const settling = gathered.settle();
  for (const keys of [gathered, plain]) keys.add("meanwhile", "k");
  await settling;
  expect(entries(gathered)).toEqual(entries(plain));

  const { gathered: read, plain: other } = fill(new Random(10), 5);
  const end = read.settle();
  expect(entries(read)).toEqual(entries(other));
  for (const keys of [read, other]) keys.add("then", "k");
  await end;
  expect(entries(read)).toEqual(entries(other));
});

test("scans and searches agree with a sorted array, and a scan does not see later changes", { tags: "deep" }, () => {
  const random = new Random(11);
  const [keys, model] = [new OrderedKeys(), new Map<string, string>()];
  const anyText = (): string => String(random.below(3000)).padStart(4, "0");
  const add = (text: string, key: string): void => (keys.add(text, key), void model.set(text, key));
  const remove = (text: string): void => (keys.delete(text), void model.delete(text));
  for (let round = 0; round < 150; round++) {
    const bounds = { low: round % 3 === 0 ? "" : anyText(), high: round % 4 === 0 ? undefined : anyText() };
    const isWithin = (text: string): boolean => text >= bounds.low && text < (bounds.high ?? "~");
    const sorted = [...model].filter(([text]) => isWithin(text)).sort(([a], [b]) => (a < b ? -1 : 1));
    expect(keys.first(bounds)).toBe(sorted[0]?.[1]);
    const reverse = random.below(2) === 0;
    const scan = keys.scan(bounds, reverse);
    const head = scan.next().value?.join();
    // Long ranges fill, divide and empty whole blocks.
    const [from, length] = [random.below(3000), random.below(700)];
    const range = Array.from({ length }, (_, at) => String(from + at).padStart(4, "0"));
    if (round % 5 === 0) for (const text of range) add(text, `${text}.${round}`);
    else if (round % 5 === 1) for (const text of range) remove(text);
    else for (let left = 60; left > 0; left--) (left % 3 === 0 ? remove : add)(anyText(), `${left}.${round}`);
    if (round === 100) for (const text of model.keys()) remove(text);
    const seen = head === undefined ? [] : [head, ...Array.from(scan, (entry) => entry.join())];
    expect(seen).toEqual((reverse ? sorted.toReversed() : sorted).map((entry) => entry.join()));
  }
});
