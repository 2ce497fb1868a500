import { expect, test } from "vitest";
import { Writer } from "../codec.ts";
import { expectGolden, readGolden, toHex } from "../golden.test-support.ts";
import { type AnyCrdtType, builtinTypes, list, lwwMap, mvRegister, orLog, pnCounter, struct } from "../index.ts";
import { encodeState } from "../kernel/state-codec.ts";
import { actorPrefix } from "../kernel/unique-id.ts";
import { type Stepwise, stepwise } from "../stepwise/stepwise.ts";
import { Random, createReplicas, syncAll } from "../testing/index.ts";
import { Packer } from "./packer.ts";
import { Unpacker } from "./unpacker.ts";

const cards = list(struct({ title: mvRegister(), votes: pnCounter, log: orLog(), tags: list(), notes: lwwMap() }));

function finish<Result>(run: Generator<void, Result>): { result: Result; pauses: number } {
  for (let pauses = 0; ; pauses++) {
    const next = run.next();
    if (next.done === true) return { result: next.value, pauses };
  }
}

function first<Item>(items: readonly Item[]): Item {
  return items[0] as Item;
}

/** A replica that has every shape of store, from three writers; and its vector before the last exchange. */
function board(writes: number) {
  const random = new Random(1);
  const replicas = createReplicas(cards, 3);
  for (let step = 0; step < writes; step++) {
    if (step % 10 === 3) syncAll(replicas);
    random.pick(replicas).mutate((items) => {
      items.insert(random.below(items.length + 1), {
        votes: -step,
        log: [step],
        tags: ["é", 0.5, Uint8Array.of(step), -7n],
      });
      items.at(0).title.set(step);
      items.move(random.below(items.length), random.below(items.length));
      if (step % 4 === 3) items.delete(random.below(items.length));
    });
  }
  const earlier = first(replicas).vector.clone();
  syncAll(replicas);
  return { replica: first(replicas), earlier };
}

function expectLossless(plain: Uint8Array): void {
  const packed = finish(new Packer(plain).run(Infinity)).result;
  expect(toHex(finish(new Unpacker(packed).run(Infinity)).result)).toBe(toHex(plain));
}

test("a state comes back from columns byte for byte, also without the values that its receiver has", () => {
  const { replica, earlier } = board(60);
  expectLossless(encodeState(replica.state));
  expectLossless(encodeState(replica.state, earlier));
});

test("keys and values that only look like positions come back, too", () => {
  const replica = first(createReplicas(lwwMap(), 1));
  const own = actorPrefix(replica.actor);
  const ids = ["", "0", "-0", "0.", "0.-", "0.1", "0.1.2", "z".repeat(12), `0.${"z".repeat(12)}`].map((id) => own + id);
  const texts = ["", "a", "é--", "x".repeat(70), ...ids, ...ids.map((id) => `${id}zz`)];
  for (const before of ["", "<", ">", "@"]) {
    for (const prefix of ["", "@", "^"])
      for (const text of texts) replica.mutate((map) => map.set(prefix + text, before + text));
    expectLossless(encodeState(replica.state));
  }
});

test(
  "appended elements take little more than their values, and are read without the declaration",
  { tags: "deep" },
  () => {
    const replica = first(createReplicas(list(), 1));
    replica.mutate((items) => items.push(...Array.from({ length: 5000 }, (_, index) => String(1e7 + index))));
    const body = replica.type.encode(replica.state);
    expect(body.length).toBeLessThan(5000 * 8 + 300);
    const dynamic = builtinTypes.find(({ name }) => name === "list") as AnyCrdtType;
    expect(dynamic.value(dynamic.decode(body))).toEqual(replica.value());
  },
);

test("a list within a map stays in version 1, which released nodes decode", () => {
  const replica = first(createReplicas(struct({ items: list() }), 1));
  replica.mutate(({ items }) => items.push(...Array.from({ length: 100 }, () => 1)));
  expect(replica.type.encode(replica.state)[0]).toBe(1);
});

test("a state of nothing but runs is padded, and refused without its padding", () => {
  const replica = first(createReplicas(list(), 1));
  replica.mutate((items) => items.push(...Array.from({ length: 2000 }, () => null)));
  const body = replica.type.encode(replica.state);
  expect(replica.type.value(replica.type.decode(body))).toHaveLength(2000);
  const unpadded = new Writer();
  unpadded.raw(body.subarray(0, body.findLastIndex((byte) => byte !== 0) - 1));
  unpadded.uint(0);
  expect(() => replica.type.decode(unpadded.take())).toThrow("too much for its length");
});

test("steps give the same bytes, of the state as it was at their start", () => {
  const { replica } = board(60);
  const [body, value] = [cards.encode(replica.state), replica.value()];
  const steps = stepwise(cards, 1000) as Stepwise;
  const encoding = steps.encode(replica.state);
  replica.mutate((items) => items.clear());
  expect(finish(encoding).result.map(toHex).join("")).toBe(toHex(body));
  const { result, pauses } = finish(steps.decode(body));
  expect(cards.value(result as never)).toEqual(value);
  expect(pauses).toBeGreaterThan(15);
  expect(stepwise({ ...cards, encode: () => body }, 1000)).toBeUndefined();
});

test("columns keep their bytes", () => {
  // The positions that a writer chooses are no part of the format, so the state comes from the recorded bytes.
  const state = cards.decode(Buffer.from(readGolden("list-columns")["state"] as string, "hex"));
  expect(cards.value(state)).toEqual(board(20).replica.value());
  const body = cards.encode(state);
  expect(body[0]).toBe(2);
  expectGolden("list-columns", { state: toHex(body) });
});
