// @module-tag deep
// Writes that follow a refused move, swap or undo before the client has heard of the refusal.
import { createUndoManager } from "coppice";
import { checkRows, openTable, transact } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { slowChannels } from "./browser.ts";
import { CARDS, type Cards, type Device, SERVER, type Site, onSite } from "./site.ts";

const keyOf = (place: string): [string, string] => [place.charAt(0), place.slice(1)];
const at = (place: string) => ({ board: place.charAt(0), id: place.slice(1) });
const show = (cards: Cards): string =>
  Array.from(cards.rows(), ({ board, id, title, n }) => `${board}${id}=${title}:${n}`).join(" ");

class Writer {
  readonly node: Device["node"];
  readonly cards: Cards;

  constructor({ node, cards }: Device) {
    this.node = node;
    this.cards = cards;
  }

  /** Each move is written as `p1>q2`. */
  move(...moves: string[]): void {
    const { cards } = this;
    const pairs = moves.map((move) => move.split(">") as [string, string]);
    const rows = pairs.map(([from, to]) => ({ ...cards.getOrThrow(keyOf(from)), ...at(to) }));
    void transact(() => [pairs.map(([from]) => cards.delete(keyOf(from))), rows.map((row) => cards.put(row))]);
  }

  add(place: string, amount: number): void {
    void this.cards.change(keyOf(place), ({ n }) => (amount < 0 ? n.decrement(-amount) : n.increment(amount)));
  }

  /** Makes writes in one transaction with one that is refused. */
  refused(write: () => unknown): void {
    const { cards } = this;
    void transact(() => [write(), cards.put({ ...at("z1"), title: "bad" })]);
    void cards.delete(keyOf("z1"));
  }

  /** Writes the rows that the client shows, with one of them under another key. */
  replace(from: string, to: string): Promise<void> {
    const rows = Array.from(this.cards.rows(), (row) => (row.board + row.id === from ? { ...row, ...at(to) } : row));
    return this.cards.replaceAll(rows);
  }
}

/** Returns the rows of the server, after a client has written offline. `online` comes before that. */
function outcomeOf(
  n: number,
  offline: (writer: Writer, site: Site) => unknown,
  online?: (writer: Writer) => unknown,
): Promise<string> {
  return onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll(
      ["p1A", "p2B", "q1C"].map((row) => ({ ...at(row.slice(0, 2)), title: row.slice(2), n })),
    );
    const writer = new Writer(await site.open("ann"));
    await site.rest();
    online?.(writer);
    await site.rest();
    site.network.partition("ann", "server");
    await sleep(50);
    await offline(writer, site);
    await sleep(200);
    site.network.heal();
    const { node, cards } = site.isOffline ? await site.open("ann") : writer;
    await node.connect(SERVER);
    const isSaved = await site.rest();
    const [served, shown] = [show(site.server.cards), show(cards)];
    await Promise.all([node.close(), site.server.node.close()]);
    expect([isSaved, shown]).toEqual([true, served]);
    return served;
  });
}

const unchanged = (n: number): string => `p1=A:${n} p2=B:${n} q1=C:${n}`;

it.for([
  { refused: ["p1>q2"], next: ["q2>p2", "p2>q2"] },
  { refused: ["p1>q2"], next: ["q2>p3", "p2>q2"] },
  { refused: ["p1>p2", "p2>p1"], next: ["p2>q1", "q1>p2"] },
  { refused: ["p1>q2"], next: ["q1>p1"] },
])("sets $next aside after the refused $refused", async ({ refused, next }) => {
  const write = (writer: Writer) => [writer.refused(() => writer.move(...refused)), writer.move(...next)];
  for (const n of [0, 5]) expect(await outcomeOf(n, write)).toBe(unchanged(n));
});

it.for([
  { amount: -5, moves: ["p1>q2"] },
  { amount: 100, moves: ["p1>p1", "p1>q2"] },
  { amount: 100, moves: ["p1>p1", "p1>p1"] },
])("moves no refused increment of $amount by $moves", async ({ amount, moves }) => {
  const write = (writer: Writer): void => {
    writer.refused(() => writer.add("p1", amount));
    for (const move of moves) writer.move(move);
  };
  expect(await outcomeOf(5, write)).toBe(unchanged(5));
});

it.for(["transact", "replaceAll"])("moves no row by %s onto one whose deletion is refused", async (way) => {
  const write = (writer: Writer) => {
    writer.refused(() => writer.cards.delete(keyOf("p1")));
    return way === "transact" ? writer.move("q1>p1") : writer.replace("q1", "p1");
  };
  expect(await outcomeOf(0, write)).toBe(unchanged(0));
});

