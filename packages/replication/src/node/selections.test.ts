import { VersionVector, createActor, gCounter } from "@coppice/crdt";
import { type GroupStorage, createGroupStore, encodeGroupId, memoryStorage } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, it } from "vitest";
import type { Node } from "../roles/member/node.ts";
import { Ghost, Grove, altered, gossip, increments, notes } from "./nodes.test-support.ts";

const DURABLE = { durable: true, sync: true };
const doc = (name: string | number): [string, string | number] => ["notes", name];

/** Writes `count` notes on a node, each with its name as text. */
async function write(node: Node, count: number, domain = "notes"): Promise<void> {
  for (let index = 0; index < count; index++) {
    using note = await node.open([domain, index], notes);
    note.mutate((map) => map.set("text", `${domain} ${index}`));
  }
}

const known = (node: Node): string[] => [...node.groups({ sorted: true })].map(({ id }) => String(id));

describe("a node that replicates single groups", () => {
  it("has the content of what it opens, and nothing else", async () => {
    await using grove = new Grove();
    const full = await grove.start("full");
    await write(full, 20);
    const phone = await grove.start("phone", ["full"], { replicate: "opened" });
    const note = await phone.open(doc(7), notes);
    expect(note.value()).toEqual({ text: "notes 7" });
    expect(known(phone)).toEqual(["notes,7"]);
    expect(full.members(doc(7))).toEqual(["full", "phone"]);
    expect(full.members(doc(8))).toEqual(["full"]);
    const there = await full.open(doc(7), notes);
    there.mutate((map) => map.set("from", "full"));
    note.mutate((map) => map.set("by", "phone"));
    await expect.poll(() => note.value()).toEqual({ text: "notes 7", from: "full", by: "phone" });
    await expect.poll(() => there.value()).toEqual(note.value());
    expect((await phone.open(doc("new"), notes)).value()).toEqual({});
    await expect(phone.open(doc(3), gCounter)).rejects.toMatchObject({ code: "TYPE_CONFLICT" });
  });

  it("lets go of what is closed, and brings it up to date when it is opened again", async () => {
    await using grove = new Grove();
    const full = await grove.start("full");
    const phone = await grove.start("phone", ["full"], { replicate: "opened" });
    const there = await full.open(doc(1), notes);
    const note = await phone.open(doc(1), notes);
    note.mutate((map) => map.set("by", "phone"));
    // It is held until its write has arrived.
    note.close();
    await expect.poll(() => there.value()).toEqual({ by: "phone" });
    await expect.poll(() => full.members(doc(1))).toEqual(["full"]);
    there.mutate((map) => map.set("later", "yes"));
    await full.sync();
    const again = await phone.open(doc(1), notes);
    await again.synced();
    expect(again.value()).toEqual({ by: "phone", later: "yes" });
  });

  it("holds what is pinned, also new groups below it, and after a restart", async () => {
    await using grove = new Grove();
    const full = await grove.start("full");
    await write(full, 3);
    await write(full, 3, "other");
    const storage = memoryStorage();
    const phone = await grove.start("phone", ["full"], { replicate: [["other", 2]], storage });
    await phone.pin(["notes"]);
    await expect.poll(() => known(phone)).toEqual(["notes,0", "notes,1", "notes,2", "other,2"]);
    await write(full, 5);
    await expect.poll(() => known(phone)).toHaveLength(6);
    await phone.unpin(["notes"]);
    await phone.pin(doc(4));
    await grove.stop("phone");
    const later = await full.open(doc(4), notes);
    later.mutate((map) => map.set("later", "yes"));
    const again = await grove.start("phone", ["full"], { replicate: "opened", storage });
    await expect.poll(() => full.members(doc(4))).toEqual(["full", "phone"]);
    await expect.poll(() => again.group(doc(4))?.digest).toBe(full.group(doc(4))?.digest);
    expect(full.members(doc(0))).toEqual(["full"]);
  });

  it("finds what differs below a prefix of many groups, and deletions", { tags: "deep" }, async () => {
    await using grove = new Grove();
    const full = await grove.start("full");
    await write(full, 600);
    const storage = memoryStorage();
    const phone = await grove.start("phone", ["full"], { replicate: [["notes"]], storage });
    await expect.poll(() => known(phone).length).toBe(600);
    await grove.stop("phone");
    await write(full, 2);
    await full.delete(doc(599));
    const again = await grove.start("phone", ["full"], { replicate: [["notes"]], storage });
    await expect.poll(() => known(again).length).toBe(599);
    await expect.poll(() => again.group(doc(1))?.digest).toBe(full.group(doc(1))?.digest);
    await expect.poll(() => again.peers()[0]?.differingGroups).toBe(0);
  });

  it("keeps selecting what has own writes that no peer has, also after a restart and a snapshot", async () => {
    await using grove = new Grove();
    const backend = memoryStorage();
    // As if it outlived the process.
    const durable = (): GroupStorage => altered(createGroupStore(backend), { durability: () => DURABLE });
    const phone = await grove.start("phone", [], { replicate: "opened", storage: durable() });
    const note = await phone.open(doc(1), notes);
    note.mutate((map) => map.set("by", "phone"));
    note.close();
    await expect(phone.forget(doc(1))).rejects.toMatchObject({ code: "NOT_REPLICATED" });
    await grove.stop("phone");
    const full = await grove.start("full", [], { storage: new SimulatedDisk().backend() });
    const again = await grove.start("phone", ["full"], { replicate: "opened", storage: durable() });
    await expect.poll(() => full.group(doc(1))?.events).toBe(1);
    await expect.poll(() => full.members(doc(1))).toEqual(["full"]);
    await again.forget(doc(1));
    expect(known(again)).toEqual([]);
    expect((await again.open(doc(1), notes)).value()).toEqual({ by: "phone" });
    await expect(again.forget(doc(1))).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
  });

  it.each(["opened", [["notes"]]] as const)(
    "finds a deleted group created again, replicating %j",
    async (replicate) => {
      await using grove = new Grove();
      const full = await grove.start("full");
      await write(full, 1);
      const options = { replicate, storage: memoryStorage() };
      const phone = await grove.start("phone", ["full"], options);
      (await phone.open(doc(0), notes)).close();
      await phone.delete(doc(0));
      await expect.poll(() => known(full)).toEqual([]);
      await expect(phone.open(doc(0), notes)).rejects.toMatchObject({ code: "GROUP_DELETED" });
      await expect.poll(() => full.members(doc(0))).toHaveLength(replicate === "opened" ? 1 : 2);
      await grove.stop("phone");
      await (await full.open(doc(0), notes, { recreate: true })).mutate((map) => map.set("life", "second"));
      const note = await (await grove.start("phone", ["full"], options)).open(doc(0), notes);
      await note.synced();
      expect(note.value()).toEqual({ life: "second" });
    },
  );

  it("tells of a closed group that it deleted without a link", async () => {
    await using grove = new Grove();
    const full = await grove.start("full");
    await write(full, 1);
    const options = { replicate: "opened", storage: memoryStorage() } as const;
    const phone = await grove.start("phone", ["full"], options);
    (await phone.open(doc(0), notes)).close();
    await phone.disconnect("full");
    await phone.delete(doc(0));
    await grove.stop("phone");
    await grove.start("phone", ["full"], options);
    await expect.poll(() => known(full)).toEqual([]);
  });

  it("meets others of its kind in what both hold", async () => {
    await using grove = new Grove();
    const phone = await grove.start("phone", [], { replicate: [["notes"]] });
    const tablet = await grove.start("tablet", ["phone"], { replicate: "opened" });
    await write(phone, 3);
    const note = await tablet.open(doc(1), notes);
    await note.synced();
    expect(note.value()).toEqual({ text: "notes 1" });
    note.mutate((map) => map.set("by", "tablet"));
    const there = await phone.open(doc(1), notes);
    await expect.poll(() => there.value()).toEqual({ text: "notes 1", by: "tablet" });
    expect(known(tablet)).toEqual(["notes,1"]);
  });

  it("asks a node that knows no selections for what is open", async () => {
    await using grove = new Grove();
    const phone = await grove.start("phone", [], { replicate: "opened" });
    const id = doc(1);
    const counter = await phone.open(id, gCounter);
    const ghost = new Ghost(grove, "old");
    await ghost.haunt("phone");
    const actor = createActor(new Uint8Array(8), new Uint8Array(8).fill(1));
    await expect
      .poll(() =>
        ghost.heard("vector").some(({ group, intent }) => group.key === encodeGroupId(id) && intent === "ask"),
      )
      .toBe(true);
    expect(ghost.heard("sums")).toEqual([]);
    ghost.say(gossip(id, increments(actor, 1, 2)), gossip(doc(2), increments(actor, 1, 2)));
    await expect.poll(() => counter.value()).toBe(2);
    expect(known(phone)).toEqual(["notes,1"]);
    expect(new VersionVector(ghost.heard("vector")[0]?.vector ?? []).size).toBe(0);
    await ghost.leave();
  });

  it("refuses options that contradict each other, and what other nodes cannot do", async () => {
    await using grove = new Grove();
    const invalid = expect.objectContaining({ code: "INVALID_OPTIONS" });
    await expect(grove.start("a", [], { replicate: "opened", domains: ["notes"] })).rejects.toEqual(invalid);
    await expect(grove.start("a", [], { replicate: "opened", durability: "snapshot" })).rejects.toEqual(invalid);
    await expect(grove.start("a", [], { replicate: "all" as "opened" })).rejects.toEqual(invalid);
    const full = await grove.start("full");
    await write(full, 1);
    await expect(full.pin(["notes"])).rejects.toEqual(invalid);
    await expect(full.forget(doc(0))).rejects.toEqual(invalid);
  });
});
