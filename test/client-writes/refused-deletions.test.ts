// @module-tag deep
// What becomes of the writes before and after a client's deletion of a group, if the server refuses that deletion.
import { Readable } from "node:stream";
import { createGroupStore, digestOf, exportGroups, gCounter, importGroups } from "coppice";
import { importRows, openTable, setAsideWrites, transact } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { slowChannels } from "./browser.ts";
import { CARDS, type Device, SERVER, type Site, onSite, rowsOf } from "./site.ts";

const P = ["cards", "p"];
const ACK = { ack: { replicas: 1 }, timeoutMs: 99_000 };
const row = (place: string, title = "new") => ({ board: place.charAt(0), id: place.slice(1), title });

async function listed({ node }: Device): Promise<string[]> {
  const writes = (await node.listSetAside()).flatMap((state) => setAsideWrites(CARDS, state));
  return writes.flatMap(({ keys }) => keys.map((key) => key.join("."))).toSorted();
}

/** The server has `p.1` and `q.1`. It refuses the deletion of `p` if `isRefused`. */
function withRows<Result>(isRefused: boolean, run: (site: Site, ann: Device) => Promise<Result>): Promise<Result> {
  return onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll([row("p1", isRefused ? "kept" : "old"), row("q1", "old")]);
    const ann = await site.open("ann");
    await site.rest();
    const result = await run(site, ann);
    await site.close("ann");
    await site.server.node.close();
    return result;
  });
}

/** Returns the server's rows and the listed ones, after `write` has run offline. It may return a restarted device. */
function outcomeOf(isRefused: boolean, write: (ann: Device, site: Site) => Promise<Device | void>) {
  return withRows(isRefused, async (site, first) => {
    site.network.partition("ann", "server");
    site.isOffline = true;
    await sleep(50);
    const ann = (await write(first, site)) ?? first;
    site.network.heal();
    await ann.node.connect(SERVER);
    expect([await site.rest(), rowsOf(ann)]).toEqual([true, rowsOf(site.server)]);
    return [rowsOf(site.server).join(" "), (await listed(ann)).join(" ")];
  });
}

// These writes are not sent, because the deletion may have taken the place of parts of transactions. Until the refusal,
// the state waits in a note: applications would offer a set-aside one to the user.
it.for(["never", "before the deletion", "after the deletion"])(
  "unsent writes are set aside if the deletion of their group is refused, with a restart %s",
  async (restart) => {
    const write = async (first: Device, site: Site) => {
      await first.cards.put(row("p2"));
      const ann = restart === "before the deletion" ? await site.open("ann") : first;
      await ann.node.delete(P);
      expect(await ann.node.listSetAside()).toEqual([]);
      return restart === "after the deletion" ? await site.open("ann") : ann;
    };
    expect(await outcomeOf(true, write)).toEqual(["p.1 q.1", "p.2"]);
    expect(await outcomeOf(false, write)).toEqual(["q.1", ""]);
  },
);

it("the state has their values, and leaves the device once the deletion counts", async () => {
  for (const isRefused of [true, false])
    await withRows(isRefused, async (site, { node, cards }) => {
      site.network.partition("ann", "server");
      await cards.put(row("p2", "offline work"));
      await node.delete(P);
      site.network.heal();
      await node.connect(SERVER);
      await site.rest();
      const states = await node.listSetAside();
      const values = await Promise.all(states.map(({ id, epoch, serial }) => node.readSetAside(id, epoch, serial)));
      expect(values.map((state) => JSON.stringify(state?.value).includes("offline work"))).toEqual(
        isRefused ? [true] : [],
      );
      await site.close("ann");
      const backend = site.disks.get("ann")?.backend();
      await backend?.open();
      for await (const page of backend?.scan({ prefix: "mw" }) ?? [])
        for (const { value } of page) expect(new TextDecoder().decode(value)).not.toContain('"body"');
      await backend?.close();
    });
});

it("the writes of each epoch are listed after two deletions", async () => {
  const write = async ({ node, cards }: Device) => {
    await cards.put(row("p2"));
    await node.delete(P);
    await (await openTable(node, CARDS, { partition: "p", recreate: true })).put(row("p3"));
    await node.delete(P);
  };
  expect(await outcomeOf(true, write)).toEqual(["p.1 q.1", "p.2 p.3"]);
  expect(await outcomeOf(false, write)).toEqual(["q.1", ""]);
});

