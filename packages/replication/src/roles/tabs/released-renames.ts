// Tabs up to release 0.2.0 know no ids of writes. Their leader lists which rebased events replace which originals.
import type { Dot, VersionVector } from "@coppice/crdt";
import { actorsWith, seqUnder } from "../../clients/common/write-ids.ts";

/** `count` consecutive events from `origin` on, and the rebased events that replace them. */
export interface Rename {
  readonly origin: Dot;
  readonly successor: Dot;
  readonly count: number;
}

/** For a released tab: the copies that `vector` has of the events in `former`. */
export function renamesIn(vector: VersionVector, former: VersionVector): Rename[] {
  return former.aheadOf(vector).flatMap((origin) =>
    actorsWith(vector, origin.slice(0, 16)).flatMap((actor) => {
      const seq = seqUnder(origin, { actor, seq: 1 });
      const count = Math.min(vector.get(actor), former.get(origin) + 1 - seq);
      return actor !== origin && seq > 0 && count > 0
        ? { origin: { actor: origin, seq }, successor: { actor, seq: 1 }, count }
        : [];
    }),
  );
}

/** From a released leader: the copy of an event, or with `isCopy` its original. */
export function renamed(renames: readonly Rename[], { actor, seq }: Dot, isCopy: boolean): Dot | undefined {
  for (const { origin, successor, count } of renames) {
    const [from, to] = isCopy ? [successor, origin] : [origin, successor];
    if (from.actor === actor && seq >= from.seq && seq < from.seq + count)
      return { actor: to.actor, seq: to.seq + seq - from.seq };
  }
  return undefined;
}
