import { VersionVector } from "@coppice/crdt";
import { expect, it } from "vitest";
import { memoryStorage } from "../index.ts";
import { BaseGroupStore } from "./base-group-store.ts";

it("stores concurrent commits in order, and nothing of one that it refuses", async () => {
  await using store = new BaseGroupStore(memoryStorage(), {});
  await store.open();
  const meta = { id: "a", type: "gcounter", epoch: 1, vector: new VersionVector(), frontier: [], time: 0 };
  const record = (position: number, bytes: number) => {
    return { id: "a", epoch: 1, position, count: 1, bytes: new Uint8Array(bytes) };
  };
  const outcomes = await Promise.allSettled([
    // The first is still being compressed when the others are ready.
    store.commit({ created: [{ ...meta, digest: [0, 0] }], records: [record(0, 10_000)] }),
    store.commit({ records: [record(1, 1), record(7, 1)] }),
    store.commit({ records: [record(1, 2)] }),
  ]);
  expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
  expect((await store.load("a"))?.records.map(({ bytes }) => bytes.length)).toEqual([10_000, 2]);
});