it("the writes of a closed group are listed", async () => {
  await withRows(false, async (site, first) => {
    const id = ["values", "sum"];
    const sum = await first.node.open(id, gCounter);
    await sum.mutate((counter) => counter.increment(1), ACK);
    site.network.partition("ann", "server");
    site.isOffline = true;
    await sum.mutate((counter) => counter.increment(10));
    await first.node.snapshot();
    const { node } = await site.open("ann");
    await node.delete(id);
    site.access = { identify: (user) => ({ id: user, rules: { write: [[]] } }) };
    await site.serve();
    site.network.heal();
    await node.connect(SERVER);
    await site.rest();
    const [state, ...others] = await node.listSetAside();
    expect([state?.writes?.length, others]).toEqual([1, []]);
    expect((await node.readSetAside(id, 1, state?.serial))?.value).toBe(11);
  });
});

it("a write whose confirmation the refused deletion has overtaken is acknowledged, and not listed", async () => {
  await withRows(true, async (site, ann) => {
    const written = transact(() => ann.cards.put(row("p2")), ACK);
    // The write has arrived, and its confirmation is on the way.
    await sleep(15);
    site.network.partition("ann", "server");
    await ann.node.delete(P);
    await sleep(3000);
    site.network.heal();
    await ann.node.connect(SERVER);
    await written;
    await site.rest();
    expect([rowsOf(site.server), await listed(ann)]).toEqual([["p.1", "p.2", "q.1"], []]);
  });
});

it.for([
  { isRefused: true, arrives: true, outcome: "ok", rows: ["p.1", "p.2", "q.1"], aside: [] },
  { isRefused: true, arrives: false, outcome: "FORBIDDEN", rows: ["p.1", "q.1"], aside: ["p.2"] },
  { isRefused: false, arrives: true, outcome: "FORBIDDEN", rows: ["q.1"], aside: [] },
])("a tab's promise waits for the deletion under a new leader: $isRefused, $arrives", async (course) => {
  using _ = slowChannels();
  await onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll([row("p1", course.isRefused ? "kept" : "old"), row("q1", "old")]);
    const [leader, tab] = [await site.openTab("ann"), await site.openTab("ann")];
    await site.rest();
    if (!course.arrives) site.network.partition("ann", "server");
    const written = transact(() => tab.cards.put(row("p2")), ACK).then(
      () => "ok",
      ({ code }) => code,
    );
    await sleep(5);
    site.network.partition("ann", "server");
    await tab.node.delete(P);
    await sleep(3000);
    await leader.node.close();
    await sleep(300);
    site.network.heal();
    await tab.node.connect(SERVER);
    await sleep(10_000);
    expect([await written, rowsOf(site.server), await listed(tab)]).toEqual([
      course.outcome,
      course.rows,
      course.aside,
    ]);
    for (const { node } of [tab, site.server]) await node.close();
  });
});

it.for(["before", "after"])(
  "a new leader acknowledges a moved write that was confirmed %s the deletion of its group",
  async (when) => {
    using channels = slowChannels();
    await onSite(async (site) => {
      await site.serve();
      await site.server.cards.put(row("p1"));
      const [leader, next, tab] = [await site.openTab("ann"), await site.openTab("ann"), await site.openTab("ann")];
      const { cards } = tab;
      await site.rest();
      site.network.partition("ann", "server");
      const added = transact(() => cards.change(["p", "1"], ({ n }) => n.increment(10)), ACK);
      await transact(() => [cards.put({ ...cards.getOrThrow(["p", "1"]), board: "r" }), cards.delete(["p", "1"])]);
      if (when === "after") await tab.node.delete(P);
      await sleep(50);
      channels.hold(2);
      site.network.heal();
      await leader.node.connect(SERVER);
      await sleep(2000);
      if (when === "before") await leader.node.delete(P);
      await sleep(2000);
      await leader.node.close();
      channels.drop();
      await next.node.connect(SERVER);
      await added;
      expect(site.server.cards.get(["r", "1"])?.n).toBe(10);
      for (const each of [tab, next, site.server]) await each.node.close();
    });
  },
);

