import { Reader, VersionVector, Writer, hybridTime, parseActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { emptyMeta } from "./group.ts";
import { RestingCodec } from "./resting-codec.ts";
import type { RestingGroup } from "./resting-group.ts";

const NOW_MS = 1_800_000_000_000;

function groupOf(actors: number, isEncoded: boolean): RestingGroup {
  const frontier = Array.from({ length: actors }, (_, index) => parseActor(String(index).padStart(32, "0")));
  const vector = new VersionVector(frontier.map((actor, index) => [actor, index + 1]));
  const history = new Writer();
  vector.encode(history);
  history.uint(actors);
  for (const actor of frontier) history.actor(actor);
  const meta = {
    ...emptyMeta("g", "sg", "lww", 1),
    vector,
    frontier,
    time: hybridTime(NOW_MS),
    ...(isEncoded && { history: history.take() }),
  };
  return { key: "sg", meta, snapshotAt: NOW_MS + 60_000, snapshotBytes: 99, journalBytes: 0, issued: undefined };
}

test.each([false, true])("a record keeps more actors than get numbers (from the catalogue: %s)", (isEncoded) => {
  const codec = new RestingCodec();
  const group = groupOf(5000, isEncoded);
  const rested = (resting: RestingGroup): RestingGroup =>
    codec.decode(new Reader(codec.encode(resting).take()), [0, 0]);
  const { meta, snapshotAt } = rested(rested(group));
  expect([meta.vector.equals(group.meta.vector), meta.frontier, snapshotAt]).toEqual([
    true,
    group.meta.frontier,
    group.snapshotAt,
  ]);
  expect(codec.encode(groupOf(1, isEncoded)).length).toBe(23);
});
