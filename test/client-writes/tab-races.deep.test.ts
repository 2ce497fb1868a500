// A follower tab writes while its leader rebases. Its writes must fare as if they had reached the leader before that.
import { createUndoManager } from "coppice";
import { transact } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { replaceGlobals, slowChannels } from "./browser.ts";
import { CARDS, type Cards, SERVER, onSite, rowsOf } from "./site.ts";

const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };
const X = ["p", "x"] as const;
const Z = ["p", "z"] as const;
const move = (cards: Cards): unknown => {
  const row = cards.get(X);
  return [cards.delete(X), cards.put({ board: "q", id: "x", title: "moved", n: row?.n ?? 0 })];
};
const WRITES: Record<string, (cards: Cards) => unknown> = {
  bad: (cards) => cards.update(X, { title: "bad" }),
  good: (cards) => cards.update(X, { title: "good" }),
  step: (cards) => cards.update(X, { title: "step" }),
  delete: (cards) => cards.delete(X),
  badOther: (cards) => cards.put({ board: "p", id: "y", title: "bad" }),
  badAdd: (cards) => [cards.update(X, { title: "bad" }), cards.change(X, (row) => row.n.increment(100))],
  add: (cards) => cards.change(X, (row) => row.n.increment(1)),
  move,
  badInsert: (cards) => cards.put({ board: "p", id: "z", title: "bad", n: 3 }),
  correct: (cards) => cards.put({ board: "p", id: "z", title: "corrected", n: 3 }),
  addNew: (cards) => cards.change(Z, (row) => row.n.increment(1)),
  badMove: (cards) => [cards.delete(X), cards.put({ board: "q", id: "x", title: "bad", n: 5 })],
  badPair: (cards) => [cards.put({ board: "p", id: "z", title: "bad" }), cards.put({ board: "q", id: "x", n: 2 })],
  retitle: (cards) => cards.update(["q", "x"], { title: "later" }),
};

const outcomeOf = (write: PromiseLike<unknown>): Promise<string> =>
  Promise.resolve(write).then(
    () => "yes",
    () => "no",
  );

/**
 * The writes after `|` are made when the tab has not heard of the refusal yet. They reach the leader before it has, or after it
 * has, or only the next leader. With `isShared` another tab makes the writes before `|`.
 */
function run(course: string, arrival: "before" | "after" | "next leader", isShared = false) {
  return onSite(async (site) => {
    using channels = slowChannels();
    await site.serve();
    await site.server.cards.putAll([
      { board: "p", id: "x", title: "first", n: 5 },
      { board: "q", id: "w" },
    ]);
    const leader = await site.openTab("ann");
    const next = await site.openTab("ann");
    const { node, cards } = await site.openTab("ann");
    await site.rest();
    await leader.node.disconnect("server");
    const history = createUndoManager(cards);
    let writer = isShared ? next.cards : cards;
    const outcomes: Promise<string>[] = [];
    for (const name of course.split(" ")) {
      if (name !== "|") {
        history.startStep();
        const isUndo = name === "undo" || name === "redo";
        const write = isUndo ? history[name](CONFIRMED) : transact(() => void WRITES[name]?.(writer), CONFIRMED);
        outcomes.push(outcomeOf(write));
      } else {
        writer = cards;
        if (arrival !== "before") channels.hold(2);
      }
      await sleep(5);
    }
    await leader.node.connect(SERVER);
    await sleep(300);
    if (arrival === "next leader") {
      channels.drop();
      await site.close("ann 0");
      await sleep(100);
      await next.node.connect(SERVER);
    }
    channels.release();
    expect(await site.rest()).toBe(true);
    const [stored, shown] = [site.server.cards, cards].map((each) =>
      Array.from(each.rows(), (row) => `${row.board}.${row.id} ${row.title} ${row.n}`),
    );
    expect(shown).toEqual(stored);
    const promises = await Promise.all(outcomes);
    const listed = (await node.listSetAside()).flatMap(({ writes = [] }) => writes);
    return { stored, promises, listed: listed.length };
  });
}

