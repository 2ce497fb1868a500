/**
 * Describes the events that the author of a deletion had seen, in a bounded size. Each start of a program adds an actor to a
 * vector, so a record counts the events of a *writer*, which is the first of these of which there are few enough:
 *
 * | writer    | its events in another copy were seen if                                                 |
 * |-----------|-----------------------------------------------------------------------------------------|
 * | an actor  | there are at most as many                                                               |
 * | a node    | they are the same, or fewer: a node's writes follow each other, so these are its first  |
 * | everybody | they are the same                                                                       |
 */
import { ACTOR_BYTES, VersionVector } from "@coppice/crdt";
import type { DeletionRecord, Tally } from "../wire/messages.ts";
import { ZERO_DIGEST, entryHash } from "./digest.ts";

const NODE_BYTES = ACTOR_BYTES / 2;
const ACTORS_MAX = 16;
const NODES_MAX = 48;

/** @param epoch the epoch that the deletion ends */
export function describeSeen(epoch: number, seen: VersionVector): DeletionRecord {
  const at = (width: number): DeletionRecord => ({ epoch, width, tallies: [...talliesOf(seen, width).values()] });
  const record = at(seen.size <= ACTORS_MAX ? ACTOR_BYTES : NODE_BYTES);
  return record.tallies.length <= NODES_MAX ? record : at(0);
}

/**
 * The part of a copy that the author had seen.
 *
 * @param self the node that has the copy. It has fewer of its own events only after a restore, and may have written others since.
 */
export function seenPart({ width, tallies }: DeletionRecord, copy: VersionVector, self: string): VersionVector {
  const [ours, theirs] = [talliesOf(copy, width), new Map(tallies.map((tally) => [tally.writer, tally]))];
  const seen = new VersionVector();
  for (const [actor, seq] of copy) {
    const writer = actor.slice(0, 2 * width);
    const [own, other] = [ours.get(writer), theirs.get(writer)];
    if (own === undefined || other === undefined) continue;
    const isSame = own.events === other.events && own.hash === other.hash;
    const isEarlier = width === NODE_BYTES && writer !== self && own.events < other.events;
    if (width === ACTOR_BYTES || isSame || isEarlier) seen.set(actor, Math.min(seq, other.events));
  }
  return seen;
}

function talliesOf(vector: VersionVector, width: number): Map<string, Tally> {
  const tallies = new Map<string, Tally>();
  for (const [actor, seq] of vector) {
    if (seq === 0) continue;
    const writer = actor.slice(0, 2 * width);
    const { events = 0, hash = 0 } = tallies.get(writer) ?? {};
    tallies.set(writer, { writer, events: events + seq, hash: (hash + entryHash(ZERO_DIGEST, actor, seq)[0]) >>> 0 });
  }
  return tallies;
}
