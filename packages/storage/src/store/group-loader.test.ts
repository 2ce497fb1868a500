import { describe, expect, it, vi } from "vitest";
import { SimulatedDisk } from "../testing/simulated-disk.ts";
import { writeSeal } from "../checksum.ts";
import { recordSeed } from "./formats/group-record.ts";
import { collect, meta, type Opened, openStore, record, snapshot } from "./group-store.test-support.ts";

const IDS = ["a", "b", "c"];

/** A store that has listed three groups with a journal tail. */
async function afterCrash(): Promise<Opened> {
  const disk = new SimulatedDisk();
  const { store } = await openStore(disk.backend());
  await store.commit({ created: IDS.map((id) => meta(id)), records: IDS.map((id, index) => record(id, 0, index + 1)) });
  const opened = await openStore(disk.clone().backend());
  await collect(opened.store.listGroups({ journalled: true }));
  return opened;
}

describe("groups that are loaded in one turn", () => {
  it("take one read of journals after a listing, and none of records", async () => {
    const { store, backend } = await afterCrash();
    const [getMany, readLogs] = [vi.spyOn(backend, "getMany"), vi.spyOn(backend, "readLogs")];
    const groups = await Promise.all(IDS.map((id) => store.load(id)));
    expect(groups.map((group) => group?.nextPosition)).toEqual([1, 2, 3]);
    expect(getMany.mock.calls.flat(2)).toEqual([]);
    expect(readLogs).toHaveBeenCalledOnce();
  });

  it("show what was written since the listing", async () => {
    const { store } = await afterCrash();
    await store.commit({ snapshots: [snapshot("a", 1)], deletions: [meta("b", 2, 2)] });
    const groups = await Promise.all(IDS.map((id) => store.load(id)));
    expect(groups).toMatchObject([{ snapshot: { journalPosition: 1 }, records: [] }, undefined, { nextPosition: 3 }]);
  });

  it("do not fail with one that cannot be read", async () => {
    const { store, backend } = await afterCrash();
    await store.load("a");
    const value = Uint8Array.from((await backend.get("csa!0")) ?? []).fill(99, 0, 1);
    writeSeal(value, recordSeed("sa!"));
    await backend.write([{ op: "put", key: "csa!0", value }]);
    expect(await Promise.allSettled(IDS.map((id) => store.load(id)))).toMatchObject([
      { reason: { code: "UNSUPPORTED_FORMAT" } },
      { value: { nextPosition: 2 } },
      { value: { nextPosition: 3 } },
    ]);
  });
});
