// A user moves rows out of a partition and deletes it, while offline. No row may get lost or doubled.
import { createClient } from "coppice";
import { openTable, transact } from "coppice/collections";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { CARDS, type Device, SERVER, type Site, onSite, rowsOf } from "./site.ts";

/** `p>q x bad` moves the row `x` and gives it a title, `-p` deletes a partition, `*p` creates it again, and `+p z` inserts a row. */
async function perform({ node, cards }: Device, step: string, outcomes?: Promise<string>[]): Promise<void> {
  const options = outcomes && { ack: { replicas: 1 }, timeoutMs: 60_000 };
  const [what = "", id = "", title = "good"] = step.split(" ");
  const [from = "", board = ""] = what.split(">");
  if (what.startsWith("-")) await node.delete(["cards", what.slice(1)]);
  else if (what.startsWith("+")) void cards.put({ board: what.slice(1), id, title });
  else if (what.startsWith("*")) await node.open(["cards", what.slice(1)], CARDS.type, { recreate: true });
  else {
    const moved = transact(() => void [cards.delete([from, id]), cards.put({ board, id, title })], options);
    outcomes?.push(
      Promise.resolve(moved).then(
        () => "yes",
        () => "no",
      ),
    );
  }
  await sleep(10);
}

/** The server has `p.x`, `p.y` and `r.w`. */
async function offline(site: Site, steps: string, titleOfY = "good"): Promise<Device> {
  await site.serve();
  await site.server.cards.putAll([
    { board: "p", id: "x" },
    { board: "p", id: "y", title: titleOfY },
    { board: "r", id: "w" },
  ]);
  const ann = await site.open("ann");
  await site.rest();
  await ann.node.disconnect("server");
  for (const step of steps.split(", ")) await perform(ann, step);
  return ann;
}

async function expectRows(site: Site, ann: Device, rows: string): Promise<void> {
  expect(await site.rest()).toBe(true);
  expect([rowsOf(site.server).join(" "), rowsOf(ann).join(" ")]).toEqual([rows, rows]);
}

const UNCHANGED = "p.x p.y r.w";
const CASES = [
  ["p>q x, -p", "q.x r.w"],
  ["p>q x bad, -p", UNCHANGED],
  ["p>q x, p>s y, -p", "q.x r.w s.y"],
  ["p>q x, p>s y bad, -p", UNCHANGED],
  ["+q z bad, p>q x, -p", "q.x r.w"],
  ["p>q x, -p, q>s x, -q", "r.w s.x"],
  ["p>q x, -p, q>s x bad, -q", UNCHANGED],
  ["p>q x, -p, -q", "r.w"],
  ["r>p w, p>r w, -p", "r.w"],
  ["r>p w, p>r w bad, -p", UNCHANGED],
  ["p>q x, -p, *p, +p z", "p.z q.x r.w"],
  ["p>q x bad, -p, *p, +p z", UNCHANGED],
  ["p>q x, -p, *p, q>p x", "p.x r.w"],
] as const;

it.for(CASES.flatMap(([steps, rows]) => [false, true].map((restarts) => ({ steps, rows, restarts }))))(
  "$steps leaves $rows; restart: $restarts",
  ({ steps, rows, restarts }) =>
    onSite(async (site) => {
      const ann = await offline(site, steps);
      if (!restarts) await ann.node.connect(SERVER);
      await expectRows(site, restarts ? await site.open("ann") : ann, rows);
    }),
);

it.for(["a check", "the level"])("takes a move back if %s forbids the deletion of its origin", (obstacle) =>
  onSite(async (site) => {
    const ann = await offline(site, "p>q x, -p", obstacle === "a check" ? "kept" : "good");
    if (obstacle === "the level") site.access = { identify: (id) => ({ id, rules: { write: [["cards"]] } }) };
    await site.serve();
    await ann.node.connect(SERVER);
    await expectRows(site, ann, UNCHANGED);
  }),
);

it.for([
  { title: "good", rows: "q.x r.w" },
  { title: "bad", rows: UNCHANGED },
])("waits for a $title move that is under way", ({ title, rows }) =>
  onSite(async (site) => {
    const ann = await offline(site, "+q x");
    await ann.node.connect(SERVER);
    void ann.cards.delete(["q", "x"]);
    await site.rest();
    for (const step of [`p>q x ${title}`, "-p"]) await perform(ann, step);
    await expectRows(site, ann, rows);
  }),
);

it("keeps the origin of a move whose target another user has deleted", () =>
  onSite(async (site) => {
    const ann = await offline(site, "p>r x, -p");
    await site.server.node.delete(["cards", "r"]);
    await ann.node.connect(SERVER);
    await expectRows(site, ann, "p.x p.y");
  }));

