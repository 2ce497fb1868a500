// The list of the writes in a state that is set aside.
import {
  type SetAsideGroup,
  createGroupStore,
  createNode,
  createUndoManager,
  exportGroups,
  importGroups,
  sealedLog,
} from "coppice";
import { defineTable, openTable, setAsideWrites, transact, unchecked } from "coppice/collections";
import { sealed } from "coppice/sealed";
import { SimulatedDisk } from "coppice/testing";
import { yjsDoc } from "coppice/yjs";
import { expect, it } from "vitest";
import { renewal } from "../restores/restored.ts";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { CARDS, SERVER, type Site, onSite, rowsOf } from "./site.ts";

it.for([
  { unsent: ["unsent"], reloads: false },
  { unsent: ["unsent"], reloads: true },
  { unsent: [], reloads: true },
  { unsent: ["unsent"], reloads: false, mayRead: false },
  { unsent: ["unsent"], reloads: true, mayRead: false },
  // Another member may still supply the lost write.
  { unsent: ["unsent"], reloads: false, isSole: false },
])(
  "lists a confirmed write that a sole server has lost and the user may not send again: %j",
  ({ unsent, reloads, isSole = true, mayRead = true }) =>
    onSite(async (site) => {
      site.isSole = isSole;
      let level = "write";
      site.access = { identify: (id) => ({ id, rules: level === "none" ? {} : { [level]: [["cards"]] } }) };
      await site.serve();
      let ann = await site.open("ann");
      await ann.cards.put({ board: "p", id: "kept" });
      await site.rest();
      const backup = await site.backup("server");
      await ann.cards.put({ board: "p", id: "lost" });
      await site.rest();
      await ann.node.disconnect("server");
      for (const id of unsent) await ann.cards.put({ board: "p", id });
      if (reloads) await site.close("ann");
      level = mayRead ? "read" : "none";
      await site.serve(backup);
      if (reloads) ann = await site.open("ann");
      else await ann.node.connect(SERVER);
      await sleep(2000);
      await site.rest();
      const writes = (await ann.node.listSetAside()).flatMap((state) => setAsideWrites(CARDS, state));
      expect(writes.map(({ keys }) => String(keys[0]?.[1])).sort()).toEqual(isSole ? ["lost", ...unsent] : unsent);
    }),
);

const secrets = defineTable({
  name: "values",
  key: "id",
  schema: unchecked<{ id: string }>(),
  wrap: (type) => sealed(type, [new Uint8Array(32).fill(7)]),
});

it("lists the keys of an encrypted undo and redo that fail with their step", () =>
  onSite(async (site) => {
    site.types.push(sealedLog);
    await site.serve();
    const { node, cards } = await site.open("ann");
    const table = await openTable(node, secrets);
    await table.put({ id: "first" });
    await site.rest();
    await node.disconnect("server");
    const history = createUndoManager(table);
    await transact(() => void [table.put({ id: "x" }), cards.put({ board: "p", id: "x", title: "bad" })]);
    await history.undo();
    await history.redo();
    await node.connect(SERVER);
    await site.rest();
    const state = await node.readSetAside(["values"], 1);
    expect(state?.writes?.map(({ keys }) => keys)).toEqual([["x"], ["x"], ["x"]]);
  }));

it("lists the keys of an encrypted table only to a reader that can decrypt it", () =>
  onSite(async (site) => {
    let level = "write";
    site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"], ["values"]] } }) };
    site.types.push(sealedLog);
    await site.serve();
    const { node } = await site.open("ann");
    const table = await openTable(node, secrets);
    await table.put({ id: "first" });
    await site.rest();
    await node.disconnect("server");
    await table.put({ id: "second" });
    await table.delete("first");
    level = "read";
    await node.connect(SERVER);
    await site.rest();
    const keysIn = (states: (SetAsideGroup | undefined)[]) =>
      states.flatMap((state) => (state ? setAsideWrites(secrets, state) : [])).map(({ keys }) => keys);
    const { id, epoch } = (await node.listSetAside())[0] as SetAsideGroup;
    expect(keysIn([await node.readSetAside(id, epoch)])).toEqual([["second"], ["first"]]);

    const reloaded = (await site.open("ann")).node;
    const [state] = await reloaded.listSetAside();
    expect(state?.writes?.map(Object.keys)).toEqual(Array(2).fill(["id", "time", "keys", "reason", "code"]));
    expect(keysIn([state])).toEqual([[], []]);
    const content = await reloaded.readSetAside(id, epoch, undefined, secrets.type);
    expect(keysIn([content])).toEqual([["second"], ["first"]]);
  }));

