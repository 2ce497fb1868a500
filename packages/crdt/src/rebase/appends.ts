// Rebases the appends of a log.
import { Cursor } from "../kernel/cursor.ts";
import { appendToLog } from "../kernel/log.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { reveal } from "../kernel/register.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import type { KernelState } from "../kernel/state.ts";
import type { Trace } from "./rebaser.ts";

/** It hides no entry. */
export function traceOfLog(state: KernelState): Trace {
  return { write: (transaction) => appendToLog(new Cursor(state, transaction, state.root.kind), UNDONE) };
}

/** Returns false for the undo of an entry that was not rebased: an actor can hide only its own entries. */
export function rewriteAppend({ cursor, value, at, context }: Operation): boolean {
  if (typeof value !== "string" || !value.startsWith(UNDONE)) {
    appendToLog(cursor, reveal(value));
    return true;
  }
  const [, seq, index] = value.split(" ");
  const hidden = context.successorOf({ actor: at.actor, seq: Number(seq) });
  if (hidden?.actor !== cursor.begin().actor) return false;
  appendToLog(cursor, `${UNDONE} ${hidden.seq} ${index}`);
  return true;
}
