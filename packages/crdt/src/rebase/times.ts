// Corrects the times of a writer whose clock was ahead.
import type { HybridTime } from "../clock.ts";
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
