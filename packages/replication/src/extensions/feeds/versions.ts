// Names the content of a group, and finds the keys that have changed since an earlier content.
import { type Actor, type Stamp, keyCollector } from "@coppice/crdt";
import type { Digest } from "@coppice/storage";
import type { GroupView } from "../../core/directory/group.ts";
import { type KeptRun, unpack } from "../../core/events/kept-run.ts";
import { RunWalk } from "../../core/events/run.ts";
import { addDigest, entryHash, equalDigest, formatDigest, groupSeed, subtractDigest } from "../../core/group/digest.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { isRestoredEpoch } from "../../core/group/restored-epoch.ts";

/** The version of a group that was never written. */
export const ABSENT = "0";

/** An epoch without events is not stored, so it counts as the deletion before it. No deletion precedes that of a restore. */
export function epochOf(group: GroupView | undefined): number {
  return group === undefined ? 0 : group.epoch - (group.isEmpty && !isRestoredEpoch(group.epoch) ? group.epoch % 2 : 0);
}

export function versionOf(group: GroupView | undefined): string {
  const epoch = epochOf(group);
  return group === undefined || epoch % 2 === 0 ? String(epoch) : `${epoch}.${formatDigest(group.digest())}`;
}

/** Undefined if the recent runs do not lead back to `version`. */
export function keysSince(engine: GroupEngine, version: string): string[] | undefined {
  const [epoch, hex = ""] = version.split(".");
  const keys = new Set<string>();
  const collect = keyCollector(engine.type, engine.state, keys);
  if (collect === undefined || Number(epoch) !== engine.epoch) return undefined;
  return walkSince(engine, hex, collect) ? [...keys] : undefined;
}

/**
 * Subtracts the recent runs from the digest, the newest first, until it is `hex`. That proves that they are the whole difference,
 * regardless of their author. Returns false if it is not reached, or if `collect` returns false for one of their events.
 */
export function walkSince(
  engine: GroupEngine,
  hex: string,
  collect: (delta: Uint8Array, at: Stamp) => boolean,
): boolean {
  const wanted: Digest = [Number.parseInt(hex.slice(0, 8), 16), Number.parseInt(hex.slice(8), 16)];
  // This ends the run of the current tick.
  engine.ownRuns();
  const seed = groupSeed(engine.key, engine.typeName, engine.epoch);
  const seqs = new Map<Actor, number>();
  const { all } = engine.recent;
  for (let [at, digest] = [all.length - 1, engine.digest()]; !equalDigest(digest, wanted); at--) {
    if (at < 0) return false;
    const run = unpack(all[at] as KeptRun);
    const { actor, firstSeq } = run;
    const seq = seqs.get(actor) ?? engine.vector.get(actor);
    if (seq > run.lastSeq) return false;
    if (seq < firstSeq) continue;
    for (const walk = new RunWalk(run, 0, seq - firstSeq + 1); walk.next();)
      if (!collect(walk.bytes.subarray(walk.start, walk.end), walk)) return false;
    seqs.set(actor, firstSeq - 1);
    digest = subtractDigest(digest, entryHash(seed, actor, seq));
    if (firstSeq > 1) digest = addDigest(digest, entryHash(seed, actor, firstSeq - 1));
  }
  return true;
}
