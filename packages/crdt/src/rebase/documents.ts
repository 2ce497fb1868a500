// The part of a rebase that all documents share. Only pages with a document load it.
import type { AnyCrdtType } from "../type.ts";
import { type Rebaser, type Restoring, type ValueId, type WrittenEvent, rebasers } from "./rebaser.ts";
import { sealedMembers } from "./sealed-documents.ts";

/** Uses the rebaser that it is called on, so that an encrypted type can take it from its inner one. */
function restoring<State>(
  this: Rebaser<State>,
  type: AnyCrdtType,
  state: State,
  live: State,
  bytesMax: number,
  room?: number,
): Restoring | undefined {
  const former = room === undefined ? live : condensedCopy(type, live);
  const delta = this.difference?.(state, former);
  // The server counts an event with its full size, so the room that it frees has to be freed before it.
  const deletions = (delta?.length ?? 0) > (room ?? Infinity) ? this.deletions?.(state, former) : undefined;
  const lost: ValueId[] = [];
  const parts = [deletions, delta].flatMap((whole) =>
    whole === undefined ? [] : (this.divide?.(state, whole, bytesMax, lost) ?? [whole]),
  );
  if (parts.some(({ length }) => length > bytesMax)) return undefined;
  const loses = (event: WrittenEvent): boolean => this.adds?.(event.delta, event, lost) === true;
  return { parts, loses: lost.length > 0 ? loses : undefined };
}

function includes<State>(
  this: Rebaser<State>,
  ...[{ type, state, epoch }, kept]: Parameters<Required<Rebaser<State>>["includes"]>
): boolean {
  if (kept.epoch !== epoch) return false;
  const other = type.decode(kept.body) as State;
  type.encryption?.unlock(other, { isShared: false, allowsLocked: false });
  return this.difference?.(state, other) === undefined;
}

/** Registers the rebaser of the types with an `apply` function, and completes that of a document. */
export function registerRebaser<State>(apply: object, own: Rebaser<State>): void {
  const rebaser: Rebaser<State> = {
    ...own,
    ...(own.difference !== undefined && { restoring, includes, sealedMembers }),
    ...(own.deletions !== undefined && { condensedBytes }),
  };
  rebasers.set(apply, () => rebaser as Rebaser<never>);
}

function condensedBytes(type: AnyCrdtType, state: unknown): number {
  return type.encode(condensedCopy(type, state)).length;
}

/** A live document keeps deleted content for its undo managers. A copy does not. */
function condensedCopy<State>(type: AnyCrdtType, state: State): State {
  return type.decode(type.encode(state)) as State;
}
