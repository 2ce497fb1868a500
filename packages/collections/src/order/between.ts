import { hybridTime, isPosition, placeBetween } from "@coppice/crdt";
import { randomText } from "./append-key.ts";

/**
 * Returns a string that sorts between two positions, for rows that users reorder. Omit `before` for the first position,
 * and `after` for the last. The string ends in random characters, so that concurrent insertions at one position leave
 * room between them.
 *
 * Throws `TypeError` for an invalid position, and `RangeError` if no position fits between the two: `before` is not less
 * than `after`, or some thousand insertions have each gone between the last two.
 */
export function between(before?: string | null, after?: string | null): string {
  for (const place of [before, after]) {
    if (place === undefined || place === null || isPosition(place)) continue;
    throw new TypeError(`not a position from between(): ${JSON.stringify(place)}`);
  }
  const place = placeBetween(before ?? undefined, after ?? undefined, hybridTime(Date.now()), randomText(12));
  // Where nothing fits, the result is `after`, or it is too long.
  if (place !== after && isPosition(place)) return place;
  const reason = before && after && before >= after ? "the first is not less than the second" : "they are too close";
  throw new RangeError(`no position fits between the two, because ${reason}: give these rows new positions`);
}
