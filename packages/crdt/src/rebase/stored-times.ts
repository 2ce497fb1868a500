// Applies a clock correction to the times that rows and trees keep inside their values.
import { KIND_MVREGISTER, KIND_TREE } from "../kernel/kinds.ts";
import { isPosition, retimePosition } from "../kernel/position.ts";
import { reveal } from "../kernel/register.ts";
import { PARENT } from "../types/tree-format.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { retime } from "./times.ts";

export function shiftTimesIn(value: unknown, { cursor, at, value: stored, context: { shift } }: Operation): unknown {
  if (shift === undefined || at.time < (shift.points?.[0]?.[0] ?? shift.from) || !Array.isArray(value)) return value;
  const parts: readonly unknown[] = value;
  if (cursor.key === PARENT && cursor.parent?.parent?.kind === KIND_TREE) {
    const [parent, former, position] = parts;
    return isPosition(position) ? [parent, former, retimePosition(position, (time) => retime(time, shift))] : value;
  }
  // A row is `[row, time, ...marks]`; see `row-map.ts`.
  if (cursor.kind !== KIND_MVREGISTER || typeof parts[1] !== "number") return value;
  // Other times were taken from the new state, and are right already.
  const written = [reveal(stored)].flat(2);
  const shifted = (time: unknown): unknown =>
    typeof time === "number" && time <= at.time && written.includes(time) ? retime(time, shift) : time;
  const marks = parts.slice(2).map((mark) => (Array.isArray(mark) ? mark.map(shifted) : mark));
  return [parts[0], shifted(parts[1]), ...marks];
}
