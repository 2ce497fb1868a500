// The records beside a large snapshot: the end of its journal, and the events before it.
import { VersionVector } from "@coppice/crdt";
import { describe, expect, test } from "vitest";
import { checkStorage } from "../../maintenance/check.ts";
import { SimulatedDisk } from "../../testing/simulated-disk.ts";
import { ALICE, BOB, collect, meta, openStore, record, snapshot } from "../group-store.test-support.ts";
import type { GroupCommit, GroupSnapshot, GroupStorage, JournalEnd } from "../storage-types.ts";

const DAY = 24 * 3_600_000;
const earlier = { vector: new VersionVector([[BOB, 7]]), bytes: Uint8Array.of(1, 2, 3) };
const vectorAt = (seq: number): VersionVector => new VersionVector([...earlier.vector, [ALICE, seq]]);
const large = (seq: number): GroupSnapshot => ({
  ...snapshot("a", seq),
  vector: vectorAt(seq),
  body: new Uint8Array(600),
});
const endAt = (seq: number): JournalEnd => ({
  ...meta("a", seq),
  vector: vectorAt(seq),
  position: seq,
  journalBytes: 9,
});
const open = (disk: SimulatedDisk, now = 0) => openStore(disk.backend(), { compression: "none", now: () => now });

async function listedEnd(store: GroupStorage): Promise<unknown> {
  const [row] = await collect(store.listGroups({ journalled: true }));
  return row?.journalEnd && { ...row.journalEnd, vector: row.journalEnd.vector.toJSON() };
}

async function prepared(disk = new SimulatedDisk()) {
  const opened = await open(disk);
  await opened.store.commit({ created: [meta("a")], records: [record("a", 0)], snapshots: [{ ...large(1), earlier }] });
  await opened.store.commit({ records: [record("a", 1)] });
  await opened.store.commit({ ends: [endAt(2)] });
  const notes = async () => (await collect(opened.backend.scan())).filter(({ key }) => /^[ek]/.test(key));
  return { ...opened, disk, notes };
}

describe("the end of a journal", () => {
  test("is listed until the journal goes on, and loaded until the next snapshot", async () => {
    const { store, backend } = await prepared();
    expect(await listedEnd(store)).toEqual({ ...endAt(2), vector: vectorAt(2).toJSON() });
    expect((await checkStorage(backend)).findings).toEqual([]);
    await store.commit({ records: [record("a", 2)], ends: [endAt(2)] });
    expect(await listedEnd(store)).toBeUndefined();
    expect((await store.load("a"))?.journalEnd?.position).toBe(2);
  });

  test("is ignored behind another snapshot, where a released version leaves it, and so are earlier events", async () => {
    const { store, backend, notes } = await prepared();
    const left = await notes();
    await store.commit({ snapshots: [large(2)], records: [record("a", 2)] });
    await backend.write(left.map((entry) => ({ op: "put", ...entry })));
    expect(await listedEnd(store)).toBeUndefined();
    const { journalEnd, earlier: found } = (await store.load("a")) ?? {};
    expect([journalEnd, found]).toEqual([undefined, undefined]);
  });

  test("is ignored when it is damaged, and so are earlier events", async () => {
    const { store, disk, notes, damage } = await prepared();
    for (const { key, value } of await notes()) disk.rot({ key }, value.with(3, (value[3] ?? 0) ^ 1));
    expect(await listedEnd(store)).toBeUndefined();
    const { journalEnd, earlier: found, nextPosition } = (await store.load("a")) ?? {};
    expect([journalEnd, found, nextPosition, damage]).toEqual([undefined, undefined, 2, []]);
  });

  /** A stored end follows `records` records behind the snapshot, of which the last is lost. */
  async function shortened(records: number, isDamaged: boolean): Promise<SimulatedDisk> {
    const { store, backend, disk } = await prepared();
    if (records > 1) await store.commit({ records: [record("a", 2)], ends: [endAt(3)] });
    const [{ log, last } = { log: "", last: 0 }] = await collect(backend.listLogs());
    await backend.write([{ op: "truncate", log, from: last, upto: last + 1 }]);
    if (isDamaged) await backend.write([{ op: "append", log, seq: last, value: new Uint8Array(9) }]);
    await store.close();
    return disk;
  }

  const losses = [1, 2].flatMap((records) =>
    [false, true].flatMap((isDamaged) => [false, true].map((isLoaded) => ({ records, isDamaged, isLoaded }))),
  );
  test.each(losses)(
    "does not describe the successor of a lost record: %o",
    async ({ records, isDamaged, isLoaded }) => {
      const disk = await shortened(records, isDamaged);
      const { store } = await open(disk);
      if (isLoaded) await store.load("a");
      await store.commit({ records: [{ ...record("a", records), count: 5 }], repaired: ["a"] });
      await store.close();
      expect(await listedEnd((await open(disk)).store)).toBeUndefined();
    },
  );

  test("does not keep a shortened journal from loading while the disk refuses writes", async () => {
    const { store, backend } = await open(await shortened(2, false));
    backend.write = () => Promise.reject(new Error("the disk is full"));
    const { nextPosition, journalEnd } = (await store.load("a")) ?? {};
    expect([nextPosition, journalEnd]).toEqual([2, undefined]);
  });

  test("never outlives the records before it in a power cut", async () => {
    const { disk } = await prepared();
    const { store } = await open(disk.afterPowerCut({ survives: (index) => index === disk.history.length - 1 }));
    expect(await store.load("a")).toMatchObject({ nextPosition: 2, journalEnd: { position: 2 } });
  });
});

test.each<GroupCommit>([{ snapshots: [large(2)] }, { deletions: [meta("a", 0, 2)] }, { forgotten: ["a"] }])(
  "both records are removed with their snapshot (%#)",
  async (commit) => {
    const { store, notes } = await prepared();
    expect(await notes()).toHaveLength(2);
    await store.commit(commit);
    expect(await notes()).toEqual([]);
  },
);

test("earlier events are loaded with their snapshot for a week", async () => {
  const { store, disk } = await prepared();
  await store.close();
  const found = [];
  for (const now of [6 * DAY, 7 * DAY]) {
    const { store: started } = await open(disk, now);
    await started.writeNode({ nodeId: "n", starts: 1, clean: false, peers: [] });
    await started.close();
    await started.open();
    const stored = (await started.load("a"))?.earlier;
    found.push(stored && [stored.vector.toJSON(), [...stored.bytes]]);
    await started.close();
  }
  expect(found).toEqual([[earlier.vector.toJSON(), [1, 2, 3]], undefined]);
});