// A retry would double the write in the move's target.
it("a write is acknowledged with the deletion, because a move may have carried it on", async () => {
  await withRows(false, async (site, { node, cards }) => {
    site.network.partition("ann", "server");
    const added = transact(() => cards.change(["p", "1"], ({ n }) => n.increment(10)), ACK);
    await transact(() => [cards.put({ ...cards.getOrThrow(["p", "1"]), board: "r" }), cards.delete(["p", "1"])]);
    await node.delete(P);
    site.network.heal();
    await node.connect(SERVER);
    await added;
    expect(site.server.cards.get(["r", "1"])?.n).toBe(10);
  });
});

it("a moved write is acknowledged with the deletion although the next epoch is rebased", async () => {
  await withRows(false, async (site, ann) => {
    site.network.partition("ann", "server");
    const written = transact(() => ann.cards.put(row("p2")), ACK);
    await transact(() => [ann.cards.delete(["p", "2"]), ann.cards.put(row("r2"))]);
    await ann.node.delete(P);
    await (await openTable(ann.node, CARDS, { partition: "p", recreate: true })).put(row("p3", "bad"));
    site.network.heal();
    await ann.node.connect(SERVER);
    await written;
    expect([await site.rest(), rowsOf(site.server), await listed(ann)]).toEqual([true, ["q.1", "r.2"], ["p.3"]]);
  });
});

it("a write that its author's deletion has discarded is not acknowledged", async () => {
  await withRows(false, async (site, ann) => {
    site.network.partition("ann", "server");
    const outcome = Promise.allSettled([transact(() => ann.cards.put(row("p2")), ACK)]);
    await ann.node.delete(P);
    await (await openTable(ann.node, CARDS, { partition: "p", recreate: true })).put(row("p3"));
    site.network.heal();
    await ann.node.connect(SERVER);
    expect(await outcome).toMatchObject([{ status: "rejected", reason: { code: "FORBIDDEN" } }]);
  });
});

it("a move that has arrived before a refused deletion is acknowledged", async () => {
  await withRows(true, async (site, ann) => {
    const { node, cards } = ann;
    await cards.put(row("p2"));
    await site.rest();
    const moved = transact(() => [cards.delete(["q", "1"]), cards.put(row("p3"))], ACK);
    await transact(() => [cards.delete(["p", "2"]), cards.put(row("r1"))]);
    await node.delete(["cards", "q"]);
    await openTable(node, CARDS, { partition: "q", recreate: true });
    await node.delete(P);
    await moved;
    await site.rest();
    expect([rowsOf(site.server), await listed(ann)]).toEqual([
      ["p.1", "p.2", "p.3"],
      ["p.2", "r.1"],
    ]);
  });
});

it("without a move, a write that the deletion has discarded is not acknowledged", async () => {
  await withRows(false, async (site, { node, cards }) => {
    site.network.partition("ann", "server");
    const outcome = transact(() => cards.put(row("p2")), ACK).catch(({ code }) => code);
    await node.delete(P);
    site.network.heal();
    await node.connect(SERVER);
    expect([await outcome, rowsOf(site.server)]).toEqual(["FORBIDDEN", ["q.1"]]);
  });
});

it("a deletion sets the unsent writes of another user aside", async () => {
  await withRows(false, async (site, ann) => {
    site.network.partition("ann", "server");
    await ann.cards.put(row("p2"));
    await site.close("ann");
    site.network.heal();
    const bob = await site.openShared("ann", "bob");
    await sleep(3000);
    await bob.node.delete(P);
    await site.rest();
    expect([rowsOf(site.server), await listed(bob)]).toEqual([["q.1"], ["p.2"]]);
  });
});

it("a transaction does not count in part after another user has deleted one of its groups", async () => {
  await withRows(false, async (site, ann) => {
    site.network.partition("ann", "server");
    await transact(() => [ann.cards.put(row("p2")), ann.cards.put(row("q2"))]);
    await site.close("ann");
    site.network.heal();
    await (await site.openShared("ann", "bob")).node.delete(P);
    await sleep(3000);
    const again = await site.open("ann");
    expect([await site.rest(), rowsOf(site.server), await listed(again)]).toEqual([true, ["q.1"], ["p.2", "q.2"]]);
  });
});

