// Carries the order of a tab's writes into the sequence of its holder; see `WriteSequence`.
import type { Dot } from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import type { WriteSequence } from "../../clients/rebase/write-sequence.ts";
import type { Groups } from "../../core/directory/group-directory.ts";
import type { Run } from "../../core/events/run.ts";
import type { Copy } from "./messages.ts";

type Places = Copy["places"];

/** The first write of each run, and each further one that has another place in the tab. */
export function placesIn(sequence: WriteSequence, key: string, runs: readonly Run[]): Places {
  const places: (readonly [Dot, number])[] = [];
  for (const { actor, firstSeq, lastSeq } of runs)
    for (let seq = firstSeq; seq <= lastSeq; seq++) {
      const place = sequence.placeOf(key, { actor, seq }) ?? 0;
      if (seq === firstSeq || place !== places.at(-1)?.[1]) places.push([{ actor, seq }, place]);
    }
  return places;
}

/** Appends the writes of one call. A tab repeats writes until they are stored, and those keep their places. */
export function appendWrites(sequence: WriteSequence, groups: Groups, copies: readonly Copy[]): void {
  const writes = copies
    .flatMap(({ id, places }) => {
      const key = encodeGroupId(id);
      return places.map(([write, place]) => ({ id, key, write, place }));
    })
    .sort((a, b) => a.place - b.place);
  for (const { write, ...group } of writes) {
    const isKnown = sequence.isMarked(group.key, write) || groups.get(group.key)?.vector.covers(write.actor, write.seq);
    if (!isKnown) sequence.wrote(group, write);
  }
}
