import { expect, it } from "vitest";
import { parseActor } from "../actor.ts";
import { Writer } from "../codec.ts";
import { lwwMap } from "../types/lww-map.ts";
import { applyEvents } from "./apply-events.ts";
import type { KernelState } from "./state.ts";

const type = lwwMap();
const stamp = { actor: parseActor("a".repeat(32)), seq: 1, time: 5 };

function outcome(apply: (state: KernelState, touched: Set<string>) => void) {
  const [state, touched] = [type.create(), new Set<string>()];
  try {
    apply(state, touched);
    return { body: type.encode(state), touched };
  } catch {
    return { left: type.value(state), touched };
  }
}

it("an event of many writes is applied as `apply` does it, all or nothing, wherever it is cut off", () => {
  const delta = new Writer();
  const rest = { serial: 1, delta, scratch: undefined, touched: undefined, begin() {}, onRollback() {} };
  const map = type.mutator(type.create(), { ...stamp, ...rest });
  for (const [index, key] of ["a", "b", "a", "ü"].entries()) map.set(key, { index });
  map.delete("b");
  map.set("c", 0.5);
  const bytes = delta.take();
  for (let end = 1; end <= bytes.length; end++) {
    let left = 1;
    const walk = { ...stamp, bytes, start: 0, end, next: () => left-- > 0 };
    expect(outcome((state, touched) => applyEvents(state, walk, touched))).toEqual(
      outcome((state, touched) => type.apply(state, bytes.subarray(0, end), stamp, touched)),
    );
  }
});