it("a transaction does not count in part if the server takes long to refuse the deletion", async () => {
  const write = async (ann: Device, site: Site) => {
    await transact(() => [ann.cards.put(row("p2")), ann.cards.put(row("q2"))]);
    await ann.node.delete(P);
    const answersAt = Date.now() + 20_000;
    site.access = {
      identify: (id) => ({ id, rules: { delete: [["cards", "q"]] } }),
      decide: (_user, groups) => {
        if (Date.now() < answersAt) throw new Error("the permissions are unavailable");
        return groups.map(() => "write" as const);
      },
    };
    await site.serve();
  };
  expect(await outcomeOf(false, write)).toEqual(["p.1 q.1", "p.2 q.2"]);
});

it.for([true, false])(
  "a row that has passed through a deleted partition exists once; refused: %s",
  async (isRefused) => {
    expect(await outcomeOf(isRefused, passThrough)).toEqual(
      isRefused ? ["p.1 q.1", "p.1 q.2 z.1 z.1"] : ["q.1 q.2", ""],
    );
  },
);

async function passThrough({ node, cards }: Device): Promise<void> {
  await transact(() => [cards.delete(["p", "1"]), cards.put(row("z1"))]);
  await transact(() => [cards.delete(["z", "1"]), cards.put(row("q2"))]);
  await node.delete(["cards", "z"]);
}

it.for([true, false])(
  "the same holds if the server has deleted that partition, too; refused: %s",
  async (isRefused) => {
    const write = async (ann: Device, site: Site) => {
      await passThrough(ann);
      await site.server.cards.put(row("z9"));
      await site.server.node.delete(["cards", "z"]);
    };
    expect(await outcomeOf(isRefused, write)).toEqual(isRefused ? ["p.1 q.1", "p.1 q.2"] : ["q.1 q.2", ""]);
  },
);

it.for(["kept", "old"])("the same holds for a guest's row with the title %s", async (title) => {
  await onSite(async (site) => {
    await site.serve();
    site.isOffline = true;
    const guest = await site.open("ann", { credential: [] });
    await guest.cards.put(row("p1", title));
    await passThrough(guest);
    site.isOffline = false;
    const ann = await site.open("ann");
    expect([await site.rest(), rowsOf(site.server)]).toEqual([true, [title === "kept" ? "p.1" : "q.2"]]);
    for (const each of [ann, site.server]) await each.node.close();
  });
});

it("a replaceAll stays set aside if the page ends between the rollback and its upload", { tags: "deep" }, async () => {
  for (let ms = 40; ms <= 100; ms += 10)
    await withRows(false, async (site, first) => {
      site.network.partition("ann", "server");
      for (let count = 0; count < 400; count++) await first.cards.put(row("q1", "x".repeat(3000) + count));
      await first.node.delete(P);
      await first.cards.replaceAll([row("q1"), row("q2")]);
      site.access = { identify: (id) => ({ id, rules: { delete: [["cards", "q"]] } }) };
      await site.serve();
      site.network.heal();
      await first.node.connect(SERVER);
      await sleep(ms);
      await site.open("ann");
      expect([await site.rest(), rowsOf(site.server)], `${ms} ms`).toEqual([true, ["p.1", "q.1"]]);
    });
});

it.for([true, false])("a user who has lost all access learns whether the write had arrived: %s", async (arrives) => {
  await withRows(false, async (site, ann) => {
    if (!arrives) site.network.partition("ann", "server");
    void ann.cards.put(row("p2"));
    await sleep(15);
    site.network.partition("ann", "server");
    await ann.node.delete(P);
    site.access = { identify: (id) => ({ id, rules: { read: [["cards", "q"]] } }) };
    await site.serve();
    site.network.heal();
    await ann.node.connect(SERVER);
    await sleep(10_000);
    expect([site.server.cards.has(["p", "2"]), await listed(ann)]).toEqual([arrives, arrives ? [] : ["p.2"]]);
  });
});

