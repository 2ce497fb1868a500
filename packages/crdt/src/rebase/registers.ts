// What the rebase of a group that is one register needs.
import { Cursor } from "../kernel/cursor.ts";
import { KIND_DWFLAG, KIND_EWFLAG, KIND_LWW } from "../kernel/kinds.ts";
import { writeOwn } from "../kernel/own-operations.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { reveal } from "../kernel/register.ts";
import type { KernelRules } from "../kernel/rules.ts";
import type { KernelState } from "../kernel/state.ts";
import { dotsOf } from "./overwrites.ts";
import type { Trace } from "./rebaser.ts";

export const REGISTER_RULES: KernelRules = { traceOf };

/** It replaces no write. At the time of the latest one, it also wins over no further concurrent ones. */
function traceOf(state: KernelState): Trace {
  const { kind } = state.root;
  const [top] = dotsOf(state.root);
  let value: unknown = kind === KIND_LWW && top ? reveal(top.value) : UNDONE;
  if (kind === KIND_EWFLAG || kind === KIND_DWFLAG) value = kind === KIND_DWFLAG && top !== undefined;
  return { time: top?.time ?? 0, write: (transaction) => writeOwn(new Cursor(state, transaction, kind), value) };
}
