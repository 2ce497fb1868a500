/**
 * How a list is stored: a map with one child, the body, under `$list`. All of it is maps and registers, so a node that
 * knows no lists merges and passes it on correctly. The body holds last-writer-wins registers:
 *
 * | key         | register                                                                                        |
 * |-------------|-------------------------------------------------------------------------------------------------|
 * | empty       | null: the list exists, also without elements                                                    |
 * | position    | the element that was inserted there, and has this id; it is in the list while the register is.  |
 * |             | An element that is no such register itself stands beside it, under the same key                 |
 * | `@` id      | the position to which the element was moved                                                     |
 * | `^` span    | the span's anchor: `<` (before) or `>` (after), and a position. Without one it is at the top    |
 *
 * A *span* has 4 096 consecutive positions, which one actor hands out. A position is the span's id and two digits.
 * Spans with one anchor stand in the order of their ids. Anything else in the body is ignored.
 *
 * A writer uses the lower half of a span from its first position on, or the upper half from its last position down. Readers need
 * not know that.
 */
import { KIND_BODY } from "../kernel/kinds.ts";
import { liveChild } from "../kernel/map-view.ts";
import { DIGITS } from "../kernel/position.ts";
import type { MapStore, Store } from "../kernel/store.ts";

export const LIST = "$list";
export const EXISTS = "";
export const MOVED = "@";
export const ANCHOR = "^";
export const BEFORE = "<";
export const AFTER = ">";
export const SPAN_LENGTH = 4096;
export const RUN_LENGTH_MAX: number = SPAN_LENGTH / 2;

const POSITION = /^[-\w][-.\w]{0,40}[-\w]{2}$/;

export function isListPosition(text: unknown): text is string {
  return typeof text === "string" && POSITION.test(text);
}

/** The id of the element that a key of the body may concern. Undefined for an anchor. */
export function elementOfKey(key: string): string | undefined {
  return key.startsWith(ANCHOR) ? undefined : key.startsWith(MOVED) ? key.slice(1) : key;
}

export function positionIn(span: string, number: number): string {
  return span + (DIGITS.charAt(number >> 6) + DIGITS.charAt(number & 63));
}

export function spanOf(position: string): string {
  return position.slice(0, -2);
}

/** Which position of its span it is. */
export function numberOf(position: string): number {
  const { length } = position;
  return DIGITS.indexOf(position.charAt(length - 2)) * 64 + DIGITS.indexOf(position.charAt(length - 1));
}

/** The body of a map that is a list. */
export function listBody(map: Store | undefined): MapStore | undefined {
  return liveChild(map as MapStore | undefined, LIST, KIND_BODY) as MapStore | undefined;
}
