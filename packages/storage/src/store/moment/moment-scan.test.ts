// @module-tag deep
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { memoryStorage } from "../../backends/memory.ts";
import { resolveStorage } from "../../backends/registry/index.ts";
import { StorageError } from "../../error.ts";
import { type GroupId, encodeGroupId } from "../../group-id.ts";
import { type ExportOptions, exportGroups } from "../../transfer/export.ts";
import { createDomains } from "../domains.ts";
import { recordKey } from "../formats/store-keys.ts";
import { meta, openStore, record, snapshot } from "../group-store.test-support.ts";
import type { GroupStorage } from "../storage-types.ts";
import { FormerContents } from "./former-contents.ts";
import { KEPT_BYTES_MAX } from "./moment-scans.ts";

/** Each domain has more than one page. */
const IDS: GroupId[] = ["a", "b"].flatMap((domain) => Array.from({ length: 600 }, (_, index) => [domain, index]));
const LAST: GroupId = ["b", 599];

async function advance(store: GroupStorage, ids: readonly GroupId[], position: number): Promise<void> {
  await store.commit({ records: ids.map((id) => record(id, position)) });
  await store.commit({ snapshots: ids.map((id) => snapshot(id, position + 1)) });
}

async function fill(store: GroupStorage): Promise<GroupStorage> {
  onTestFinished(() => store.close());
  await store.commit({ created: IDS.map((id) => meta(id)) });
  for (const position of [0, 1]) await advance(store, IDS, position);
  return store;
}

async function onEngines(...engines: string[]): Promise<GroupStorage> {
  const path = await mkdtemp(join(tmpdir(), "coppice-moment-"));
  onTestFinished(() => rm(path, { recursive: true }));
  const [adapter = memoryStorage(), other] = await Promise.all(
    engines.map((name) => resolveStorage(`${name}:${join(path, name)}`)),
  );
  const domains = createDomains({ adapter });
  if (other !== undefined) domains.configureDomain("b", { adapter: other });
  await domains.open();
  return await fill(domains);
}

/** The export of a storage without `scanMoment`, which reads each history by itself. */
async function oneByOne(store: GroupStorage, options: ExportOptions): Promise<string> {
  const source = {
    row: store.row.bind(store),
    load: store.load.bind(store),
    loadGroups: store.loadGroups.bind(store),
    history: store.history.bind(store),
  };
  return (await buffer(exportGroups(source, options))).toString("hex");
}

/** Takes the first chunk, and returns a function that reads the whole export. */
async function begin(store: GroupStorage, options: ExportOptions): Promise<() => Promise<string>> {
  const chunks = exportGroups(store, options);
  const header = (await chunks.next()).value as Uint8Array;
  return async () => Buffer.concat([header, await buffer(chunks)]).toString("hex");
}

async function changeInEveryWay(store: GroupStorage): Promise<void> {
  const every = (offset: number): GroupId[] => IDS.filter((_, index) => index % 6 === offset);
  await store.commit({ records: every(0).map((id) => record(id, 2)), created: [meta(["b", 550, "new"])] });
  for (const position of [2, 3]) await advance(store, every(1), position);
  await store.commit({ deletions: every(2).map((id) => meta(id, 0, 2)), forgotten: every(5) });
  await store.commit({ snapshots: every(3).map((id) => snapshot(id, 1, 0, 3)) });
}

test.each([[[]], [["level", "lmdb"]]])(
  "exports and backups on %j hold the moment of their start",
  { tags: "deep" },
  async (engines) => {
    const store = await onEngines(...engines);
    const kinds: ExportOptions[] = [{}, { history: true }, { history: true, prefix: ["b"] }];
    const expected = await Promise.all(kinds.map((options) => oneByOne(store, options)));
    const stalled = await Promise.all(kinds.map((options) => begin(store, options)));
    const racing = (await begin(store, { history: true }))();
    await changeInEveryWay(store);
    expect(await racing).toBe(expected[1]);
    expect(await Promise.all(stalled.map((finish) => finish()))).toEqual(expected);
    expect(await (await begin(store, { history: true }))()).toBe(await oneByOne(store, { history: true }));
  },
);

test("a backup calls the engine for each page, and not for each group", async () => {
  const { store, backend } = await openStore();
  await (await fill(store)).commit({ records: IDS.slice(300).map((id) => record(id, 2)) });
  const reads = (["getMany", "readLog", "readLogs"] as const).map((name) => vi.spyOn(backend, name));
  await buffer(exportGroups(store, { history: true }));
  expect(reads.reduce((sum, read) => sum + read.mock.calls.length, 0)).toBeLessThan(15);
});

test("a backup that was broken off keeps nothing", async () => {
  const { store, backend } = await openStore();
  for await (const _ of exportGroups(await fill(store), { history: true })) break;
  const readLogs = vi.spyOn(backend, "readLogs");
  await advance(store, [LAST], 2);
  expect(readLogs).not.toHaveBeenCalled();
});

test.each(["too much was replaced", "failed to read"])(
  "writes and backup go on, with a warning: %s",
  async (reason) => {
    const { store, backend } = await openStore();
    const finish = await begin(await fill(store), { history: true });
    onTestFinished(() => void vi.restoreAllMocks());
    const warnings = [vi.spyOn(console, "warn").mockReturnValue(), vi.spyOn(process, "emitWarning").mockReturnValue()];
    if (reason === "failed to read") vi.spyOn(backend, "readLogs").mockRejectedValueOnce(new StorageError("IO", "no"));
    else vi.spyOn(FormerContents.prototype, "bytes", "get").mockReturnValue(KEPT_BYTES_MAX + 1);
    await advance(store, [LAST], 2);
    expect(await finish()).toBe(await oneByOne(store, { history: true }));
    expect(JSON.stringify(warnings.map(({ mock }) => mock.calls))).toContain(reason);
  },
);

test("a damaged group on a full disk is backed up as its repair would leave it", { tags: "deep" }, async () => {
  const { store, backend } = await openStore();
  await fill(store);
  await backend.write([{ op: "put", key: recordKey(encodeGroupId(LAST), 0), value: new Uint8Array(40) }]);
  const write = vi.spyOn(backend, "write").mockRejectedValue(new StorageError("FULL", "the disk is full"));
  const backup = await (await begin(store, { history: true }))();
  write.mockRestore();
  expect(backup).toBe(await oneByOne(store, { history: true }));
});
