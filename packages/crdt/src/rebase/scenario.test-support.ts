// A small rebase of a map of rows, for examples. It calls the rebaser in the same order as a client does.
import { type Actor, createActor } from "../actor.ts";
import { CLOCK_EPOCH_MS } from "../clock.ts";
import type { Dot } from "../dotted-version-vector.ts";
import { type TestEvent, TestReplica, syncAll } from "../testing/test-replica.ts";
import type { CrdtType, Transaction } from "../type.ts";
import { pnCounter } from "../types/pn-counter.ts";
import { type RowMapMutator, type StoredRow, rowMap } from "../types/row-map.ts";
import { type Intent, type Omissions, type RebaseContext, type Rebaser, rebaserOf } from "./rebaser.ts";

type Rows = RowMapMutator<StoredRow, { readonly stock: { increment(amount: number): void } }>;
type Table = Readonly<Record<string, StoredRow>>;
type Editor = { readonly rows: Rows; readonly transaction: Transaction };
type Replica = TestReplica<unknown, Table, Editor, unknown>;
type Outcome = "counts" | "refused" | "aside" | "void";

export interface Write {
  readonly change: (rows: Rows) => unknown;
  readonly intent?: Intent;
  /** By default the client. `tab` is its second actor. `peer` is another node, whose writes are not rebased. */
  readonly author?: "tab" | "peer";
  /** Of a peer's write: the server no longer has it. */
  readonly isLost?: boolean;
  /** The other authors receive it after their last write. */
  readonly isUnseen?: boolean;
}

export interface Result {
  /** One for each write of the client and its tab. */
  readonly outcomes: readonly Outcome[];
  /** What the server shows afterwards. */
  readonly rows: Table;
}

const ROWS = rowMap({ stock: pnCounter });
const REBASER = rebaserOf(ROWS) as Rebaser<unknown>;

/** Inserts a row, or replaces all its plain fields. */
export const put = (key: string, text = "put"): Write => ({ change: (rows) => rows.set(key, { text }) });
export const update = (key: string, text = "updated"): Write => ({
  change: (rows) => rows.set(key, { text }, undefined, ["text"]),
});
export const add = (key: string, amount: number): Write => ({ change: (rows) => rows.at(key).stock.increment(amount) });
export const remove = (key: string): Write => ({ change: (rows) => rows.delete(key) });
export const together = (...writes: readonly Write[]): Write => ({
  change: (rows) => writes.forEach(({ change }) => change(rows)),
});
export const noted = (write: Write, intent: Intent): Write => ({ ...write, intent: { ...write.intent, ...intent } });
export const move = (from: string, to: string): Write =>
  noted(together(remove(from), put(to, "moved")), { removes: true });
export const moveWithStock = (from: string, to: string, stock: number): Write =>
  noted(together(move(from, to), add(to, stock)), { removes: true, carries: true });
/** Leaves only the rows with these keys, each with the stock that it shows. */
export const replaceAll = (...keys: readonly string[]): Write => ({
  change: (rows) => {
    for (const key of Array.from(rows.keys())) if (!keys.includes(key)) rows.delete(key);
    for (const key of keys) rows.set(key, { text: "replaced" }, undefined, undefined, "values");
  },
  intent: { replaces: [[]] },
});

export const refused = (write: Write): Write => noted(write, { isRefused: true });
export const asUndo = (write: Write): Write => ({ change: write.change, intent: { undoes: ["a step"] } });
export const asPart = (write: Write): Write => noted(write, { parts: ["this group", "another group"] });
export const byPeer = (write: Write): Write => ({ ...write, author: "peer" });
export const byTab = (write: Write): Write => ({ ...write, author: "tab" });
export const lost = (write: Write): Write => ({ ...byPeer(write), isLost: true });
export const unseen = (write: Write): Write => ({ ...write, isUnseen: true });

/** Makes the writes in order and rebases them. At first, everyone has the rows `a` and `b`, whose text is their key. */
export function rebase(...writes: readonly Write[]): Result {
  return new Scenario().run(writes);
}

export function lastOutcome(...writes: readonly Write[]): Outcome | undefined {
  return rebase(...writes).outcomes.at(-1);
}

function isSame(one: Dot, other: Dot): boolean {
  return one.actor === other.actor && one.seq === other.seq;
}

function actorOf(node: number, incarnation: number): Actor {
  return createActor(new Uint8Array(8).fill(node), new Uint8Array(8).fill(incarnation));
}