it.for([
  { refused: "bad", rows: "q.x r.w" },
  { refused: "good", rows: UNCHANGED },
])("repeats a move and a deletion together for a restored server that refuses $refused rows", ({ refused, rows }) =>
  onSite(async (site) => {
    const ann = await offline(site, "p>q x");
    const backup = await site.backup("server");
    await ann.node.connect(SERVER);
    await site.rest();
    await perform(ann, "-p");
    await site.rest();
    await site.close("ann");
    site.refused = refused;
    await site.serve(backup);
    await expectRows(site, await site.open("ann"), rows);
  }),
);

it("takes back more moves than an upload's window has", () =>
  onSite(async (site) => {
    const ids = Array.from({ length: 220 }, (_, index) => `x${index}`);
    await site.serve();
    await site.server.cards.putAll(ids.map((id) => ({ board: "p", id })));
    const ann = await offline(site, `${ids.map((id) => `p>q ${id}`).join(", ")} bad, -p`);
    await ann.node.connect(SERVER);
    await expectRows(site, ann, ["p.x", ...ids.map((id) => `p.${id}`).sort(), "p.y r.w"].join(" "));
  }));

it("says why a deletion is rolled back, and lets the user repeat it", () =>
  onSite(async (site) => {
    const ann = await offline(site, "p>q x bad, -p");
    await ann.node.connect(SERVER);
    await expectRows(site, ann, UNCHANGED);
    expect(site.notices.join()).toContain("its deletion (a move out of it does not count)");
    await perform(ann, "-p");
    await expectRows(site, ann, "r.w");
  }));

it("loses no row if moves and deletions wait for each other", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "r", id: "v" });
    const ann = await offline(site, "r>q v, p>q x, -p, *p, r>p w, -r");
    await ann.node.connect(SERVER);
    await expectRows(site, ann, "p.x p.y r.v r.w");
  }));

it.for([
  { steps: "p>q x, -p", counted: "yes" },
  { steps: "p>q x, p>s y bad, -p", counted: "no no" },
  { steps: "p>q x, -p, q>s x, -q", counted: "yes yes" },
  { steps: "p>q x, -p, q>s x bad, -q", counted: "no no" },
])("the promises of $steps say $counted", ({ steps, counted }) =>
  onSite(async (site) => {
    const ann = await offline(site, "+r v");
    const outcomes: Promise<string>[] = [];
    for (const step of steps.split(", ")) await perform(ann, step, outcomes);
    await ann.node.connect(SERVER);
    expect((await Promise.all(outcomes)).join(" ")).toBe(counted);
  }),
);

it.for([false, true].flatMap((hasTransport) => ["p", "r"].map((board) => ({ hasTransport, board }))))(
  "a guest's move arrives, and its deletion spares the account's partition $board; transport: $hasTransport",
  ({ hasTransport, board }) =>
    onSite(async (site) => {
      await site.serve();
      await site.server.cards.put({ board, id: "old" });
      const disk = new SimulatedDisk();
      site.disks.set("ann", disk);
      const node = await createClient({
        types: [CARDS.type],
        storage: disk.backend(),
        ...(hasTransport && { transport: site.network.transport("guest"), credential: [] }),
      });
      const guest = { node, cards: await openTable(node, CARDS) };
      for (const step of ["+p x", "p>q x", "-p"]) await perform(guest, step);
      await node.close();
      const ann = await site.open("ann", { transport: site.network.transport(node.id) });
      await expectRows(site, ann, [`${board}.old`, "q.x"].sort().join(" "));
    }),
);

it.for([
  { title: "good", counted: "yes yes", rows: "r.w s.x" },
  { title: "bad", counted: "no no", rows: UNCHANGED },
])("a tab's promises of two moves say $counted after a change of leader", ({ title, counted, rows }) =>
  onSite(async (site) => {
    await offline(site, "+r w");
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const openTab = async (document: EventTarget): Promise<Device> => {
      const tabs = sharedTabs({ transport: () => site.network.transport("ann") });
      const storage = (site.disks.get("ann") as SimulatedDisk).backend();
      const restore = replaceGlobals({ document });
      const node = await createClient({ types: [CARDS.type], tabs, storage, user: "ann", credential: "ann" }).finally(
        restore,
      );
      return { node, cards: await openTable(node, CARDS) };
    };
    await site.close("ann");
    const leader = new EventTarget();
    await openTab(leader);
    const tab = await openTab(new EventTarget());
    const outcomes: Promise<string>[] = [];
    for (const step of ["p>q x", "-p", `q>s x ${title}`, "-q"]) await perform(tab, step, outcomes);
    leader.dispatchEvent(new Event("freeze"));
    await sleep(300);
    await tab.node.connect(SERVER);
    const late = sleep(50_000).then(() => ["pending"]);
    expect((await Promise.race([Promise.all(outcomes), late])).join(" ")).toBe(counted);
    await expectRows(site, tab, rows);
  }),
);

