import { expect, test } from "vitest";
import { lwwMap, mvRegister, orLog, orMap, pnCounter, struct } from "../index.ts";
import { createReplicas, syncAll } from "../testing/test-replica.ts";
import { VersionVector } from "../vector.ts";
import { type Stepwise, stepwise } from "./stepwise.ts";

const type = struct({ counts: orMap(pnCounter), names: orMap(mvRegister<string>()), log: orLog<number>() });
const steps = stepwise(type, 1000) as Stepwise;

/** A replica with concurrent writes, cancelled rows and a log, of more than one block of a copy; and an earlier vector. */
function written() {
  const replicas = createReplicas(type, 2);
  const [replica] = replicas as [(typeof replicas)[number]];
  for (const each of replicas) {
    each.mutate(({ counts, names, log }) => {
      for (let key = 0; key < 600; key++) {
        counts.at(`c${key}`).decrement(2 ** 40 + key);
        names.at(`n${key}`).set(each.actor);
        log.append(key);
      }
    });
  }
  replica.mutate(({ counts }) => counts.delete("c7"));
  const earlier = replica.vector.clone();
  syncAll(replicas);
  return { replica, earlier };
}

function finish<Result>(run: Generator<void, Result>, between = (_step: number): unknown => undefined) {
  for (let count = 0; ; count++) {
    between(count);
    const next = run.next();
    if (next.done === true) return { result: next.value, count };
  }
}

test.each(["whole", "since"])("the %s state is encoded as it was, whatever is written between the steps", (which) => {
  const { replica, earlier } = written();
  const vector = which === "since" ? earlier : undefined;
  const expected = vector === undefined ? type.encode(replica.state) : type.encodeSince?.(replica.state, vector);
  const { result } = finish(steps.encode(replica.state, vector), (step) =>
    replica.mutate(({ counts, names, log }) => {
      counts.at("c599").increment();
      names.delete(`n${599 - step}`);
      log.append(-1);
    }),
  );
  expect(Buffer.concat(result).equals(expected as Uint8Array)).toBe(true);
  expect(Math.max(...result.map(({ length }) => length))).toBeLessThan(1100);
});

test("a state is decoded in steps, also within nested maps, and joined", () => {
  const { replica } = written();
  const [state, nothing, touched] = [type.create(), new VersionVector(), new Set<string>()];
  const { result, count } = finish(steps.decode(type.encode(replica.state), nothing));
  steps.join(state, result, nothing, replica.vector, touched);
  expect(count).toBeGreaterThan(50);
  expect(type.value(state)).toEqual(replica.value());
  expect([...touched].sort()).toEqual(["counts", "log", "names"]);
});

test("a copy encodes as the original did, and neither sees the other's writes", () => {
  const { replica } = written();
  const before = type.encode(replica.state);
  const copy = steps.copy(replica.state) as typeof replica.state;
  replica.mutate(({ counts, names, log }) => {
    counts.at("c599").increment();
    names.at("n1").set("later");
    log.append(-1);
  });
  expect(Buffer.from(type.encode(copy)).equals(before)).toBe(true);
  const after = type.encode(replica.state);
  steps.join(type.create(), copy, new VersionVector(), replica.vector);
  expect(Buffer.from(type.encode(replica.state)).equals(after)).toBe(true);
});

test("a state that is cut short, or lacks values that the receiver does not have, is refused", () => {
  const { replica, earlier } = written();
  const body = type.encodeSince?.(replica.state, earlier) as Uint8Array;
  expect(() => finish(steps.decode(body, new VersionVector()))).toThrow("a value is missing");
  expect(() => finish(steps.decode(body.subarray(0, -1), earlier))).toThrow("end too early");
});

test("a type with a codec of its own has no steps", () => {
  expect(stepwise({ ...lwwMap(), encode: () => new Uint8Array() }, 1000)).toBeUndefined();
  expect(stepwise({ ...type, decode: (body) => type.decode(body) }, 1000)).toBeUndefined();
});
