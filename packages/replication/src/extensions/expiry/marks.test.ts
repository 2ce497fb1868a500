import { VersionVector, createActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { Marks } from "./marks.ts";

const ACTOR = createActor(new Uint8Array(8), new Uint8Array(8));

test("each postponement moves all writes, and a key is named only by its latest mark", () => {
  const [marks, vector] = [new Marks(1), new VersionVector()];
  for (const seq of [1, 2, 3]) {
    marks.postpone(100 * seq);
    vector.set(ACTOR, seq);
    marks.add(vector, 100 * seq, 10, new Set(["always", `key ${seq}`]));
  }
  const stored = Marks.decode(marks.encode("clock"), "clock") as Marks;
  stored.postpone(400);
  stored.postpone(500);
  stored.postpone(600);
  expect([599, 600].map((time) => stored.versionAt(time).get(ACTOR))).toEqual([0, 3]);
  stored.dropUntil(400);
  expect([...stored.refreshedAfter(400)]).toEqual(["key 1", "key 2", "always", "key 3"]);
});