it("moves no row that a refused transaction has overwritten with another", async () => {
  const write = (writer: Writer): void => {
    const put = (place: string, title: string) => writer.cards.put({ ...at(place), title });
    writer.refused(() => [put("p1", "B"), put("p2", "A")]);
    writer.move("p1>q2");
  };
  expect(await outcomeOf(0, write)).toBe(unchanged(0));
});

it.for([
  { step: ["p1>q2"], rows: "p2=B:0 q1=C:0 q2=A:0" },
  { step: ["p1>p2", "p2>p1"], rows: "p1=B:0 p2=A:0 q1=C:0" },
])("moves no row from where the refused undo of $step has put it", async ({ step, rows }) => {
  let history: { undo(): unknown };
  const online = (writer: Writer) => [(history = createUndoManager(writer.cards)), writer.move(...step)];
  const offline = (writer: Writer, site: Site): void => {
    void history.undo();
    void transact(() => [writer.cards.delete(keyOf("p1")), writer.cards.put({ ...at("r1"), title: "moved" })]);
    site.refused = "A";
  };
  expect(await outcomeOf(0, offline, online)).toBe(rows);
});

it("restores no deleted row onto one that a refused undo has left there", async () => {
  let history: { undo(): unknown };
  const online = (writer: Writer): void => {
    history = createUndoManager(writer.cards);
    void writer.cards.delete(keyOf("p2"));
    writer.move("p1>p2");
  };
  const offline = (_: Writer, site: Site) => [history.undo(), history.undo(), (site.refused = "A")];
  expect(await outcomeOf(0, offline, online)).toBe("p2=A:0 q1=C:0");
});

it.for(["p3", "q2"])("moves no refused increment to %s by replaceAll", async (target) => {
  const write = (writer: Writer) => {
    writer.refused(() => writer.add("p1", 100));
    return writer.replace("p1", target);
  };
  expect(await outcomeOf(5, write)).toBe(unchanged(5));
});

it.for([
  { move: "q1>q2", rows: "p1=A:5 p2=B:5 q2=C:5" },
  { move: "q1>r1", rows: unchanged(5) },
  { move: "p1>q2", rows: unchanged(5) },
])("completes the refused move $move by replaceAll only within one partition", async ({ move, rows }) => {
  const write = (writer: Writer) => {
    void transact(() => [writer.move(move), writer.cards.put({ ...at("q9"), title: "bad" })]);
    return writer.cards.replaceAll([...writer.cards.rows()].filter(({ title }) => title !== "bad"));
  };
  expect(await outcomeOf(5, write)).toBe(rows);
});

it.for(["p", "q"])("counts no half of a refused move by replaceAll in the partition %s", async (partition) => {
  const write = async (writer: Writer) => {
    const cards = await openTable(writer.node, CARDS, { partition });
    writer.refused(() => writer.move("p1>q2"));
    await cards.replaceAll(Array.from(cards.rows(), (row) => ({ ...row, title: "replaced" })));
  };
  expect(await outcomeOf(5, write)).toBe(unchanged(5));
});

it.for([
  { when: "before", next: [] },
  { when: "after", next: [] },
  { when: "after", next: ["q2>q2"] },
  { when: "after", next: ["q2>q3"] },
])("completes no refused move by replaceAll after $next, if a refused change came $when it", async ({ when, next }) => {
  const write = (writer: Writer) => {
    const { cards } = writer;
    if (when === "before") writer.refused(() => writer.add("q1", -5));
    void transact(() => [writer.move("q1>q2"), cards.put({ ...at("q9"), title: "bad" })]);
    if (when === "after") writer.add("q2", -5);
    for (const move of next) writer.move(move);
    return cards.replaceAll([...cards.rows()].filter(({ title }) => title !== "bad"));
  };
  expect(await outcomeOf(5, write)).toBe(unchanged(5));
});

it("accepts no undo of a replaceAll that has taken over a refused deletion", async () => {
  const write = async ({ cards }: Writer, site: Site) => {
    let deletions = 0;
    site.access = { checks: [checkRows(CARDS, ({ after }) => (!after && deletions++ === 0 ? "locked" : undefined))] };
    await site.serve();
    const history = createUndoManager(cards);
    void cards.delete(keyOf("p1"));
    await cards.replaceAll(Array.from(cards.rows(), (row) => (row.id === "2" ? { ...row, title: "good" } : row)));
    void history.undo();
  };
  expect(await outcomeOf(5, write)).toBe("p2=good:5 q1=C:5");
});

it.for(["update", "put"])("resets the initial values that a correction by %s has taken over", async (way) => {
  const write = async ({ cards }: Writer, site: Site) => {
    const row = { ...at("p3"), title: "good", n: 3 };
    void cards.put({ ...row, title: "bad" });
    // Each start of the page writes as another actor.
    site.isOffline = true;
    const restart = async (): Promise<Writer> => sleep(200).then(async () => new Writer(await site.open("ann")));
    const second = (await restart()).cards;
    void (way === "put" ? second.put(row) : second.update(keyOf("p3"), { title: "good" }));
    (await restart()).move("p3>p3");
  };
  expect(await outcomeOf(5, write)).toBe("p1=A:5 p2=B:5 p3=good:3 q1=C:5");
});