it.for([
  "badOther | step undo",
  "badOther step | undo",
  "bad | step undo",
  "bad good | step undo",
  "bad good step | undo",
  "bad | delete undo",
  "bad good | undo redo",
  "bad | undo redo",
  "badAdd good | move",
  "badAdd | delete undo",
  "badAdd | add undo",
  "badInsert | correct",
  "badInsert | correct addNew",
  "badInsert | addNew",
  "badInsert correct | addNew",
  "badOther bad | step undo",
  "badOther good | move undo",
  "badOther | move",
  "badOther | add",
  "badMove | retitle",
  "badPair | retitle",
  "badOther badPair | retitle add",
])("%s", async (course) => {
  // Only the tab that has made a step can undo it.
  for (const isShared of course.includes("undo") ? [false] : [false, true]) {
    const expected = await run(course, "before", isShared);
    expect(await run(course, "after", isShared)).toEqual(expected);
    expect(await run(course, "next leader", isShared)).toEqual(expected);
  }
});

it.for(["bad step | undo", "bad delete | undo", "badAdd delete | undo"])(
  "an undo whose step has gone ahead does not put a refused value back: %s",
  async (course) => {
    for (const arrival of ["after", "next leader"] as const) {
      const { stored, promises, listed } = await run(course, arrival);
      expect({ promises, listed }).toEqual({ promises: ["no", "yes", "no"], listed: 2 });
      expect(stored).toEqual([...(course.includes("step") ? ["p.x step 5"] : []), "q.w undefined 0"]);
    }
  },
);

it.for(["badOther bad step undo", "bad undo redo", "badOther bad undo redo", "badOther bad step undo redo undo"])(
  "each write whose promise rejects is listed once: %s",
  async (course) => {
    const { promises, listed } = await run(course, "before");
    expect(listed).toBe(promises.filter((each) => each === "no").length);
  },
);

it.for([0, 5, 15, 25])("a tab's promise says whether a write counts that is made %i ms before a revocation", (ms) =>
  onSite(async (site) => {
    using channels = slowChannels();
    let isRevoked = false;
    site.access = { identify: (id) => ({ id, rules: isRevoked ? {} : { write: [["cards"]] } }) };
    await site.serve();
    const leader = await site.openTab("ann");
    const { node, cards } = await site.openTab("ann");
    await cards.put({ board: "p", id: "x" });
    await site.rest();
    const put = (id: string) => outcomeOf(transact(() => void cards.put({ board: "p", id }), CONFIRMED));
    const outcomes = [put("y")];
    await sleep(ms);
    // The confirmation is lost.
    await leader.node.disconnect("server");
    outcomes.push(put("z"));
    await sleep(50);
    isRevoked = true;
    site.server.node.recheckAccess({ user: "ann" });
    await leader.node.connect(SERVER);
    channels.hold();
    outcomes.push(put("late"));
    await sleep(300);
    channels.release();
    const promises = await Promise.all(outcomes);
    expect(promises).toEqual(["y", "z", "late"].map((id) => (site.server.cards.has(["p", id]) ? "yes" : "no")));
    const listed = (await node.listSetAside()).flatMap(({ writes = [] }) => writes);
    expect(listed.length).toBe(promises.filter((each) => each === "no").length);
  }),
);

it.for(["read", "none"])("a tab that has missed the level %s keeps what was forbidden from the server", (level) =>
  onSite(async (site) => {
    using channels = slowChannels();
    const type = yjsDoc({ body: "text" });
    const all = [["cards"], ["pages"]];
    let isRevoked = false;
    const revoked = { write: [["cards", "q"]], read: level === "read" ? [["cards"]] : [] };
    site.types.push(type);
    site.access = { identify: (id) => ({ id, rules: isRevoked ? revoked : { write: all } }) };
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x", n: 5 });
    const [leader, next] = [await site.openTab("ann"), await site.openTab("ann")];
    const { node, cards } = await site.openTab("ann");
    const page = await node.open(["pages", "p"], type);
    const write = (text: string) => page.mutate(({ doc }) => doc.getText("body").insert(0, text), CONFIRMED);
    await site.rest();
    await leader.node.disconnect("server");
    const writes = [transact(() => void move(cards), CONFIRMED), write("forbidden")].map(outcomeOf);
    await sleep(100);
    channels.hold(2);
    writes.push(...[transact(() => void WRITES["retitle"]?.(cards), CONFIRMED), write("later")].map(outcomeOf));
    isRevoked = true;
    await leader.node.connect(SERVER);
    await sleep(1000);
    isRevoked = false;
    site.server.node.recheckAccess();
    await sleep(1000);
    channels.drop();
    await site.close("ann 0");
    await sleep(100);
    await next.node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(await Promise.all(writes)).toEqual(["no", "no", "no", "no"]);
    expect(rowsOf(site.server)).toEqual(["p.x"]);
    expect((await site.server.node.open(["pages", "p"], type)).value()).toEqual({ body: "" });
  }),
);

