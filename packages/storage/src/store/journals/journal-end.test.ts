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

  test.each(["missing", "damaged"])("does not describe the record that takes the place of a %s one", async (kind) => {
    const { store: former, backend, disk } = await prepared();
    const [{ log, last } = { log: "", last: 0 }] = await collect(backend.listLogs());
    await backend.write([{ op: "truncate", log, from: last, upto: last + 1 }]);
    if (kind === "damaged") await backend.write([{ op: "append", log, seq: last, value: new Uint8Array(9) }]);
    await former.close();
    const { store } = await open(disk);
    expect((await store.load("a"))?.nextPosition).toBe(1);
    await store.commit({ records: [{ ...record("a", 1), count: 5 }], repaired: ["a"] });
    await store.close();
    expect(await listedEnd((await open(disk)).store)).toBeUndefined();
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
