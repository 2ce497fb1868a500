import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "@coppice/replication";
import { StorageBackend } from "@coppice/storage";
import { expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { defineTable, model, openMap } from "../index.ts";

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "coppice-map-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** Whether the last thing that a call has asked of a backend was a sync. */
async function endsSynced(call: () => Promise<unknown>): Promise<boolean> {
  using write = vi.spyOn(StorageBackend.prototype, "write");
  using sync = vi.spyOn(StorageBackend.prototype, "sync");
  await call();
  const [wroteAt = 0, syncedAt = 0] = [write, sync].map(({ mock }) => mock.invocationCallOrder.at(-1));
  expect(wroteAt).toBeGreaterThan(0);
  return syncedAt > wroteAt || write.mock.lastCall?.[1]?.sync === true;
}

test.for([
  [{}, true],
  [{ durability: "log" }, false],
] as const)("with the options %j, whether a map and a model sync each write is %s", async ([options, isSynced]) => {
  await using map = await openMap(folder(), options);
  const Note = model(defineTable({ name: "notes", key: "id", schema: z.object({ id: z.string() }) }));
  await using _ = await Note.open(folder(), options);
  for (const call of [() => map.set("a", 1), () => map.update("a", () => 2), () => new Note({ id: "a" }).save()])
    expect(await endsSynced(call)).toBe(isSynced);
});

test("a map syncs its writes although the owner of its storage has chosen log", async () => {
  const path = folder();
  await using _ = await openMap(path, { durability: "log" });
  await using map = await openMap(path);
  for (const call of [() => map.set("a", 1), () => map.update("a", () => 2), () => map.delete("a")])
    expect(await endsSynced(call)).toBe(true);
});

test("a map refuses an unknown durability, and any for a node", async () => {
  await using node = await createNode({});
  await expect(openMap(node, { durability: "log" })).rejects.toThrow("a node has its own durability");
  await expect(openMap("memory:", { durability: "snapshot" as never })).rejects.toThrow('"sync" or "log"');
});