it("a tab's write that crosses the deletion of its group is refused and listed", () =>
  onSite(async (site) => {
    using channels = slowChannels();
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x" });
    await site.openTab("ann");
    const { node, cards } = await site.openTab("ann");
    await site.rest();
    channels.hold(1);
    const outcome = transact(() => void cards.put({ board: "p", id: "y" }), CONFIRMED).catch(({ code }) => code);
    await site.server.node.delete(["cards", "p"]);
    await sleep(1000);
    channels.release();
    expect(await outcome).toBe("FORBIDDEN");
    expect((await node.listSetAside()).flatMap(({ writes = [] }) => writes)).toHaveLength(1);
  }));

it.for(["missed", "heard"])("a new leader does not leave writes open whose group was deleted: %s", (deletion) =>
  onSite(async (site) => {
    using channels = slowChannels();
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x" });
    const leader = await site.openTab("ann");
    const { node, cards } = await site.openTab("ann");
    await site.rest();
    await leader.node.disconnect("server");
    const put = (id: string) => transact(() => void cards.put({ board: "p", id }), CONFIRMED).catch(({ code }) => code);
    const outcomes = [put("stored")];
    await sleep(10);
    channels.hold(1);
    outcomes.push(put("taken"));
    await sleep(10);
    // The request for its confirmation, and the write.
    channels.step();
    channels.step();
    await sleep(10);
    await site.server.node.delete(["cards", "p"]);
    await leader.node.connect(SERVER);
    while ((await leader.node.listSetAside()).length === 0) await sleep(1);
    if (deletion === "heard") channels.release();
    else channels.drop();
    await site.close("ann 0");
    await node.connect(SERVER);
    expect(await Promise.all(outcomes)).toEqual(["FORBIDDEN", "FORBIDDEN"]);
    expect((await node.listSetAside()).map(({ writes }) => writes?.length)).toEqual([2]);
  }),
);

it("a slow tab does not move a row that returns with the author of a lost write", () =>
  onSite(async (site) => {
    using channels = slowChannels();
    await site.serve();
    await site.server.cards.putAll([
      { board: "p", id: "x", n: 5 },
      { board: "q", id: "w" },
    ]);
    const leader = await site.openTab("ann");
    const { cards } = await site.openTab("ann");
    const backup = await site.backup("server");
    const bob = await site.open("bob");
    await site.rest();
    await bob.cards.update(X, { title: "lost" });
    await site.rest();
    await site.close("bob");
    await leader.node.disconnect("server");
    await site.serve(backup);
    await cards.update(X, { title: "step" });
    channels.hold(1);
    const outcome = outcomeOf(transact(() => void move(cards), CONFIRMED));
    await leader.node.connect(SERVER);
    await sleep(8000);
    channels.release();
    await site.rest();
    await site.open("bob");
    expect(await site.rest()).toBe(true);
    expect([await outcome, rowsOf(site.server)]).toEqual(["no", ["p.x", "q.w"]]);
  }));

it("a tab writes to a partition that was created again and is empty", () =>
  onSite(async (site) => {
    using _ = slowChannels();
    await site.serve();
    const { cards } = await site.openTab("ann");
    await site.server.cards.put({ board: "p", id: "x" });
    await site.server.node.delete(["cards", "p"]);
    (await site.server.node.open(["cards", "p"], CARDS.type, { recreate: true })).close();
    await site.rest();
    await transact(() => void cards.put({ board: "p", id: "y" }), CONFIRMED);
    expect(rowsOf(site.server)).toEqual(["p.y"]);
  }));

