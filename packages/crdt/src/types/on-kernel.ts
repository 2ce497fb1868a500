// Only a type leads to the kernel, its rebaser and its steps, so a page with only documents loads none of them.
import { applyDelta } from "../kernel/apply.ts";
import { applyEvents } from "../kernel/apply-events.ts";
import { writeCanonical } from "../kernel/canonical.ts";
import { Cursor } from "../kernel/cursor.ts";
import { joinState } from "../kernel/join.ts";
import type { NestableType, Nesting } from "../kernel/kernel-type.ts";
import type { Recorder } from "../kernel/recorder.ts";
import { type KernelRules, kernelRules } from "../kernel/rules.ts";
import { decodeState, encodeState, encodeWhole } from "../kernel/state-codec.ts";
import { KernelState } from "../kernel/state.ts";
import { kernelRebaserOf } from "../rebase/kernel-rebaser.ts";
import { rebasers } from "../rebase/rebaser.ts";
import { kernelSteps } from "../stepwise/kernel-steps.ts";
import type { SteppedDecoder } from "../stepwise/stepwise.ts";

/** The `value` functions that read the root with the nesting of their type. */
export const readsItsNesting: WeakSet<object> = /* @__PURE__ */ new WeakSet();

/** Makes a type of a name, of how it reads and writes its store, and of its plain-data operations. */
export function kernelType<Value, Mutator extends View, View = Mutator>(
  name: string,
  nesting: Nesting<Value, Mutator>,
  operations: readonly string[],
  rules: KernelRules = {},
): NestableType<Value, Mutator, View> {
  const { kind } = nesting;
  const decode: SteppedDecoder<KernelState> = (body) => decodeState(kind, body);
  decode.stepwise = kernelSteps;
  rebasers.set(applyDelta, kernelRebaserOf);
  kernelRules.set(name, rules);
  const value = (state: KernelState): Value => nesting.read(state.root);
  readsItsNesting.add(value);
  return {
    name,
    nesting,
    operations,
    create: () => new KernelState(kind),
    mutator: (state, transaction, recorder?: Recorder) =>
      nesting.bind(new Cursor(state, transaction, kind, undefined, "", recorder)),
    view: (state) => nesting.bind(new Cursor(state, undefined, kind)),
    apply: applyDelta,
    applyAll: applyEvents,
    join: joinState,
    encode: encodeWhole,
    encodeSince: encodeState,
    decode,
    value,
    canonical: writeCanonical,
    gcInfo: rules.gcInfo ?? (() => ({ collectable: 0, tombstones: 0 })),
    collect: rules.collect ?? (() => 0),
  };
}