/** Starts a new epoch for every group of the server, as a restore to a point in time does. */
async function restore(site: Site): Promise<void> {
  // The epoch is taken from the clock.
  await sleep(60_000);
  await site.server.node.close();
  const store = createGroupStore(site.disks.get("server")?.backend() as never);
  await store.open();
  const chunks: Uint8Array[] = [];
  for await (const chunk of exportGroups(store)) chunks.push(chunk);
  const digests = { digest: digestOf };
  await importGroups(store, Readable.from(chunks), { renew: digests, overwrite: digests });
  await store.close();
  await site.serve();
}

it.for([
  { what: "write", aside: "p.2", before: ({ cards }: Device) => cards.put(row("p2")) },
  {
    what: "move",
    aside: "p.1 r.1",
    before: ({ cards }: Device) => transact(() => [cards.delete(["p", "1"]), cards.put(row("r1"))]),
  },
  { what: "replaceAll", aside: "r.1", after: ({ cards }: Device) => cards.replaceAll([row("q1", "old"), row("r1")]) },
])("a $what is set aside if a restore overrides the deletion", async ({ aside, before, after }) => {
  const write = async (ann: Device, site: Site) => {
    await before?.(ann);
    await ann.node.delete(P);
    await after?.(ann);
    await restore(site);
  };
  expect(await outcomeOf(false, write)).toEqual(["p.1 q.1", aside]);
});

it("a deletion in a shared storage waits for its user if the next may not read the group", async () => {
  await withRows(true, async (site, ann) => {
    site.network.partition("ann", "server");
    await ann.cards.put(row("p2"));
    await ann.node.delete(P);
    await site.close("ann");
    site.access = { identify: (id) => ({ id, rules: { delete: [id === "ann" ? ["cards"] : ["cards", "q"]] } }) };
    await site.serve();
    site.isOffline = true;
    const bob = await site.openShared("ann", "bob");
    site.network.heal();
    site.isOffline = false;
    await bob.node.connect(SERVER);
    await sleep(10_000);
    await bob.cards.replaceAll([row("q2")]);
    await sleep(10_000);
    expect([rowsOf(site.server), await bob.node.listSetAside()]).toEqual([["p.1", "q.2"], []]);
    const again = await site.open("ann");
    expect([await site.rest(), rowsOf(again)]).toEqual([true, ["p.1", "q.2"]]);
    expect(await listed(again)).toEqual(["p.2"]);
  });
});

it.for([
  { what: "several partitions", rows: ["q1", "r1"], restarts: false },
  { what: "one partition", rows: ["q1", "q2"], restarts: false },
  { what: "one partition, after a restart", rows: ["q1", "q2"], restarts: true },
])("a replaceAll that writes $what depends on the deletion before it", async ({ rows, restarts }) => {
  const write = async (first: Device, site: Site) => {
    await first.node.delete(P);
    const ann = restarts ? await site.open("ann") : first;
    await ann.cards.replaceAll(rows.map((place) => row(place)));
    return ann;
  };
  const names = rows.map((place) => `${place[0]}.${place[1]}`).join(" ");
  expect(await outcomeOf(true, write)).toEqual(["p.1 q.1", names]);
  expect(await outcomeOf(false, write)).toEqual([names, ""]);
});

it("a replaceAll before the deletion, or of another partition alone, does not", async () => {
  const write = async ({ node, cards }: Device) => {
    await cards.replaceAll([...cards.rows(), row("q2")]);
    await node.delete(P);
    await (await openTable(node, CARDS, { partition: "r" })).replaceAll([row("r1")]);
  };
  expect(await outcomeOf(true, write)).toEqual(["p.1 q.1 q.2 r.1", ""]);
});

it.for([
  { state: "offline", aside: ["p.2", "q.2"] },
  { state: "told of the rollback only after its replaceAll", aside: ["q.2"] },
])("the same holds for a tab that is not the leader, and is $state", async ({ state, aside }) => {
  using channels = slowChannels();
  await onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll([row("p1", "kept"), row("q1", "old")]);
    const [leader, tab] = [await site.openTab("ann"), await site.openTab("ann")];
    await site.rest();
    if (state === "offline") {
      site.network.partition("ann", "server");
      await tab.cards.put(row("p2"));
    }
    await tab.node.delete(P);
    await sleep(2);
    channels.hold();
    await sleep(500);
    const replaced = tab.cards.replaceAll([row("q1", "old"), row("q2")]);
    await sleep(5);
    channels.release();
    await replaced;
    site.network.heal();
    await leader.node.connect(SERVER);
    await site.rest();
    const rows = ["p.1", "q.1"];
    expect([rowsOf(site.server), rowsOf(tab), await listed(tab)]).toEqual([rows, rows, aside]);
    for (const { node } of [tab, leader, site.server]) await node.close();
  });
});

