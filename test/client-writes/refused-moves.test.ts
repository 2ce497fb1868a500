// Writes that follow a refused move, swap or undo before the client has heard of the refusal.
import { createUndoManager } from "coppice";
import { transact } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { type Cards, SERVER, type Site, onSite } from "./site.ts";

const keyOf = (place: string): [string, string] => [place.charAt(0), place.slice(1)];
const at = (place: string) => ({ board: place.charAt(0), id: place.slice(1) });
const show = (cards: Cards): string =>
  Array.from(cards.rows(), ({ board, id, title, n }) => `${board}${id}=${title}:${n}`).join(" ");

class Writer {
  readonly cards: Cards;

  constructor(cards: Cards) {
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
  replace(from?: string, to = ""): Promise<void> {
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
    const { node, cards } = await site.open("ann");
    const writer = new Writer(cards);
    await site.rest();
    online?.(writer);
    await site.rest();
    site.network.partition("ann", "server");
    await sleep(50);
    await offline(writer, site);
    site.network.heal();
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

it("moves no row onto one whose deletion is refused", async () => {
  const write = (writer: Writer) => [writer.refused(() => writer.cards.delete(keyOf("p1"))), writer.move("q1>p1")];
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

it("completes a refused move by replaceAll, also in a partition that it leaves empty", async () => {
  const write = (writer: Writer) => {
    writer.refused(() => writer.move("q1>r1"));
    return writer.replace();
  };
  expect(await outcomeOf(5, write)).toBe("p1=A:5 p2=B:5 r1=C:5");
});

it.for(["before", "after"])("completes no refused move by replaceAll if a refused change came %s it", async (when) => {
  const write = (writer: Writer) => {
    if (when === "before") writer.refused(() => writer.add("q1", -5));
    writer.refused(() => writer.move("q1>r1"));
    if (when === "after") writer.add("r1", -5);
    return writer.replace();
  };
  expect(await outcomeOf(5, write)).toBe(unchanged(5));
});

it("shows no row for the event by which replaceAll repeats deletions", async () => {
  const keys: unknown[] = [];
  const write = async (writer: Writer, site: Site) => {
    site.server.cards.subscribe((changes) => keys.push(...changes.map(({ key }) => key)));
    void writer.cards.delete(keyOf("q1"));
    await writer.replace();
  };
  expect([await outcomeOf(5, write), keys]).toEqual(["p1=A:5 p2=B:5", [["q", "1"]]]);
});