class Scenario {
  #nowMs = CLOCK_EPOCH_MS + 1e9;
  readonly #server = this.#replica(1, 1);
  readonly #authors = { client: this.#replica(2, 1), tab: this.#replica(2, 2), peer: this.#replica(3, 1) };
  /** The new actors, which write the copies. */
  readonly #successors = { client: this.#replica(2, 3), tab: this.#replica(2, 4) };
  readonly #copies: { readonly original: Dot; readonly copy: Dot }[] = [];
  readonly #lost: Dot[] = [];
  readonly #omitted: TestEvent[] = [];

  run(writes: readonly Write[]): Result {
    this.#server.mutate(({ rows }) => together(put("a", "a"), put("b", "b")).change(rows));
    syncAll([this.#server, ...Object.values(this.#authors)]);
    const made = writes.map((write) => ({ ...write, event: this.#write(write) }));
    syncAll(Object.values(this.#authors));
    const isLost = (dot: Dot): boolean => this.#lost.some((each) => isSame(each, dot));
    const omissions = REBASER.omissions?.({ isLost: this.#lost.length > 0 ? isLost : undefined }) as Omissions;
    const outcomes = made.flatMap(({ event, intent = {}, author }) =>
      author === "peer" ? [] : this.#judge(event, intent, omissions, this.#successors[author ?? "client"]),
    );
    return { outcomes, rows: this.#server.value() };
  }

  #replica(node: number, incarnation: number): Replica {
    const type = ROWS as unknown as CrdtType<unknown, Table, Rows, unknown>;
    const mutator = (state: unknown, transaction: Transaction): Editor => ({
      rows: type.mutator(state, transaction),
      transaction,
    });
    return new TestReplica(
      { ...type, mutator } as unknown as Replica["type"],
      actorOf(node, incarnation),
      () => this.#nowMs++,
    );
  }

  #write({ change, author, isLost, isUnseen }: Write): TestEvent {
    const [initial] = this.#server.events.values();
    const event = this.#authors[author ?? "client"].mutate(({ rows, transaction }) => {
      if (author !== "peer") Object.assign(transaction, { unconfirmedFrom: (initial as TestEvent).time + 1 });
      change(rows);
    });
    if (event === undefined) throw new Error("a write of the scenario changes nothing");
    if (!isUnseen) for (const replica of Object.values(this.#authors)) replica.receive(event);
    if (isLost) this.#lost.push(event);
    else if (author === "peer") this.#server.receive(event);
    return event;
  }

  #judge(event: TestEvent, intent: Intent, omissions: Omissions, successor: Replica): Outcome {
    const isOmitted = omissions.bars(event, intent) || intent.isRefused || intent.omit !== undefined;
    if (!isOmitted && this.#copy(event, { ...this.#context(), omissions, intent }, successor)) {
      omissions.counts(event, intent);
      return "counts";
    }
    this.#omitted.push(event);
    if (intent.omit === "void") return "void";
    omissions.setAside(event, { isUnsent: true, ...intent });
    return intent.isRefused ? "refused" : "aside";
  }

  #copy(original: TestEvent, context: RebaseContext<unknown>, successor: Replica): boolean {
    const rollback = new Error("the event cannot be rewritten");
    syncAll([this.#server, successor]);
    try {
      const copy = successor.mutate(({ transaction }) => {
        Object.assign(transaction, { time: original.time });
        if (!REBASER.rewrite(successor.state, original.delta, original, transaction, context)) throw rollback;
      });
      if (copy !== undefined) this.#copies.push({ original, copy });
    } catch (error) {
      if (error === rollback) return false;
      throw error;
    }
    syncAll([this.#server, successor]);
    return true;
  }

  #context(): RebaseContext<unknown> {
    return {
      former: this.#authors.client.state,
      formerVector: this.#authors.client.vector,
      shift: undefined,
      refusedTimes: new Set(this.#omitted.map(({ time }) => time)),
      earlier: this.#lost.length > 0 ? "lost" : undefined,
      originOf: (dot) => this.#copies.find(({ copy }) => isSame(copy, dot))?.original ?? dot,
      successorOf: (dot) => this.#copies.find(({ original }) => isSame(original, dot))?.copy,
      isLost: (dot) => [...this.#lost, ...this.#omitted].some((each) => isSame(each, dot)),
    };
  }
}
