import type { collect, gcInfo } from "./collect.ts";
import type { addToCounter } from "./counter.ts";
import type { Decoded, KernelOmissions, Operation, Remains } from "./rebased-operation.ts";
import type { recountRows } from "./recount.ts";
import type { OmissionFacts, Trace, WrittenEvent } from "../rebase/rebaser.ts";
import type { KernelState } from "./state.ts";
import type { Store } from "./store.ts";

/** What only some built-in types need. Each type brings its own, so that a page loads only those of its types. */
export interface KernelRules {
  /**
   * Returns a function that rebases the operations of one event in order; see `Rebaser.rewrite`. Without it, the type has
   * only registers, each of which stands for itself.
   */
  readonly rewriter?: () => (operation: Operation) => boolean;
  /** For types whose root is a counter. */
  readonly add?: typeof addToCounter;
  /** For types whose root is a register or a log; see `Rebaser.traceOf`. */
  readonly traceOf?: (state: KernelState) => Trace;
  /** For flags, multi-value registers and the sets made of them. It applies inside other types, too; see `replaced.ts`. */
  readonly isReplaced?: (operation: Operation, typeName: string) => boolean;
  /** See `Rebaser.omissions`. */
  readonly omissions?: (facts: OmissionFacts, read: (event: WrittenEvent) => Decoded) => KernelOmissions;
  /** Takes the result of `remainsOf`, and its oldest event under each key. Returns false if that cannot be rewritten. */
  readonly completeRemains?: (events: readonly Remains[], oldest: ReadonlyMap<string, Remains>, root: Store) => boolean;
  /** For types that can hold rows: the places that the write of a row sets; see `Rebaser.placesOf`. Undefined for other values. */
  readonly rowPlaces?: (path: readonly string[], value: unknown, time: number) => [string[]][] | undefined;
  readonly gcInfo?: typeof gcInfo;
  /** These two are for types in which a counter can be removed. */
  readonly collect?: typeof collect;
  readonly recount?: typeof recountRows;
}

/** By name, for the built-in types that this program uses. */
export const kernelRules: Map<string, KernelRules> = new Map();

/** The rules for removed counters, if any type has them: a program may have derived a type of another name. */
export function removalRules(): KernelRules | undefined {
  for (const rules of kernelRules.values()) if (rules.collect !== undefined) return rules;
  return undefined;
}

/**
 * See `recountRows`.
 *
 * @internal For the other packages of this project.
 */
export const recount: typeof recountRows = (...args) => removalRules()?.recount?.(...args) ?? true;
