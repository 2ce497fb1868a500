// Applies a clock correction to the times that rows and trees keep inside their values.
import type { HybridTime } from "../clock.ts";
import { KIND_MVREGISTER, KIND_TREE } from "../kernel/kinds.ts";
import { isPosition, retimePosition } from "../kernel/position.ts";
import { PARENT } from "../types/tree.ts";
import type { Operation } from "./operation.ts";
import type { TimeShift } from "./rebaser.ts";

/**
 * The corrected time. Times before the first point stay, and those between two points keep their proportions, so the order
 * of all times is kept.
 *
 * @internal For the other packages of this project.
 */
export function retime(time: HybridTime, shift: TimeShift | undefined): HybridTime {
  if (shift === undefined) return time;
  const { from, by, points = [[from, from - by]] } = shift;
  let next = 0;
  for (let end = points.length; next < end;) {
    const middle = (next + end) >> 1;
    if ((points[middle]?.[0] as number) <= time) next = middle + 1;
    else end = middle;
  }
  const [start, first] = points[next - 1] ?? [time, time];
  const [end, last] = points[next] ?? [start + 1, first + 1];
  // The half step of a default is kept.
  const fraction = time % 1;
  return Math.max(0, first + Math.ceil((time - fraction - start) * ((last - first) / (end - start) || 0))) + fraction;
}

export function shiftTimesIn(value: unknown, { cursor, at, context: { shift } }: Operation): unknown {
  if (shift === undefined || at.time < (shift.points?.[0]?.[0] ?? shift.from) || !Array.isArray(value)) return value;
  const parts: readonly unknown[] = value;
  if (cursor.key === PARENT && cursor.parent?.parent?.kind === KIND_TREE) {
    const [parent, former, position] = parts;
    return isPosition(position) ? [parent, former, retimePosition(position, (time) => retime(time, shift))] : value;
  }
  // A row is `[row, time, ...marks]`; see `row-map.ts`.
  if (cursor.kind !== KIND_MVREGISTER || typeof parts[1] !== "number") return value;
  const shifted = (time: unknown): unknown => (typeof time === "number" && time <= at.time ? retime(time, shift) : time);
  const marks = parts.slice(2).map((mark) => (Array.isArray(mark) ? mark.map(shifted) : mark));
  return [parts[0], shifted(parts[1]), ...marks];
}
