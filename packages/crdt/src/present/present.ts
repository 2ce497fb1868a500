// The *present content* of a group is what its state still shows. A server gives a user nothing else, because it cannot know since when
// that user has been allowed to read.
import { KernelState } from "../kernel/state.ts";
import { type Patcher, isCustomType, rebaserOf } from "../rebase/rebaser.ts";
import { stepwise } from "../stepwise/stepwise.ts";
import type { AnyCrdtType } from "../type.ts";
import type { VersionVector } from "../vector.ts";
import { kernelPatch, showsRemoved } from "./kernel-patch.ts";
import { WithoutRemains } from "./remains.ts";

const KERNEL: Patcher<KernelState> = { showsRemoved, patch: kernelPatch };
/** Nothing is known of what the events of a custom type mean. */
const CUSTOM: Patcher<unknown> = { showsRemoved: () => true };

/** A program may have given a built-in type another `apply`, or another encoding. */
function isKernel(type: AnyCrdtType, state: unknown): state is KernelState {
  return state instanceof KernelState && !isCustomType(type) && stepwise(type, Infinity) !== undefined;
}

/**
 * Undefined for a type whose state has its events anyway: Automerge, and encrypted groups.
 *
 * @internal For the other packages of this project.
 */
export function patcherOf(type: AnyCrdtType, state: unknown): Patcher<unknown> | undefined {
  if (isKernel(type, state)) return KERNEL;
  if (type.encryption !== undefined) return undefined;
  return state instanceof KernelState || isCustomType(type) ? CUSTOM : rebaserOf(type)?.patcher;
}

/**
 * The state to encode for a replica at `known`. It may be a copy, which must be encoded before the original changes.
 *
 * @internal For the other packages of this project.
 */
export function presentState(type: AnyCrdtType, state: unknown, known: VersionVector): unknown {
  const present = isKernel(type, state) ? new WithoutRemains(state, known) : undefined;
  return present?.hasRemains === true ? present.copy() : state;
}