it.for(["accepted", "refused"])(
  "a hidden tab's late write is sent after its opaque token was %s and replaced",
  (fate) =>
    onSite(async (site) => {
      using channels = slowChannels();
      let serial = 0;
      let isValid = fate === "accepted";
      const credential = (): string => `${isValid ? "valid" : "expired"} ${serial++}`;
      const rules = { write: [["cards"]] };
      site.access = { identify: (token) => (token.startsWith("valid") ? { id: "ann", rules } : undefined) };
      await site.serve();
      site.isOffline = true;
      const leader = await site.openTab("device", { credential });
      const document = new EventTarget();
      const restore = replaceGlobals({ document });
      const { cards } = await site.openTab("device", { credential }).finally(restore);
      await cards.put({ board: "p", id: "w" });
      await sleep(100);
      channels.hold(1);
      void leader.cards.put({ board: "p", id: "y", title: "bad" });
      await leader.node.connect(SERVER);
      await sleep(1000);
      isValid = true;
      leader.node.renewCredential();
      await sleep(1000);
      void cards.put({ board: "p", id: "x" });
      document.dispatchEvent(new Event("visibilitychange"));
      await sleep(100);
      channels.release();
      expect(await site.rest()).toBe(true);
      expect(rowsOf(site.server)).toEqual(["p.w", "p.x"]);
    }),
);

it.for(["read", "write"])(
  "a write that was passed on ahead of its commit and set aside stays so under a new leader, at the level %s",
  (later) =>
    onSite(async (site) => {
      using channels = slowChannels();
      let level = "write";
      site.access = { identify: (id) => ({ id, rules: { write: [["cards", "q"]], read: [], [level]: [["cards"]] } }) };
      const grant = (granted: string): void => {
        level = granted;
        site.server.node.recheckAccess();
      };
      await site.serve();
      await site.server.cards.putAll(["p", "q"].map((board) => ({ board, id: "w" })));
      await site.openTab("device");
      const next = await site.openTab("device");
      const document = new EventTarget();
      const restore = replaceGlobals({ document });
      const { node, cards } = await site.openTab("device").finally(restore);
      await site.rest();
      channels.hold(2);
      // Its commit gets no answer, so the next one waits.
      void cards.put({ board: "q", id: "x" });
      await sleep(10);
      const write = transact(() => void cards.put({ board: "p", id: "x" }), CONFIRMED);
      const outcome = Promise.resolve(write).catch(({ code }) => code);
      document.dispatchEvent(new Event("visibilitychange"));
      grant("read");
      for (let sent = 0; sent < 10; sent++) channels.step();
      await sleep(1000);
      grant(later);
      channels.drop();
      await site.close("device 0");
      await next.node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      expect(rowsOf(site.server)).toEqual(["p.w", "q.w", "q.x"]);
      expect(await outcome).toBe("FORBIDDEN");
      expect(rowsOf({ cards })).toEqual(["p.w", "q.w", "q.x"]);
      expect((await node.listSetAside()).flatMap(({ writes }) => writes)).toHaveLength(1);
    }),
);

it.for([0, 1, 2, 3, 4])("a tab reports no damage if it closes %i messages into the load of a group", (messages) =>
  onSite(async (site) => {
    using channels = slowChannels();
    const codes: string[] = [];
    await site.serve();
    const leader = await site.openTab("device");
    const { node } = await site.openTab("device", { onNotice: ({ code }) => void codes.push(code) });
    await site.rest();
    await leader.node.disconnect("server");
    await sleep(100);
    channels.hold(1);
    await leader.cards.put({ board: "p", id: "x" });
    for (let sent = 0; sent < 20; sent++) {
      await sleep(1);
      if (sent === messages) void node.close();
      channels.step();
    }
    await node.close();
    expect(codes).toEqual([]);
  }),
);