it("a guest's replaceAll does not depend on a deletion", async () => {
  await onSite(async (site) => {
    await site.serve();
    site.isOffline = true;
    const { node, cards } = await site.open("ann", { credential: [] });
    await cards.put(row("p1"));
    await node.delete(P);
    await cards.replaceAll([row("q1"), row("r1")]);
    site.isOffline = false;
    const ann = await site.open("ann");
    expect([await site.rest(), rowsOf(site.server), await listed(ann)]).toEqual([true, ["q.1", "r.1"], []]);
    for (const each of [ann, site.server]) await each.node.close();
  });
});

function replaceWith({ cards }: Device, ...lines: object[]) {
  const bytes = new TextEncoder().encode(lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
  return importRows(cards, new Blob([bytes]).stream(), { format: "jsonl", replace: true, onBad() {} });
}

it("an import with a bad line is set aside after the refused deletion of a row", async () => {
  const write = async (ann: Device) => {
    await ann.cards.put(row("p2"));
    await transact(() => [ann.cards.delete(["p", "1"]), ann.cards.delete(["p", "2"])]);
    await replaceWith(ann, row("p1"), row("q1", "old"), { ...row("p2"), n: "none" });
  };
  expect(await outcomeOf(true, write)).toEqual(["p.1 p.2 q.1", "p.1 p.1 p.2"]);
  expect(await outcomeOf(false, write)).toEqual(["p.1 q.1", ""]);
});

it("an import that spares the target of a refused move keeps the row at its origin", async () => {
  const write = async (ann: Device) => {
    await transact(() => [ann.cards.delete(["q", "1"]), ann.cards.put(row("q2", "bad"))]);
    await replaceWith(ann, row("p1", "old"), row("q3"), { ...row("q2"), n: "none" });
  };
  expect(await outcomeOf(false, write)).toEqual(["p.1 q.1", "q.1 q.2 q.3"]);
});

it.for([
  { arrives: true, deleted: ["p"], outcome: "ok", rows: ["q.1", "q.2"] },
  { arrives: true, deleted: ["p"], isReader: true, outcome: "ok", rows: ["q.1", "q.2"] },
  { arrives: false, deleted: ["p"], outcome: "FORBIDDEN", rows: ["q.1"] },
  { arrives: true, deleted: ["p", "q"], outcome: "FORBIDDEN", rows: [] },
])("a transaction tells its outcome after others have deleted $deleted; it arrives: $arrives (%#)", async (given) => {
  await withRows(false, async (site, ann) => {
    if (!given.arrives) site.network.partition("ann", "server");
    const written = transact(() => [ann.cards.put(row("p2")), ann.cards.put(row("q2"))], ACK).then(
      () => "ok",
      (error: { code: string }) => error.code,
    );
    await sleep(15);
    await ann.node.disconnect("server");
    for (const board of given.deleted) await site.server.node.delete(["cards", board]);
    if (given.isReader) {
      site.access = { identify: (id) => ({ id, rules: { read: [P], write: [["cards", "q"]] } }) };
      await site.serve();
    }
    await sleep(300);
    site.network.heal();
    await ann.node.connect(SERVER);
    expect([await written, await site.rest(), rowsOf(site.server)]).toEqual([given.outcome, true, given.rows]);
  });
});

it("the user's own deletion of one group does not confirm a transaction that never arrived", async () => {
  await withRows(false, async (site, ann) => {
    await ann.node.disconnect("server");
    await site.server.node.delete(P);
    await site.server.node.open(P, CARDS.type, { recreate: true });
    await site.server.cards.put(row("p3"));
    const written = transact(() => [ann.cards.put(row("p2")), ann.cards.put(row("q2"))], ACK).catch(
      (error: unknown) => error,
    );
    await ann.node.delete(["cards", "q"]);
    await ann.node.connect(SERVER);
    expect(await written).toMatchObject({ code: "FORBIDDEN" });
  });
});
