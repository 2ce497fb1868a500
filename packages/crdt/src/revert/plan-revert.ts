// Plans a revert: one ordinary write of what differs between `before` and `after`, except where `now` differs from `after`.
import { equals } from "uint8arrays/equals";
import { Writer } from "../codec.ts";
import { CrdtError } from "../error.ts";
import { applyDelta } from "../kernel/apply.ts";
import type { AnyCrdtType } from "../type.ts";
import { planKernel } from "./kernel-planner.ts";
import { Findings, type Planner, Refusal, type RevertPlan, type RevertStates, documentPlanners } from "./plan.ts";

/**
 * Plans the revert of one group.
 *
 * @internal For the other packages of this project.
 */
export function planRevert<State>(type: AnyCrdtType, states: RevertStates<State>): RevertPlan<State> {
  const apply: object = Reflect.get(type, "apply");
  const planner = (apply === applyDelta ? planKernel : (documentPlanners.get(apply) ?? planOpaque)) as Planner<State>;
  const findings = new Findings();
  try {
    const write = planner(type, states, findings);
    const kept = [...findings.kept];
    if (write === undefined) return { outcome: "unchanged", kept };
    return { outcome: "reverted", changed: [...findings.changed], kept, write };
  } catch (error) {
    // The others come from a trial that exceeds a limit.
    const isLimit = error instanceof RangeError || (error instanceof CrdtError && error.code === "LIMIT_EXCEEDED");
    if (error instanceof Refusal || isLimit) return { outcome: "refused", reason: error.message };
    throw error;
  }
}

function planOpaque(type: AnyCrdtType, { before, after, now }: RevertStates<unknown>): undefined {
  const canonical = (state: unknown): Uint8Array => {
    const writer = new Writer();
    type.canonical(state, writer);
    return writer.take();
  };
  if (equals(canonical(before), canonical(after ?? now))) return undefined;
  if (type.encryption !== undefined || type.isKeyless === true)
    throw new Refusal("the group is encrypted, so its states cannot be compared");
  throw new Refusal(`the type ${type.name} has no write that restores an earlier value`);
}
