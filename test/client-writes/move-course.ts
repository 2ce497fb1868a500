// A seeded course of moves, swaps and increments, of which the server refuses some. Every row has a title of its own, so the
// outcome shows whether a row was lost or doubled, and whether it has carried a value that does not count.
import { Trial } from "@coppice/crdt";
import { createUndoManager, unixMs } from "coppice";
import { checkRows, transact } from "coppice/collections";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { Random } from "../simulation/random.ts";
import { CARDS, type Cards, SERVER, type Site } from "./site.ts";

type Card = { board: string; id: string; title?: string; n?: number };
type Place = Pick<Card, "board" | "id">;

const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 600_000 };
/** A rebase keeps the time of a write, so the time names the write. */
const INTERVAL_MS = 100;
const BOARDS = ["p", "q", "r"];
/** The rows start at the first four places. */
const LAYOUTS = [
  ["p1", "p2", "q1", "q2", "p3", "r1", "r2"],
  ["p1", "p2", "p3", "p4", "p5", "p6"],
].map((places) => places.map((place) => ({ board: place.charAt(0), id: place.slice(1) })));
const START = Object.entries({ A: 5, B: 7, C: 9, spare: 3 });
const KINDS = [
  "add",
  "zero",
  "edit",
  "move",
  "move",
  "swap",
  "back",
  "reset",
  "refill",
  "replace",
  "reload",
  "remove",
  "rewrite",
  "undo",
  "redo",
] as const;

const keyOf = ({ board, id }: Place): [string, string] => [board, id];
const show = (cards: Cards): string =>
  Array.from(cards.rows(), ({ board, id, title, n }) => `${board}${id}=${title}:${n}`).join(" ");

/** For each title, the number of rows and the sum of their counters. */
function totalsOf(cards: Cards): Map<string, number> {
  const totals = new Map<string, number>();
  const add = (name: string, amount: number) => totals.set(name, (totals.get(name) ?? 0) + amount);
  for (const { title, n } of cards.rows()) {
    // A `replaceAll` repeats its refused deletion.
    if (title === "spare") continue;
    add(`rows of ${title}`, 1);
    add(`n of ${title}`, n);
  }
  return totals;
}

class Writer {
  readonly #cards: Cards;
  readonly #random: Random;
  readonly #places: readonly Place[];
  readonly #history;
  /** Whether the rows name no merged field. */
  readonly #isPlain: boolean;

  constructor(cards: Cards, random: Random, places: readonly Place[], isPlain: boolean) {
    this.#places = places;
    this.#cards = cards;
    this.#random = random;
    this.#history = createUndoManager(cards);
    this.#isPlain = isPlain;
  }