it.for(
  ["p>q x, -p", "p>q x, -p, *p", "p>q x, -p, *p, +p z"].flatMap((steps) =>
    [false, true].flatMap((restarts) => [false, true].map((isRefused) => ({ steps, restarts, isRefused }))),
  ),
)("a server loses $steps; client restarts: $restarts, move refused: $isRefused", ({ steps, restarts, isRefused }) =>
  onSite(async (site) => {
    let ann = await offline(site, steps.replace("x", "x moved"));
    const backup = await site.backup("server");
    await ann.node.connect(SERVER);
    await site.rest();
    const saved = rowsOf(site.server).sort().join(" ");
    if (restarts) await site.close("ann");
    if (isRefused) site.refused = "moved";
    await site.serve(backup);
    if (restarts) ann = await site.open("ann");
    await sleep(20_000);
    await expectRows(site, ann, isRefused ? UNCHANGED : saved);
  }),
);

it("does not bring back a deleted group and its writes if the device ends before it has the next content", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "old" });
    const { node, cards } = await site.open("ann");
    await site.rest();
    await node.disconnect("server");
    await cards.put({ board: "p", id: "unsent" });
    await site.server.node.delete(["cards", "p"]);
    await site.server.node.open(["cards", "p"], CARDS.type, { recreate: true });
    await sleep(100);
    await site.server.cards.put({ board: "p", id: "new" });
    await node.connect(SERVER);
    while (!site.notices.some((notice) => notice.includes("SET_ASIDE"))) await sleep(1);
    site.isOffline = true;
    const ann = await site.open("ann");
    const offline = rowsOf(ann);
    await ann.node.connect(SERVER);
    await site.rest();
    const listed = (await ann.node.listSetAside()).flatMap(({ writes = [] }) => writes.flatMap(({ keys }) => keys));
    expect({ offline, listed, rows: rowsOf(ann) }).toEqual({ offline: [], listed: ["p\0unsent"], rows: ["p.new"] });
  }));

it("a new device writes to a partition that is empty in a later epoch", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "q", id: "old" });
    await site.server.node.delete(["cards", "q"]);
    await site.server.node.open(["cards", "q"], CARDS.type, { recreate: true });
    const { cards } = await site.open("ann");
    await site.rest();
    await cards.put({ board: "q", id: "new" });
    await site.rest();
    expect(rowsOf(site.server)).toEqual(["q.new"]);
  }));

it.for(["write", "read"])("a table drops the rows of a re-creation that is refused at the level %s", (level) =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "old" });
    const ann = await site.open("ann");
    await site.rest();
    await site.server.node.delete(["cards", "p"]);
    await site.rest();
    await ann.node.disconnect("server");
    for (const step of ["*p", "+p new"]) await perform(ann, step);
    site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"]] } }) };
    await site.serve();
    await ann.node.connect(SERVER);
    await site.rest();
    expect(await ann.node.listSetAside()).toHaveLength(1);
    expect(rowsOf(ann)).toEqual([]);
  }),
);

it.for([40, 55, 70, 85, 100])(
  "a deletion is reported as refused only if it is, if the level returns after %i ms",
  (ms) =>
    onSite(async (site) => {
      let level: "write" | "delete" = "delete";
      site.access = { identify: (id) => ({ id }), decide: (_, groups) => groups.map(() => level) };
      await site.serve();
      await site.server.cards.putAll(["p", "q"].map((board) => ({ board, id: board })));
      const ann = await site.open("ann");
      for (const board of ["p", "q"]) await ann.node.open(["cards", board], CARDS.type);
      await site.rest();
      await ann.node.disconnect("server");
      for (const step of ["p>q p", "-p"]) await perform(ann, step);
      await sleep(2000);
      level = "write";
      await site.serve();
      void sleep(ms).then(() => {
        level = "delete";
        site.server.node.recheckAccess();
      });
      await ann.node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      const isRefused = site.notices.some((notice) => notice.includes("WRITE_REFUSED"));
      expect(rowsOf(site.server)).toEqual([isRefused ? "p.p" : "q.p", "q.q"]);
    }),
);
