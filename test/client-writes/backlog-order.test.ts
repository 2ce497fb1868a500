// @module-tag deep
// Writes whose permission or validity follows from an earlier write in another group.
import { checkRows, defineTable, openTable, transact, unchecked } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { type Device, LOG, SERVER, type Site, onSite, rowsOf } from "./site.ts";

const COMMENTS = defineTable({ name: "comments", key: "id", schema: unchecked<{ id: string; card: string }>() });
const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };

/** A comment needs its card, and so does the permission for a text. The decision about the cards comes last. */
async function serve(site: Site, otherwise: "none" | "read" = "none") {
  const has = (id: unknown): boolean => [...site.server.cards.rows()].some((card) => card.id === id);
  site.access = {
    identify: (id) => ({ id, rules: { read: [["values"]], write: [["comments"]] } }),
    async decide(_user, groups) {
      const levels = groups.map(([name, id]) => (name === "cards" || has(id) ? "write" : otherwise));
      await sleep(300);
      return levels;
    },
    checks: [checkRows(COMMENTS, ({ after }) => (after && !has(after.card) ? "no such card" : undefined))],
  };
  await site.serve();
  const comments = await openTable(site.server.node, COMMENTS);
  return {
    comments: () => Array.from(comments.rows(), ({ id }) => id),
    text: async (id: string) => (await site.server.node.open(["texts", id], LOG)).value(),
  };
}

/** Adds a card with its text and a comment. */
async function file({ node, cards }: Device, id: string, title = "good"): Promise<void> {
  using comments = await openTable(node, COMMENTS);
  using text = await node.open(["texts", id], LOG);
  cards.put({ board: "home", id, title });
  text.mutate((log) => log.append(id));
  await comments.put({ id, card: id });
  await sleep(5);
}

async function setAside({ node }: Device): Promise<string[]> {
  const states = await node.listSetAside();
  return states.flatMap(({ id, writes = [] }) => writes.map(() => String(id[0]))).sort();
}

it.for([
  ["one visit", "none"],
  ["one visit", "read"],
  ["a reload", "none"],
  ["tabs", "none"],
] as const)("a backlog from %s arrives whole, although the first level is %s", ([course, level]) =>
  onSite(async (site) => {
    const restore = replaceGlobals(course === "tabs" ? browserGlobals() : {});
    try {
      const server = await serve(site, level);
      site.isOffline = true;
      const first = await (course === "tabs" ? site.openTab("ann") : site.open("ann"));
      let ann = course === "tabs" ? await site.openTab("ann") : first;
      await file(first, "a");
      await file(ann, "b");
      if (course === "a reload") ann = await site.open("ann");
      const levels: string[] = [];
      (await ann.node.open(["texts", "a"], LOG)).onAccess((each) => levels.push(each));
      await ann.node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      expect([server.comments(), await server.text("a"), await server.text("b")]).toEqual([["a", "b"], ["a"], ["b"]]);
      expect([await setAside(ann), site.notices, levels]).toEqual([[], [], ["write"]]);
    } finally {
      restore();
    }
  }),
);

it.for(["bad good", "good bad good", "bad good bad good bad"])(
  "of the cards %s, only the bad ones lose their parts",
  (titles) =>
    onSite(async (site) => {
      const server = await serve(site);
      site.isOffline = true;
      // No wait may last until its time limit.
      const ann = await site.open("ann", { syncIntervalMs: 5000 });
      const ids = titles.split(" ").map((title, index) => `${index}${title}`);
      for (const id of ids) await file(ann, id, id.slice(1));
      await ann.node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      const good = ids.filter((id) => id.endsWith("good"));
      expect([server.comments(), (await Promise.all(ids.map(server.text))).flat()]).toEqual([good, good]);
      expect(await setAside(ann)).toHaveLength(3 * (ids.length - good.length));
    }),
);

it.for(["one visit", "a reload", "a refusal"])(
  "after %s, a later write to a row does not undercut its parts",
  (course) =>
    onSite(async (site) => {
      const server = await serve(site);
      site.isOffline = true;
      let ann = await site.open("ann", { syncIntervalMs: 5000 });
      if (course === "a refusal") await file(ann, "x", "bad");
      for (const id of ["a", "b", "c"]) {
        await file(ann, id);
        await ann.cards.update(["home", id], { title: "edited" });
        await sleep(5);
        await (await ann.node.open(["texts", id], LOG)).mutate((log) => log.append("more"));
        await sleep(5);
        await (id === "b" ? ann.cards.move(["home", id], ["done", "moved"]) : ann.cards.delete(["home", id]));
        await sleep(5);
      }
      if (course === "a reload") ann = await site.open("ann", { syncIntervalMs: 5000 });
      await ann.node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      expect([server.comments(), rowsOf(site.server)]).toEqual([["a", "b", "c"], ["done.moved"]]);
      for (const id of ["a", "b", "c"]) expect(await server.text(id)).toEqual([id, "more"]);
      expect(await setAside(ann)).toHaveLength(course === "a refusal" ? 3 : 0);
    }),
);

it("an online write that needs a row behind a full window counts", () =>
  onSite(async (site) => {
    const server = await serve(site);
    const { node, cards } = await site.open("ann");
    const comments = await openTable(node, COMMENTS);
    await cards.put({ board: "home", id: "first" });
    await site.rest();
    // The last card waits behind a full window.
    for (let id = 0; id < 12; id++) cards.put({ board: "home", id: String(id), title: "x".repeat(100_000) });
    await transact(() => comments.put({ id: "c", card: "11" }), CONFIRMED);
    expect([server.comments(), site.notices]).toEqual([["c"], []]);
  }));

it("a check sees the card of its own transaction, and subscribers see none of a refused one", () =>
  onSite(async (site) => {
    const server = await serve(site);
    const seen: unknown[] = [];
    site.server.cards.subscribe((changes) => seen.push(...changes.map(({ after }) => after?.id)));
    const { node, cards } = await site.open("ann", { syncIntervalMs: 5000 });
    const comments = await openTable(node, COMMENTS);
    const write = (id: string, title: string, card: string) =>
      transact(() => {
        comments.put({ id, card });
        cards.put({ board: "home", id, title });
      }, CONFIRMED);
    await write("a", "good", "a");
    await expect(write("b", "good", "other")).rejects.toThrow("no such card");
    await expect(write("c", "bad", "c")).rejects.toMatchObject({ code: "WRITE_REFUSED" });
    await site.rest();
    expect([server.comments(), rowsOf(site.server), seen]).toEqual([["a"], ["home.a"], ["a"]]);
  }));

it("a permission may come from the rules of a slow recheck", () =>
  onSite(async (site) => {
    site.access = {
      async identify(id) {
        const texts = Array.from(site.server.cards.rows(), (card) => ["texts", card.id]);
        await sleep(300);
        return { id, rules: { write: [["cards"], ["comments"], ...texts] } };
      },
    };
    await site.serve();
    site.server.cards.subscribe(() => site.server.node.recheckAccess());
    site.isOffline = true;
    const ann = await site.open("ann");
    await file(ann, "a");
    await ann.node.connect(SERVER);
    expect([await site.rest(), await setAside(ann)]).toEqual([true, []]);
  }));
