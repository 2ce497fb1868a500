// A sink that follows the guide, as a handler or as the receiver of a webhook.
import { once } from "node:events";
import { type IncomingMessage, createServer } from "node:http";
import { text } from "node:stream/consumers";
import type { GroupId } from "coppice";
import { type Feed, type FeedChange, type FeedOptions, changeFeed } from "coppice/feeds";
import { Webhook } from "standardwebhooks";
import { expect, onTestFinished } from "vitest";
import { type Card, WAIT, cards } from "./sink.test-support.ts";
import { unusedPort } from "../support/ports.ts";

type Key = readonly [string, number];
type Options = Pick<FeedOptions<never>, "sweep" | "timeoutMs" | "batchSize"> & { table?: typeof cards };

export interface Piece extends Pick<FeedChange<Key>, "group" | "position" | "sweep"> {
  readonly replaces: boolean;
  readonly entries: readonly { readonly key: Key; readonly value?: Card | undefined }[];
}

const secret = `whsec_${Buffer.alloc(32, 1).toString("base64")}`;

/** Refuses the title "bad". */
export class Mirror {
  readonly rows = new Map<string, { readonly card: Card; readonly position: number }>();
  /** The keys of the rows that it has written and lost, in order. */
  readonly written: string[] = [];
  readonly removed: string[] = [];
  /** Of each request with changes. */
  readonly ids: string[] = [];
  pruned = 0;
  /** May delay a call, or fail it with a status. */
  gate: (pieces: readonly Piece[]) => number | false | Promise<number | false> = () => false;
  readonly #positions = new Map<unknown, number>();
  readonly #applied = new Set<string>();
  readonly #server = createServer((request, response) => {
    this.#receive(request).then(
      (status) =>
        response
          .writeHead(status, status === 429 || status === 410 ? { "retry-after": "0.05" } : {})
          .end(JSON.stringify({ position: this.#highest })),
      () => response.destroy(),
    );
  });
  #port: number | undefined;
  #highest = 0;

  async feed(kind: string, options: Options = {}): Promise<Feed> {
    const common = { name: "copy", table: cards, ...options };
    if (kind === "webhook") {
      if (this.#port === undefined) await this.listen();
      return changeFeed({
        ...common,
        url: `http://127.0.0.1:${this.#port}/`,
        secret,
        reserve: true,
        bodyBytesMax: 16_384,
      });
    }
    return changeFeed({
      ...common,
      reserve: (position) => (this.#highest = Math.max(this.#highest, position)),
      prune: (position, _, except) => this.#prune(position, options.sweep ? except : []),
      handle: async (changes) => {
        const pieces = changes.map(({ keys, rows, ...change }): Piece => {
          const written = rows.map((value) => ({ key: [value.board, value.id] as const, value }));
          return { ...change, replaces: !keys, entries: [...(keys ?? []).map((key) => ({ key })), ...written] };
        });
        if ((await this.#take(pieces)) !== 200) throw new Error("refused");
      },
    });
  }

  async listen(): Promise<void> {
    this.#port ??= await unusedPort();
    onTestFinished(() => this.close());
    await once(this.#server.listen(this.#port, "127.0.0.1"), "listening");
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  /** Stands for a row that a restore has taken from the source. */
  addStale(card: Card): void {
    this.rows.set(`${card.board},${card.id}`, { card, position: 0 });
  }

  async expectRows(rows: Iterable<Card>): Promise<void> {
    const held = (): string[] => Array.from(this.rows.values(), ({ card }) => lineOf(card)).toSorted();
    // oxlint-disable-next-line vitest/no-standalone-expect -- called from tests only
    await expect.poll(held, { ...WAIT, interval: 50 }).toEqual(Array.from(rows, lineOf).toSorted());
  }

  async #receive(request: IncomingMessage): Promise<number> {
    const [body, headers] = [await text(request), request.headers as Record<string, string>];
    const { type, data } = new Webhook(secret).verify(body, headers) as {
      type: string;
      data: { changes: Piece[]; position?: number; except?: GroupId[] };
    };
    this.#highest = Math.max(this.#highest, data.position ?? 0);
    if (type === "coppice.prune") this.#prune(data.position ?? 0, data.except);
    if (type !== "coppice.changes") return 200;
    const id = headers["webhook-id"] ?? "";
    this.ids.push(id);
    const status = this.#applied.has(id) ? 200 : await this.#take(data.changes);
    if (status === 200) this.#applied.add(id);
    return status;
  }

  async #take(pieces: readonly Piece[]): Promise<number> {
    const status = await this.gate(pieces);
    return status === false ? this.apply(pieces) : status;
  }

  /** Returns the status. */
  apply(pieces: readonly Piece[]): number {
    if (pieces.some(({ entries }) => entries.some(({ value }) => value?.title === "bad"))) return 400;
    const before = [...this.rows.keys()];
    for (const piece of pieces) this.#apply(piece);
    this.removed.push(...before.filter((key) => !this.rows.has(key)));
    return 200;
  }

  #apply({ group, position, replaces, entries, sweep }: Piece): void {
    if (position < Math.max(this.pruned, this.#positions.get(group[1]) ?? 0)) return;
    this.#positions.set(group[1], position);
    for (const [key, row] of this.rows) {
      const isSwept = sweep !== undefined && row.position < sweep.below && !sweep.except.map(String).includes(key);
      if (row.card.board === group[1] && (replaces || isSwept)) this.rows.delete(key);
    }
    for (const { key, value } of entries) {
      this.rows.delete(String(key));
      if (value === undefined) continue;
      this.rows.set(String(key), { card: value, position });
      this.written.push(String(key));
    }
  }

  #prune(position: number, except: readonly GroupId[] = []): void {
    this.pruned = Math.max(this.pruned, position);
    for (const [key, { card }] of this.rows) {
      if ((this.#positions.get(card.board) ?? 0) >= position || except.some((group) => group[1] === card.board))
        continue;
      this.rows.delete(key);
      this.removed.push(key);
    }
  }
}

function lineOf({ board, id, title }: Card): string {
  return `${board} ${id} ${title.trimEnd()}`;
}
