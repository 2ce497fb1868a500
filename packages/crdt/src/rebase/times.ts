// Applies a clock correction to the times that rows and trees keep inside their values.
import { KIND_MVREGISTER, KIND_TREE } from "../kernel/kinds.ts";
import { isPosition, retimePosition } from "../kernel/position.ts";
import { PARENT } from "../types/tree.ts";
import type { Operation } from "./operation.ts";

export function shiftTimesIn(value: unknown, { cursor, at, context: { shift } }: Operation): unknown {
  if (shift === undefined || !Array.isArray(value)) return value;
  const parts: readonly unknown[] = value;
  const { from, by } = shift;
  if (cursor.key === PARENT && cursor.parent?.parent?.kind === KIND_TREE) {
    const [parent, former, position] = parts;
    if (!isPosition(position) || at.time < from) return value;
    return [
      parent,
      former,
      retimePosition(position, (time) => (time >= from ? time - by : Math.min(time, from - by - 1))),
    ];
  }
  // A row is `[row, time, ...marks]`; see `row-map.ts`. Only times of the corrected events lie in this range.
  if (cursor.kind !== KIND_MVREGISTER || typeof parts[1] !== "number") return value;
  const shifted = (time: unknown): unknown =>
    typeof time === "number" && time >= from && time <= at.time ? Math.max(0, time - by) : time;
  const marks = parts.slice(2).map((mark) => (Array.isArray(mark) ? mark.map(shifted) : mark));
  return [parts[0], shifted(parts[1]), ...marks];
}
