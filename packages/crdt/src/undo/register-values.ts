// The single value with which a new write repeats what a register has held.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_DWFLAG, KIND_EWFLAG, KIND_TREE } from "../kernel/kinds.ts";
import { dotsAt } from "../kernel/own-operations.ts";
import { endPosition } from "../kernel/position.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { reveal } from "../kernel/register.ts";
import type { RegisterDot } from "../kernel/store.ts";
import { valuesOf } from "../types/mv-register.ts";
import { PARENT } from "../types/tree-format.ts";

export function allValues(dots: readonly RegisterDot[]): unknown {
  const values = valuesOf(dots);
  return values.length === 1 ? values[0] : [UNDONE, ...values];
}

/** The one value that reads as these writes do together. */
export function restored(at: Cursor, dots: readonly RegisterDot[]): unknown {
  if (at.kind === KIND_EWFLAG) return dots.some((dot) => dot.value === true);
  if (at.kind === KIND_DWFLAG) return dots.every((dot) => dot.value === true);
  const top = dots[0] as RegisterDot;
  const place = placement(at, top);
  if (place === undefined) return reveal(top.value);
  // Should the move back close a cycle, the node stays where it is.
  return [place.parent, placement(at, dotsAt(at)[0])?.parent ?? place.from, place.position];
}

/** What a write says, apart from what differs when it is restored. */
export function meaning(at: Cursor, dot: RegisterDot): unknown {
  const place = placement(at, dot);
  return place === undefined ? reveal(dot.value) : [place.parent, place.position];
}

/** Where a write puts a node of a tree, with a position that does not depend on the time of the write. */
function placement(at: Cursor, dot?: RegisterDot): { parent: unknown; from: unknown; position: unknown } | undefined {
  if (at.key !== PARENT || at.parent?.parent?.kind !== KIND_TREE || !Array.isArray(dot?.value)) return undefined;
  const [parent = "", from = "", position = 0] = dot.value as readonly unknown[];
  const isAtEnd = Number.isSafeInteger(position);
  return { parent, from, position: isAtEnd ? endPosition(dot.time, position as number) : position };
}
