import { describe, expect, it } from "vitest";
import { memoryStorage } from "../../backends/memory.ts";
import type { GroupId } from "../../group-id.ts";
import { createGroupStore } from "../group-store.ts";
import type { GroupStorage } from "../storage-types.ts";
import { noteKey } from "./group-note.ts";

const note = (id: GroupId, name: string, byte?: number) => ({
  id,
  name,
  bytes: byte === undefined ? undefined : Uint8Array.of(byte),
});

async function list(store: GroupStorage, prefix: string, id?: GroupId): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const page of store.listNotes?.(id === undefined ? { prefix } : { prefix, id }) ?? []) {
    found.push(...page.map((each) => [each.id, each.name, ...(each.bytes ?? [])]));
  }
  return found;
}

describe("notes of groups", () => {
  it("are listed by prefix and group, replaced and removed, and outlast their group", async () => {
    await using store = createGroupStore(memoryStorage());
    await store.open();
    await store.commit({ notes: [note("g", "w2", 2), note("g", "w1", 1), note(["g", 1], "w1", 3), note("g", "a", 4)] });
    await store.commit({ forgotten: ["g"], notes: [note("g", "w2"), note("g", "a", 5)] });
    expect(await list(store, "w")).toEqual([
      ["g", "w1", 1],
      [["g", 1], "w1", 3],
    ]);
    expect(await list(store, "w2", "g")).toEqual([]);
    expect(await list(store, "w1", ["g", 1])).toEqual([[["g", 1], "w1", 3]]);
    expect(await list(store, "a", "g")).toEqual([["g", "a", 5]]);
  });

  it("are left out when damaged, and need a valid name", async () => {
    const backend = memoryStorage();
    await using store = createGroupStore(backend);
    await store.open();
    await store.commit({ notes: [note("g", "w1", 1), note("g", "w2", 2)] });
    await backend.write([{ op: "put", key: noteKey("g", "w1"), value: Uint8Array.of(1, 2, 3, 4, 5, 6) }]);
    expect(await list(store, "w")).toEqual([["g", "w2", 2]]);
    for (const name of ["", "a!", "a b"]) {
      await expect(store.commit({ notes: [note("g", name, 1)] })).rejects.toThrow(TypeError);
    }
  });
});