it("a transaction that counts resolves, although a write is refused in a group that it has left unchanged", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll([
      { board: "p", id: "x", title: "same" },
      { board: "q", id: "w" },
    ]);
    const { node, cards } = await site.open("ann");
    await site.rest();
    await node.disconnect("server");
    await cards.put({ board: "p", id: "y", title: "bad" });
    const write = transact(
      () => {
        cards.put({ board: "p", id: "x", title: "same" });
        cards.put({ board: "q", id: "z" });
      },
      { ack: { replicas: 1 }, timeoutMs: 60_000 },
    );
    await node.connect(SERVER);
    await write;
    expect(rowsOf(site.server).toSorted()).toEqual(["p.x", "q.w", "q.z"]);
  }));

it.for(["p", "q"])(
  "a transaction with an empty range resolves if it counts in %s, although an earlier write is refused",
  (board) =>
    onSite(async (site) => {
      await site.serve();
      const { node, cards } = await site.open("ann");
      await cards.put({ board, id: "x" });
      await site.rest();
      await node.disconnect("server");
      await cards.put({ board: "p", id: "a", title: "bad" });
      const write = transact(
        () => {
          cards.deleteAll({ eq: ["p"], gte: "z" });
          cards.change([board, "x"], ({ n }) => n.increment());
        },
        { ack: { replicas: 1 }, timeoutMs: 60_000 },
      );
      await node.connect(SERVER);
      await write;
      expect(site.server.cards.get([board, "x"])?.n).toBe(1);
    }),
);

/** Starts a new epoch of each group, with the content that it has now. */
async function renew(site: Site, atMs?: number): Promise<void> {
  const [source, disk] = [await site.backup("server"), await site.backup("server")];
  const [from, to] = [createGroupStore(source.backend()), createGroupStore(disk.backend())];
  for (const store of [from, to]) await store.open();
  await importGroups(to, exportGroups(from), renewal(atMs));
  for (const store of [from, to]) await store.close();
  await site.serve(disk);
}

it.for(
  ["write", "read"].flatMap((level) => [
    { level, isConfirmed: false, unsent: [] },
    { level, isConfirmed: false, unsent: ["unsent"] },
    { level, isConfirmed: true, unsent: [] },
  ]),
)("does not set aside a write that a restore has kept: %j", ({ level, isConfirmed, unsent }) =>
  onSite(async (site) => {
    site.access = { onWrite: () => (isConfirmed ? undefined : void node.disconnect("server")) };
    await site.serve();
    const { node, cards } = await site.open("ann");
    await cards.put({ board: "p", id: "kept" });
    await sleep(3000);
    for (const id of unsent) await cards.put({ board: "p", id });
    await site.close("ann");
    site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"]] } }) };
    await renew(site);
    const ann = await site.open("ann");
    await site.rest();
    expect(rowsOf(ann)).toEqual(["p.kept"]);
    const lists = (await ann.node.listSetAside()).map((state) => setAsideWrites(CARDS, state).map(({ keys }) => keys));
    expect(lists).toEqual(unsent.map((id) => [[["p", id]]]));
    expect(site.notices.filter((notice) => /WRITE_REFUSED|SET_ASIDE/.test(notice))).toHaveLength(unsent.length);
  }),
);

it.for(["is busy", "is closed", "is forbidden by now"])(
  "acknowledges a write that a restore has kept, in a group that %s",
  (situation) =>
    onSite(async (site) => {
      const cut = (): void => {
        site.network.reset("ann", "server");
        void node.disconnect("server");
      };
      site.access = { onWrite: cut };
      await site.serve();
      await site.server.cards.put({ board: "p", id: "first" });
      const { node, cards } = await site.open("ann", {
        onNotice: ({ code }) => (code === "EPOCH_SUPERSEDED" && situation === "is closed" ? cut() : undefined),
      });
      await site.rest();
      const write = transact(() => void cards.put({ board: "p", id: "kept" }), {
        ack: { replicas: 1 },
        timeoutMs: 60_000,
      });
      await sleep(3000);
      if (situation === "is closed") cards.close();
      site.access = situation === "is forbidden by now" ? { identify: (id) => ({ id, rules: {} }) } : {};
      await renew(site);
      void node.connect(SERVER);
      // Pushed events then announce the restore.
      for (let i = 0; situation === "is busy" && i < 100; i++, await sleep(2))
        void site.server.cards.put({ board: "p", id: "first", title: String(i) });
      await sleep(5000);
      await node.connect(SERVER);
      await write;
      expect(await node.listSetAside()).toEqual([]);
    }),
);

