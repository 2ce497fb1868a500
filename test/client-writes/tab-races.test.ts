// A follower tab writes while its leader rebases. Its writes must fare as if they had reached the leader before that.
import { createUndoManager } from "coppice";
import { transact } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { slowChannels } from "./browser.ts";
import { type Cards, SERVER, onSite } from "./site.ts";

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
};

const outcomeOf = (write: PromiseLike<unknown>): Promise<string> =>
  Promise.resolve(write).then(
    () => "yes",
    () => "no",
  );

/** The writes after `|` are made when the tab has not heard of the refusal yet. With `isLate` its leader has. */
function run(course: string, isLate: boolean) {
  return onSite(async (site) => {
    using channels = slowChannels();
    await site.serve();
    await site.server.cards.putAll([
      { board: "p", id: "x", title: "first", n: 5 },
      { board: "q", id: "w" },
    ]);
    const leader = await site.openTab("ann");
    const { node, cards } = await site.openTab("ann");
    await site.rest();
    await leader.node.disconnect("server");
    const history = createUndoManager(cards);
    const outcomes: Promise<string>[] = [];
    for (const name of course.split(" ")) {
      if (name !== "|") {
        history.startStep();
        const isUndo = name === "undo" || name === "redo";
        const write = isUndo ? history[name](CONFIRMED) : transact(() => void WRITES[name]?.(cards), CONFIRMED);
        outcomes.push(outcomeOf(write));
      } else if (isLate) {
        await leader.node.connect(SERVER);
        channels.hold();
      }
      await sleep(5);
    }
    if (!isLate) await leader.node.connect(SERVER);
    await sleep(300);
    channels.release();
    expect(await site.rest()).toBe(true);
    const [stored, shown] = [site.server.cards, cards].map((each) =>
      Array.from(each.rows(), (row) => `${row.board}.${row.id} ${row.title} ${row.n}`),
    );
    expect(shown).toEqual(stored);
    const promises = await Promise.all(outcomes);
    const listed = (await node.superseded()).flatMap(({ writes = [] }) => writes);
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
])("%s", async (course) => {
  expect(await run(course, true)).toEqual(await run(course, false));
});

it.for(["bad step | undo", "bad delete | undo", "badAdd delete | undo"])(
  "an undo whose step has gone ahead does not put a refused value back: %s",
  async (course) => {
    const { stored, promises, listed } = await run(course, true);
    expect({ promises, listed }).toEqual({ promises: ["no", "yes", "no"], listed: 2 });
    expect(stored).toEqual([...(course.includes("step") ? ["p.x step 5"] : []), "q.w undefined 0"]);
  },
);

it.for(["badOther bad step undo", "bad undo redo", "badOther bad undo redo", "badOther bad step undo redo undo"])(
  "each write whose promise rejects is listed once: %s",
  async (course) => {
    const { promises, listed } = await run(course, false);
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
    const listed = (await node.superseded()).flatMap(({ writes = [] }) => writes);
    expect(listed.length).toBe(promises.filter((each) => each === "no").length);
  }),
);