it("inserts no row by a write between a move and its undo, which the origin has omitted", async () => {
  const write = async (writer: Writer) => {
    const other = await openTable(writer.node, CARDS);
    const history = createUndoManager(writer.cards);
    void other.update(keyOf("p2"), { title: "bad" });
    writer.move("p1>q2");
    void other.put({ ...at("q2"), title: "A" });
    void other.put({ ...at("p3"), title: "D" });
    void history.undo();
  };
  expect(await outcomeOf(5, write)).toBe("p1=A:5 p2=B:5 p3=D:0 q1=C:5");
});

it("adds no refused increment to another row, in the transaction that deletes its own", async () => {
  const write = (writer: Writer): void => {
    const { cards } = writer;
    writer.refused(() => writer.add("p1", 100));
    void transact(() => [writer.add("q1", cards.getOrThrow(keyOf("p1")).n), cards.delete(keyOf("p1"))]);
  };
  expect(await outcomeOf(5, write)).toBe(unchanged(5));
});

it.for([false, true])("corrects no insertion with the initial values of another tab, which deletes: %s", (deletes) =>
  onSite(async (site) => {
    using channels = slowChannels();
    await site.serve();
    const [one, other] = [await site.openTab("ann"), await site.openTab("ann")];
    await site.server.cards.put(at("p0"));
    await site.rest();
    site.network.partition("ann", "server");
    channels.hold();
    void one.cards.put({ ...at("p1"), title: "bad", n: 4 });
    void other.cards.put({ ...at("p1"), title: "bad", n: 1000 });
    await sleep(20);
    const outcome = transact(() => one.cards.update(keyOf("p1"), { title: "good" }), {
      ack: { replicas: 1 },
      timeoutMs: 60_000,
    }).then(
      () => 4,
      () => undefined,
    );
    if (deletes) void other.cards.delete(keyOf("p1"));
    await sleep(60);
    channels.release();
    await sleep(200);
    site.network.heal();
    await one.node.connect(SERVER);
    await site.rest();
    const n = site.server.cards.get(keyOf("p1"))?.n;
    await Promise.all([other, one, site.server].map(({ node }) => node.close()));
    expect(n).toBe(await outcome);
  }),
);

it("counts no part of a replaceAll whose only change to a partition is a deletion that is refused", async () => {
  const write = async ({ cards }: Writer) => {
    void cards.delete(keyOf("q1"));
    await cards.replaceAll(Array.from(cards.rows(), (row) => ({ ...row, title: "replaced" })));
  };
  const online = ({ cards }: Writer) => cards.update(keyOf("q1"), { title: "kept" });
  expect(await outcomeOf(5, write, online)).toBe("p1=A:5 p2=B:5 q1=kept:5");
});

it("reports only rows to onWrite if replaceAll repeats a deletion", async () => {
  const keys: unknown[] = [];
  const write = async ({ cards }: Writer, site: Site) => {
    site.access = { onWrite: (written) => void keys.push(...written.keys) };
    await site.serve();
    void cards.delete(keyOf("q1"));
    await cards.replaceAll([...cards.rows()]);
  };
  expect([await outcomeOf(5, write), keys]).toEqual(["p1=A:5 p2=B:5", ["q\u00001"]]);
});

it.for(["update", "replaceAll"])("inserts no row of a refused transfer by %s", async (way) => {
  const write = (writer: Writer) => {
    const { cards } = writer;
    void transact(() => [writer.add("p1", -3), cards.put({ ...at("p3"), title: "bad", n: 3 })]);
    if (way === "update") return void cards.update(keyOf("p3"), { title: "good" });
    return cards.replaceAll(
      Array.from(cards.rows(), (row) => (row.id === "3" ? { ...row, board: "q", title: "good" } : row)),
    );
  };
  expect(await outcomeOf(5, write)).toBe(unchanged(5));
});

it.for([
  { next: "put", rows: "p1=new:5 p2=B:5 q1=C:5" },
  { next: "update", rows: "p1=kept:5 p2=B:5 q1=C:5" },
] as const)("judges the $next of a refused insertion under the key of a refused deletion", async ({ next, rows }) => {
  const write = ({ cards }: Writer): void => {
    void cards.delete(keyOf("p1"));
    void cards.put({ ...at("p1"), title: "bad" });
    const row = { ...at("p1"), title: "new" };
    void (next === "put" ? cards.put(row) : cards.update(keyOf("p1"), { title: "new" }));
  };
  const keep = ({ cards }: Writer) => cards.update(keyOf("p1"), { title: "kept" });
  expect(await outcomeOf(5, write, keep)).toBe(rows);
});