it.for([
  { isRenewed: true, isForbidden: false },
  { isRenewed: true, isForbidden: true },
  { isRenewed: false, isForbidden: true },
])("a restored device does not list a write whose copy the server has: %j", ({ isRenewed, isForbidden }) =>
  onSite(async (site) => {
    await site.serve();
    site.isOffline = true;
    const { node, cards } = await site.open("ann");
    await cards.put({ board: "p", id: "refused", title: "bad" });
    await cards.put({ board: "p", id: "kept" });
    const backup = await site.backup("ann");
    await node.connect(SERVER);
    await site.rest();
    await site.close("ann");
    await sleep(70_000);
    if (isForbidden) site.access = { identify: (id) => ({ id, rules: {} }) };
    await (isRenewed ? renew(site) : site.serve());
    site.disks.set("ann", backup);
    site.isOffline = false;
    const ann = await site.open("ann");
    await site.rest();
    expect(rowsOf(ann)).toEqual(isForbidden ? [] : ["p.kept"]);
    const listed = (await ann.node.listSetAside()).flatMap((state) => setAsideWrites(CARDS, state));
    expect(listed.map(({ keys }) => keys)).toEqual([[["p", "refused"]]]);
  }),
);

it("rejects an unsent write to a restored group that has nothing in common with the device's", () =>
  onSite(async (site) => {
    await site.serve();
    const { node, cards } = await site.open("ann");
    await site.rest();
    await node.disconnect("server");
    const outcome = transact(() => void cards.put({ board: "p", id: "unsent" }), {
      ack: { replicas: 1 },
      timeoutMs: 60_000,
    }).catch(({ code }: { code: string }) => code);
    await site.server.cards.put({ board: "p", id: "restored" });
    await sleep(30_000);
    await renew(site, Date.now() - 20_000);
    await node.connect(SERVER);
    expect(await outcome).toBe("FORBIDDEN");
    expect(await node.listSetAside()).toHaveLength(1);
  }));

it.for(["restarts", "creates it again"].flatMap((server) => [[], ["unsent"]].map((unsent) => ({ server, unsent }))))(
  "keeps a deleted group after a reload only for unsent writes: %j",
  ({ server, unsent }) =>
    onSite(async (site) => {
      await site.serve();
      const { node, cards } = await site.open("ann");
      await cards.put({ board: "p", id: "confirmed" });
      await site.rest();
      await node.disconnect("server");
      for (const id of unsent) await cards.put({ board: "p", id });
      await site.close("ann");
      await site.server.node.delete(["cards", "p"]);
      if (server === "restarts") await site.serve();
      else await site.server.node.open(["cards", "p"], CARDS.type, { recreate: true });
      const ann = await site.open("ann");
      await site.rest();
      expect(rowsOf(ann)).toEqual([]);
      expect(await ann.node.listSetAside()).toHaveLength(unsent.length);
    }),
);

it.for(["restored", "created again"].flatMap((how) => [true, false].map((isOpen) => ({ how, isOpen }))))(
  "work without a transport arrives in a later epoch: %j",
  ({ how, isOpen }) =>
    onSite(async (site) => {
      await site.serve();
      await site.server.cards.put({ board: "p", id: "old" });
      if (how === "restored") await renew(site);
      else {
        await site.server.node.delete(["cards", "p"]);
        await site.server.node.open(["cards", "p"], CARDS.type, { recreate: true });
      }
      await site.server.cards.put({ board: "p", id: "theirs" });
      const disk = new SimulatedDisk();
      site.disks.set("ann", disk);
      const guest = await createNode({ types: site.types, storage: disk.backend() });
      await (await openTable(guest, CARDS)).put({ board: "p", id: "mine", n: 1 });
      await guest.close();
      site.isOffline = true;
      const { node, cards } = await site.open("ann");
      if (!isOpen) cards.close();
      await node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      expect(site.server.cards.get(["p", "mine"])?.n).toBe(1);
      expect(rowsOf(site.server)).toContain("p.theirs");
      expect(await node.listSetAside()).toEqual([]);
    }),
);

it.for([false, true])(
  "a guest's subdocument is set aside if the account's root has ended; created again: %s",
  (lives) =>
    onSite(async (site) => {
      const [note, root] = [yjsDoc({ body: "text" }), ["values", "note"]];
      const page = [...root, "~subdocument", "home"];
      site.types.push(note);
      await site.serve();
      await (await site.server.node.open(root, note)).mutate(({ doc }) => doc.getText("body").insert(0, "theirs"));
      await site.server.node.delete(root);
      if (lives) (await site.server.node.open(root, note, { recreate: true })).close();
      const disk = new SimulatedDisk();
      site.disks.set("ann", disk);
      const guest = await createNode({ types: site.types, storage: disk.backend() });
      await (await guest.open(page, note)).mutate(({ doc }) => doc.getText("body").insert(0, "mine"));
      await guest.close();
      const { node } = await site.open("ann");
      expect(await site.rest(10_000)).toBe(true);
      expect((await node.listSetAside()).map(({ id }) => id)).toEqual([page]);
    }),
);
