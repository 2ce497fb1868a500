// Stores a counter as many page loads leave it.
import { VersionVector, gCounter, hybridTime, parseActor } from "@coppice/crdt";
import {
  type GroupId,
  type GroupStorage,
  createGroupStore,
  encodeGroupId,
  hashText,
  memoryStorage,
} from "@coppice/storage";
import { GroupTransaction } from "../../core/events/group-transaction.ts";
import { RunBuilder } from "../../core/events/run-builder.ts";
import { formatDigest, groupSeed, vectorDigest } from "../../core/group/digest.ts";

/**
 * A store with a `gCounter` to which each of `writers` actors has added 1. Without `isOrdered`, none saw another. Only the
 * first `counted` are in the state, which stands for a type whose state stays small.
 */
export async function agedCounter(
  id: GroupId,
  writers: number,
  isOrdered = true,
  counted = writers,
): Promise<GroupStorage> {
  const actors = Array.from({ length: writers }, (_, n) =>
    parseActor(formatDigest(hashText(`device ${n % 200}`)) + formatDigest(hashText(`start ${n}`))),
  );
  const [state, transaction] = [gCounter.create(), new GroupTransaction(new RunBuilder())];
  for (const actor of actors.slice(0, counted)) {
    transaction.delta.reset();
    transaction.start(actor, 1, undefined);
    gCounter.mutator(state, transaction).increment();
    transaction.commit();
  }
  const vector = new VersionVector(actors.map((actor) => [actor, 1] as const));
  const digest = vectorDigest(groupSeed(encodeGroupId(id), gCounter.name, 1), vector);
  const meta = { id, type: gCounter.name, epoch: 1, vector, digest, time: hybridTime(1e12) };
  const frontier = isOrdered ? actors.slice(-1) : actors;
  const store = createGroupStore(memoryStorage());
  await store.open();
  await store.commit({ snapshots: [{ ...meta, frontier, journalPosition: 0, body: gCounter.encode(state) }] });
  await store.close();
  return store;
}
