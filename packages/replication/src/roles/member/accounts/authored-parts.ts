// Records the writes of an account in a group, and finds what is left of them.
import {
  AuthoredSize,
  FIELD_TIMES,
  Growth,
  type IdRange,
  type Overlap,
  Reader,
  type Stamp,
  onlyRemoves,
  rebaserOf,
} from "@coppice/crdt";
import { eventsOf } from "../../../core/events/run-parts.ts";
import type { Run } from "../../../core/events/run.ts";
import type { GroupEngine } from "../../../core/group/engine.ts";
import { isBuiltIn } from "../../../clients/serving/group-sizes.ts";
import type { WrittenEvent } from "../../../clients/serving/write-guard.ts";
import { Authorship } from "./authorship.ts";

/** Measuring encodes what an event touches. After so many bytes, further events count with their own size. */
const MEASURED_BYTES_MAX = 16 * 1024 * 1024;
const KEYS_MAX = 10;
/** The keys of other types are internal. */
const MAPS: readonly string[] = ["lwwmap", "ormap", "rowmap"];

export interface Remains {
  /** The account has written at least and at most so much of the stored state. */
  readonly bytesMin: number;
  readonly bytesMax: number;
  /** The top-level keys that have the most of it. */
  readonly keys: readonly string[];
}

/** Whether a state shows which write has made each of its parts. */
export function showsAuthors({ type }: GroupEngine): boolean {
  return isBuiltIn(type) || rebaserOf(type)?.items !== undefined;
}

export function idsOfEvent({ typeName }: GroupEngine, { actor, seq, time }: Stamp): IdRange[] {
  const dot: IdRange = [actor, seq, seq + 1];
  return typeName === "rowmap" ? [dot, [FIELD_TIMES, time, time + 1]] : [dot];
}

/** Call before the update is applied. An editor also sends what others have written. */
export function idsOfUpdate({ type, state }: GroupEngine, update: Uint8Array): IdRange[] {
  const items = rebaserOf(type)?.items;
  try {
    return (
      items?.idsIn(update).map(([writer, from, to]) => [writer, Math.max(from, items.next(state, writer)), to]) ?? []
    );
  } catch {
    // The type refuses it.
    return [];
  }
}

/** Call before the run is applied. */
export function idsOfRun(engine: GroupEngine, run: Run): IdRange[] {
  const firstSeq = Math.max(run.firstSeq, engine.vector.get(run.actor) + 1);
  if (rebaserOf(engine.type)?.items === undefined && engine.typeName !== "rowmap")
    return [[run.actor, firstSeq, run.lastSeq + 1]];
  return [...eventsOf(run)].slice(firstSeq - run.firstSeq).flatMap((event) => {
    if (engine.typeName === "rowmap") return idsOfEvent(engine, event);
    const updates: Uint8Array[] = [];
    for (const reader = new Reader(event.delta); reader.left > 0;) updates.push(reader.bytes());
    return updates.flatMap((update) => idsOfUpdate(engine, update));
  });
}

/** Walks the whole state, and forgets the writes of which nothing is left. */
export function findRemains(engine: GroupEngine, authorship: Authorship): Remains {
  const { type, typeName, state, vector } = engine;
  const items = rebaserOf(type)?.items;
  const largest: [key: string, bytes: number][] = [];
  const onKey = (key: string, bytes: number): void => {
    if (bytes <= (largest[KEYS_MAX - 1]?.[1] ?? 0)) return;
    largest.push([key, bytes]);
    largest.sort(([, a], [, b]) => b - a).splice(KEYS_MAX);
  };
  const { isExact, unknownBytes } = authorship;
  const [bytes, doubtfulBytes] = authorship.sift((overlap): [number, number] => {
    const writers = [...authorship.writers()];
    // This keeps the writes that have yet to arrive, as from another server.
    for (const writer of writers) {
      const last = writer === FIELD_TIMES ? engine.time : vector.get(writer as Stamp["actor"]);
      overlap(writer, items?.next(state, writer) ?? last + 1, Infinity);
    }
    if (items !== undefined)
      return [
        writers.reduce((sum, writer) => sum + items.bytesOf(state, writer, overlap), 0),
        items.waitingBytes(state),
      ];
    const size = new AuthoredSize(typeName, state, overlap, MAPS.includes(typeName) ? onKey : undefined);
    return [size.bytes, size.copiedBytes];
  });
  return {
    bytesMin: isExact ? bytes : 0,
    bytesMax: engine.hasPending ? Infinity : bytes + doubtfulBytes + unknownBytes,
    keys: largest.map(([key]) => key),
  };
}

/**
 * Returns a function that tells for consecutive events what each adds to a share. Replacing the data of others gives no credit,
 * because they get that room back.
 */
export function growthOf(engine: GroupEngine, authorship: Authorship): (event: WrittenEvent) => number {
  const { type, typeName, state } = engine;
  if (!isBuiltIn(type)) return ({ delta }) => delta.length;
  const coming = new Authorship(0);
  const overlap: Overlap = (writer, from, to) =>
    authorship.overlap(writer, from, to) || coming.overlap(writer, from, to);
  const growth = new Growth(state, (part) => new AuthoredSize(typeName, part, overlap).bytes);
  let encoded = 0;
  return (event) => {
    const most = onlyRemoves(state, event.delta, event) ? 0 : event.delta.length;
    if (encoded > MEASURED_BYTES_MAX) return most;
    for (const range of idsOfEvent(engine, event)) coming.add(...range);
    const [before, after, own] = growth.apply(event.delta, event);
    encoded += before + after;
    return Math.min(most, Math.max(after - before, own - authorship.unknownBytes));
  };
}
