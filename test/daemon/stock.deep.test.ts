/**
 * The recipe "A stock" of docs/guides/cluster-jobs.md, with daemons that have the default settings.
 *
 * @module-tag deep
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type HttpClient, HttpClientError, createHttpClient } from "coppice/http-client";
import { expect, onTestFinished, test } from "vitest";
import { steadyAddresses } from "../support/ports.ts";
import { ask } from "./ask.test-support.ts";
import { Daemon, temporaryDirectory, until } from "./daemon.test-support.ts";

const STOCK = 1_000_000;
const TEA = "stock/tea";

class Member {
  daemon: Daemon;
  readonly flags: readonly string[];

  constructor(daemon: Daemon, flags: readonly string[]) {
    this.daemon = daemon;
    this.flags = flags;
  }

  static async start(flags: readonly string[], inviter?: Member): Promise<Member> {
    const invite = inviter && /coppice-invite-\S+/.exec(await ask(inviter.daemon, "invite"))?.[0];
    const joining = invite === undefined ? [] : ["--join", invite];
    return new Member(await Daemon.start(await temporaryDirectory(), ...flags, ...joining), flags);
  }

  async restart(signal: NodeJS.Signals): Promise<void> {
    await this.daemon.stop(signal);
    this.daemon = await Daemon.start(this.daemon.data, ...this.flags);
  }
}

/** Two buyers prefer each member. */
class Buyers {
  sold = 0;
  /** For each URL, the amounts of the calls that are under way there. */
  readonly pending = new Map<string, number>();
  readonly #clients: readonly HttpClient[];
  #isBuying = true;
  readonly #buying: Promise<unknown>;

  constructor(urls: readonly string[], token: string) {
    const counted: typeof fetch = async (url, options) => {
      const { origin } = new URL(url as string);
      const note = (change: number): unknown =>
        options?.method === "POST" && this.pending.set(origin, (this.pending.get(origin) ?? 0) + change);
      note(1);
      return await fetch(url, options).finally(() => note(-1));
    };
    this.#clients = [0, 1, 2, 0, 1, 2].map((first) =>
      createHttpClient({ urls: [...urls.slice(first), ...urls.slice(0, first)], token, fetch: counted }),
    );
    this.#buying = Promise.all(this.#clients.map((client) => this.#keepBuying(client)));
    onTestFinished(() => void (this.#isBuying = false));
  }

  async #keepBuying(client: HttpClient): Promise<void> {
    while (this.#isBuying) {
      const result = await client.take(TEA).catch((error: unknown) => {
        if (!(error instanceof HttpClientError)) throw error;
      });
      if (result?.taken === false) throw new Error("a buyer was refused, although most of the stock is left");
      if (result?.taken === true) this.sold++;
      await sleep(10);
    }
  }

  async sellMore(): Promise<void> {
    const goal = this.sold + 30;
    await until(async () => this.sold >= goal);
  }

  /** All buyers compete for the rest, with smaller and smaller amounts. */
  async buyTheRest(): Promise<void> {
    this.#isBuying = false;
    await this.#buying;
    const buy = async (client: HttpClient): Promise<void> => {
      for (let amount = 8 ** 6; amount >= 1; amount /= 8)
        while ((await client.take(TEA, amount)).taken) this.sold += amount;
    };
    await Promise.all(this.#clients.map(buy));
  }
}

test("three daemons sell their stock through a kill, a replacement and restarts", { timeout: 600_000 }, async () => {
  const flagsOf = async (name: string): Promise<string[]> => ["--name", name, ...(await steadyAddresses())];
  const ann = await Member.start(await flagsOf("ann"));
  const bob = await Member.start(await flagsOf("bob"), ann);
  const cat = await Member.start(await flagsOf("cat"), ann);
  const token = /^\S+/.exec(await ask(ann.daemon, "token", "create", "--cluster", "--scope", "write"))?.[0] ?? "";
  expect(await ask(ann.daemon, "add", TEA, `${STOCK}`, "--type", "pncounter", "--ack", "majority")).toBe(`${STOCK}`);
  const urlOf = ({ daemon }: Member): string => daemon.ready.url ?? "";
  const buyers = new Buyers([ann, bob, cat].map(urlOf), token);
  let interrupted = 0;
  await buyers.sellMore();

  interrupted += buyers.pending.get(urlOf(ann)) ?? 0;
  await ann.restart("SIGKILL");
  await buyers.sellMore();

  interrupted += buyers.pending.get(urlOf(cat)) ?? 0;
  await cat.daemon.stop("SIGKILL");
  await buyers.sellMore();
  await until(async () => (await ask(ann.daemon, "members", "remove", "cat")).startsWith("removed cat"));
  const dan = await Member.start(["--name", "dan", "--http", new URL(urlOf(cat)).host], ann);
  await until(async () => (await ask(dan.daemon, "get", TEA, "--consistency", "all")).match(/^\d+$/) !== null);

  for (const member of [ann, bob, dan]) {
    await buyers.sellMore();
    await member.restart("SIGTERM");
  }
  await buyers.sellMore();
  await buyers.buyTheRest();

  expect(buyers.sold).toBeLessThanOrEqual(STOCK);
  expect(buyers.sold).toBeGreaterThanOrEqual(STOCK - interrupted);
  expect(await ask(dan.daemon, "take", TEA)).toMatch(/SOLD_OUT.*exit 9$/s);
});
