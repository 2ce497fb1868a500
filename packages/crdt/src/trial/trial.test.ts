import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Actor, createActor } from "../actor.ts";
import { Writer } from "../codec.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import type { KernelState } from "../kernel/state.ts";
import type { MutatorOf, Stamp, Transaction } from "../type.ts";
import { list } from "../types/list.ts";
import { lwwMap } from "../types/lww-map.ts";
import { mvRegister } from "../types/mv-register.ts";
import { orLog } from "../types/or-log.ts";
import { orMap } from "../types/or-map.ts";
import { orSet } from "../types/or-set.ts";
import { pnCounter } from "../types/pn-counter.ts";
import { rowMap } from "../types/row-map.ts";
import { struct } from "../types/struct.ts";
import { Trial } from "./trial.ts";

type Event = Stamp & { readonly delta: Uint8Array };

const actorOf = (index: number): Actor => createActor(new Uint8Array(8).fill(index), new Uint8Array(8));
const knowsAll = (): number => 1000;

function write(type: AnyNestableType, state: KernelState, at: Stamp, fn: (mutator: never) => unknown): Event {
  const delta = new Writer();
  const idle = { serial: 1, scratch: undefined, touched: undefined, begin: () => {}, onRollback: () => {} };
  fn(type.mutator(state, { ...at, ...idle, delta } satisfies Transaction) as never);
  return { ...at, delta: delta.take() };
}

const nested = orMap(struct({ count: pnCounter, log: orLog(), set: orSet(), list: list(), map: lwwMap() }));
const STEPS: readonly ((map: MutatorOf<typeof nested>, key: string, n: number) => unknown)[] = [
  (map, key, n) => map.at(key).count.increment(n + 1),
  (map, key, n) => map.at(key).log.append(n),
  (map, key, n) => map.at(key).set.add(n),
  (map, key, n) => map.at(key).set.delete(n),
  (map, key, n) => map.at(key).list.push(n),
  (map, key, n) => map.at(key).map.set("k", n),
  (map, key) => map.at(key).map.clear(),
  (map, key) => map.delete(key),
  (map) => map.clear(),
];

test("a trial shows every change that concurrent events make, and leaves the state as it is", async () => {
  const step = fc.tuple(fc.nat(STEPS.length - 1), fc.constantFrom("a", "b"), fc.nat(2));
  const steps = fc.array(step, { maxLength: 6 });
  await fc.assert(
    fc.property(steps, steps, steps, fc.boolean(), (shared, ours, theirs, isKeyed) => {
      const run = (state: KernelState, actor: number, chosen: typeof shared): Event[] =>
        chosen
          .map(([kind, key, n], index) =>
            write(nested, state, { actor: actorOf(actor), seq: index + 1, time: 10 * index + actor }, (map) =>
              STEPS[kind]?.(map, key, n),
            ),
          )
          .filter(({ delta }) => delta.length > 0);
      const server = nested.create();
      run(server, 1, shared);
      const client = nested.decode(nested.encode(server));
      run(server, 2, ours);
      const [bytes, applied] = [nested.encode(server), nested.decode(nested.encode(server))];
      const trial = new Trial({ type: nested, isKeyed }, server, knowsAll);
      for (const event of run(client, 3, theirs)) {
        const read = (key: string): unknown => (isKeyed ? nested.value(applied)[key] : nested.value(applied));
        const keys = isKeyed ? ["a", "b"] : [""];
        const before = keys.map(read);
        const { changes, misfit } = trial.apply(event.delta, event, false);
        nested.apply(applied, event.delta, event);
        expect(misfit).toBeUndefined();
        const made = keys.map((key, index) => ({ key, before: before[index], after: read(key) }));
        const differing = made.filter((change) => JSON.stringify(change.before) !== JSON.stringify(change.after));
        expect(changes).toEqual(expect.arrayContaining(differing));
      }
      expect(nested.encode(server)).toEqual(bytes);
    }),
    { numRuns: 60 },
  );
});

test("a row that replaces a field without marking it as written shows that field", () => {
  const rows = rowMap();
  const state = rows.create();
  write(rows, state, { actor: actorOf(1), seq: 1, time: 5 }, (map: MutatorOf<typeof rows>) =>
    map.set("a", { price: 1 }),
  );
  const registers = orMap(mvRegister());
  const event = write(
    registers,
    rows.create(),
    { actor: actorOf(2), seq: 1, time: 9 },
    (map: MutatorOf<typeof registers>) => map.at("a").set([{ price: 0 }, 6]),
  );
  const { changes } = new Trial({ type: rows, isKeyed: true }, state, knowsAll).apply(event.delta, event, false);
  expect(changes.map(({ after }) => after)).toEqual([{ price: 1 }, { price: 0 }]);
});

test("an event that removes a write which has not arrived does not fit", () => {
  const map = lwwMap();
  const elsewhere = map.create();
  write(map, elsewhere, { actor: actorOf(1), seq: 1, time: 1 }, (each: MutatorOf<typeof map>) => each.set("k", 1));
  const event = write(map, elsewhere, { actor: actorOf(2), seq: 1, time: 2 }, (each: MutatorOf<typeof map>) =>
    each.delete("k"),
  );
  const trial = new Trial({ type: map, isKeyed: true }, map.create(), () => 0);
  expect(trial.apply(event.delta, event, false).misfit).toContain("does not have");
});
