// Finds what an operation needs in the new state in order to have its original effect.
import { actorNode } from "../actor.ts";
import type { Dot } from "../dotted-version-vector.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_BODY, KIND_LWW, KIND_MAP, KIND_MVREGISTER, KIND_TREE } from "../kernel/kinds.ts";
import { liveDots, writeRegister } from "../kernel/register.ts";
import type { RegisterStore } from "../kernel/store.ts";
import { ANCHOR, EXISTS, LIST, MOVED, isListPosition, spanOf } from "../list/list-format.ts";
import { CAPPED, LIMIT } from "../types/capped-format.ts";
import { PARENT, VALUE } from "../types/tree-format.ts";
import type { Operation } from "../kernel/rebased-operation.ts";

/** The register without which changes at a cursor are not shown: that of a row, list element, grant or tree node. */
function creationOf(cursor: Cursor): Cursor | undefined {
  const { parent, key, kind } = cursor;
  if (parent === undefined) return undefined;
  if (isList(parent)) {
    if (key.startsWith(MOVED)) return parent.child(key.slice(1), KIND_LWW);
    return kind === KIND_LWW ? undefined : parent.child(key, KIND_LWW);
  }
  if (parent.key === CAPPED) return cursor.child(LIMIT, KIND_LWW);
  if (parent.parent?.kind === KIND_TREE) return key === PARENT ? parent.child(VALUE, KIND_LWW) : undefined;
  return kind === KIND_MAP ? parent.child(key, KIND_MVREGISTER) : undefined;
}

function isList({ key, kind }: Cursor): boolean {
  return kind === KIND_BODY && key === LIST;
}

/** Whether the new state may never have had the values of a write. Another node's copy may be the trace of an omitted undo. */
export function mayBeLost({ at, context }: Operation, write: Dot): boolean {
  const copy = context.successorOf(write);
  if (copy === undefined) return context.isLost(write);
  return context.earlier === "copied" && copy.actor !== write.actor && actorNode(write.actor) !== actorNode(at.actor);
}

/**
 * Whether an operation changes something whose creation is lost. A target that another writer has removed concurrently is
 * not lost: the original would have met the same removal.
 */
export function lacksTarget(operation: Operation): boolean {
  const { cursor, former, context } = operation;
  let [here, there]: (Cursor | undefined)[] = [cursor, former];
  for (; here !== undefined && there !== undefined; [here, there] = [here.parent, there.parent]) {
    const register = creationOf(there)?.find() as RegisterStore | undefined;
    if (register === undefined || creationOf(here)?.find() !== undefined) continue;
    const dots = liveDots(register);
    if (dots.every(({ actor, seq }) => mayBeLost(operation, { actor: context.former.actors.name(actor), seq })))
      return true;
  }
  return false;
}

/**
 * Before a write to a list, restores the lost anchors that its position refers to. An anchor never changes and holds no
 * content, so the element keeps its place although its neighbours are lost.
 */
export function carryListStructure({ cursor, former, value, context }: Operation): void {
  const [body, formerBody] = [cursor.parent, former.parent];
  if (body === undefined || formerBody === undefined || !isList(body)) return;
  const carry = (key: string): unknown => {
    const register = formerBody.child(key, KIND_LWW).find() as RegisterStore | undefined;
    if (register === undefined || body.child(key, KIND_LWW).find() !== undefined) return undefined;
    if (!context.isLost({ actor: context.former.actors.name(register.actor), seq: register.seq })) return undefined;
    writeRegister(body.child(key, KIND_LWW), register.value);
    return register.value;
  };
  carry(EXISTS);
  let position: unknown = cursor.key;
  if (cursor.key.startsWith(MOVED)) position = value;
  else if (cursor.key.startsWith(ANCHOR)) position = anchoredAt(value);
  while (isListPosition(position)) position = anchoredAt(carry(ANCHOR + spanOf(position)));
}

function anchoredAt(anchor: unknown): string | undefined {
  return typeof anchor === "string" ? anchor.slice(1) : undefined;
}