  write(kind: (typeof KINDS)[number], index: number): Promise<unknown> {
    if (kind === "undo" || kind === "redo") return this.#history[kind](CONFIRMED);
    const cards = this.#cards;
    const all = [...cards.rows()];
    const rows = all.filter(({ title }) => title !== "spare");
    const row = this.#random.pick(rows.slice(0, this.#random.between(1, rows.length)));
    const other = this.#random.pick(rows.filter((each) => each !== row));
    const free = this.#random.pick(this.#places.filter((place) => !cards.has(keyOf(place))));
    const at = ({ n, ...plain }: Card, { board, id }: Place): Card => ({
      ...plain,
      ...(!this.#isPlain && { n }),
      board,
      id,
    });
    if (kind === "replace") return cards.replaceAll(all.map((each) => at(each, each === row ? free : each)));
    if (kind === "reload") return cards.replaceAll(all.map((each) => ({ ...at(each, each), edited: index })));
    if (kind === "rewrite") return transact(() => [row, other].map((each) => cards.put(at(each, each))), CONFIRMED);
    const moveAll = (...moves: [Card, Place][]): void => {
      for (const [each] of moves) void cards.delete(keyOf(each));
      for (const [each, place] of moves) void cards.put(at(each, place));
    };
    return transact(() => {
      if (kind === "remove") void cards.deleteAll({ filter: ({ title }) => title === "spare" });
      else if (kind === "move") moveAll([row, free]);
      else if (kind === "swap") moveAll([row, other], [other, row]);
      else if (kind === "refill") moveAll([row, free], [other, row]);
      else if (kind === "back") moveAll([row, row]);
      else if (kind === "edit" || this.#isPlain) void cards.update(keyOf(row), { edited: index } as object);
      else if (kind === "reset") moveAll([{ ...row, n: row.n + 10 ** (index + 1) }, row]);
      else
        void cards.change(keyOf(row), ({ n }) =>
          kind === "add" ? n.increment(10 ** (index + 1)) : n.decrement(Math.max(row.n, 1)),
        );
    }, CONFIRMED);
  }
}

/** Returns what was written, and what is wrong with the outcome. With `hasTabs`, the caller sets `browserGlobals`. */
export async function runMoves(
  site: Site,
  seed: number,
  hasTabs: boolean,
): Promise<{ log: string[]; faults: string[] }> {
  const random = new Random(seed, "moves");
  const [isPlain, isOffline] = [random.chance(0.3), random.chance(0.6)];
  const places = random.pick(LAYOUTS);
  const kinds = Array.from({ length: random.between(2, 6) }, () => random.pick(KINDS));
  const refusing = kinds.map(() => BOARDS.filter(() => random.chance(0.25)));
  let startMs = Number.NaN;
  const checks = BOARDS.map((board) => {
    class RefusingTrial extends Trial {
      override apply(...given: Parameters<Trial["apply"]>): ReturnType<Trial["apply"]> {
        const outcome = super.apply(...given);
        const index = Math.round((unixMs(given[1].time) - startMs) / INTERVAL_MS);
        return refusing[index]?.includes(board) ? { ...outcome, misfit: "the course refuses this write" } : outcome;
      }
    }
    return { ...checkRows(CARDS), below: [CARDS.name, board], Trial: RefusingTrial };
  });
  site.access = { checks };
  await site.serve();
  const start = START.map(([title, n], index) => ({ ...(places[index] as Place), title, n: isPlain ? 0 : n }));
  await site.server.cards.putAll(start);
  const leader = hasTabs ? await site.openTab("ann") : undefined;
  const { node, cards } = await (hasTabs ? site.openTab("ann") : site.open("ann"));
  await site.rest();
  if (isOffline) site.network.partition("ann", "server");
  else site.network.setFaults({ delayMs: [random.between(20, 150), 150] });

  const writer = new Writer(cards, random, places, isPlain);
  const expected = totalsOf(cards);
  const log = [`${isOffline ? "offline" : "online"} ${show(cards)}`];
  const outcomes: Promise<unknown>[] = [];
  startMs = Date.now();
  for (const [index, kind] of kinds.entries()) {
    const before = totalsOf(cards);
    const written = writer.write(kind, index);
    const after = kind === "replace" || kind === "reload" ? before : totalsOf(cards);
    const counts = (): string => {
      for (const name of new Set([...before.keys(), ...after.keys()]))
        expected.set(name, (expected.get(name) ?? 0) + (after.get(name) ?? 0) - (before.get(name) ?? 0));
      return "counts";
    };
    const outcome = written.then(counts, (error: Error & { code?: string }) => error.code ?? error.message);
    await sleep(1);
    const line = `${kind}, refused in [${refusing[index]?.join()}]: ${show(cards)}`;
    outcomes.push(outcome.then((text) => (log[index + 1] = `${line}: ${text}`)));
    await sleep(INTERVAL_MS - 1);
  }
  site.network.heal();
  if (isOffline) await node.connect(SERVER);
  await Promise.all(outcomes);
  const faults = (await site.rest()) ? [] : ["the client is not saved"];

  const found = totalsOf(site.server.cards);
  for (const name of new Set([...expected.keys(), ...found.keys()]))
    if (found.get(name) !== expected.get(name)) faults.push(`${name}: ${found.get(name)}, not ${expected.get(name)}`);
  if (show(cards) !== show(site.server.cards)) faults.push(`the client shows ${show(cards)}`);
  log.push(`server ${show(site.server.cards)}`);
  await Promise.all([node, leader?.node, site.server.node].map(async (each) => each?.close()));
  return { log, faults };
}
