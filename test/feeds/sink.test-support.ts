// A table, a copy of it that a feed keeps, and nodes on a memory network.
import { chmod } from "node:fs/promises";
import { type Node, type NodeOptions, createMemoryNetwork, createNode, memoryStorage } from "coppice";
import { checkRows, defineTable, unchecked } from "coppice/collections";
import { type Feed, type FeedOptions, type TableChange, changeFeed, feedStatus } from "coppice/feeds";
import { expect, onTestFinished } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { type PostgresServer, startPostgres } from "../support/postgres-server.ts";

export type Card = { board: string; id: number; title: string };
type Change = TableChange<Card, readonly [string, number]>;

export const WAIT = { timeout: 60_000, interval: 10 };
export const ACK = { ack: { replicas: 1 }, timeoutMs: 60_000 };
export const SHAPE = { name: "cards", key: ["board", "id"], partitionBy: "board", schema: unchecked<Card>() } as const;
export const cards = defineTable(SHAPE);

export function card(board: string, id: number, title = "t"): Card {
  return { board, id, title };
}

export class Sink {
  readonly changes: Change[] = [];
  readonly #boards = new Map<unknown, Map<number, Card>>();
  readonly #positions = new Map<unknown, number>();
  readonly prunes: number[] = [];
  #highest = 0;
  readonly reserve = (position: number): number => (this.#highest = Math.max(this.#highest, position));
  before: (changes: readonly Change[]) => unknown = () => {};

  feed(options: Partial<FeedOptions<Change>> & { table?: typeof cards } = {}): Feed {
    const prune = (below: number): void => {
      this.prunes.push(below);
      for (const [board, position] of this.#positions) if (position < below) this.#boards.delete(board);
    };
    const { reserve } = this;
    return changeFeed({
      name: "copy",
      table: cards,
      handle: (changes) => this.#handle(changes),
      reserve,
      prune,
      ...options,
    });
  }

  async #handle(changes: readonly Change[]): Promise<void> {
    await this.before(changes);
    for (const { group, position, keys, rows } of changes) {
      const board = (keys && this.#boards.get(group[1])) ?? new Map<number, Card>();
      for (const [, id] of keys ?? []) board.delete(id);
      for (const row of rows) board.set(row.id, row);
      this.#boards.set(group[1], board);
      this.#positions.set(group[1], position);
    }
    this.changes.push(...changes);
  }

  /** Who has written which row. */
  trail(): string[] {
    const users = this.changes.flatMap((change) => change.users);
    return [
      ...new Set(users.flatMap(({ id, keys }) => (keys ?? [["?"]]).map((key) => `${id} ${key.join("")}`))),
    ].toSorted();
  }

  async expectRows(...rows: Card[]): Promise<void> {
    const held = (): Set<Card> => new Set([...this.#boards.values()].flatMap((board) => [...board.values()]));
    // oxlint-disable-next-line vitest/no-standalone-expect -- called from tests only
    await expect.poll(held, WAIT).toEqual(new Set(rows));
  }
}

export async function expectStatus(node: Node, status: object = { isActive: true, pending: 0 }): Promise<void> {
  // oxlint-disable-next-line vitest/no-standalone-expect -- called from tests only
  await expect.poll(() => feedStatus(node)[0], WAIT).toMatchObject(status);
}

export async function start(options: NodeOptions): Promise<Node> {
  const node = await createNode({
    types: [cards.type],
    ...(options.fleet === undefined && { storage: memoryStorage() }),
    onNotice: () => {},
    ...options,
  });
  onTestFinished(() => node.close());
  return node;
}

/** A server that refuses the title "bad", and how to connect a user to it. */
export async function serve(options: NodeOptions): Promise<[Node, (user: string) => Promise<Node>]> {
  const network = createMemoryNetwork();
  const checks = [checkRows(cards, ({ after }) => (after?.title === "bad" ? "no" : undefined))];
  const access = { identify: (id: string) => ({ id, rules: { delete: [["cards"]] } }), checks };
  const connect = async (credential: string): Promise<Node> => {
    const client = await start({ transport: network.transport(credential), credential });
    await client.connect("memory:/server");
    return client;
  };
  return [await start({ clients: network.transport("server"), access, ...options }), connect];
}

export async function database(): Promise<PostgresServer> {
  const work = await temporaryDirectory();
  await chmod(work, 0o755);
  const postgres = await startPostgres(work);
  onTestFinished(() => postgres.stop("immediate"));
  return postgres;
}
