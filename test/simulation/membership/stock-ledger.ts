// What `take` promises: no more is sold than was stocked, and only interrupted takes leave stock unsold.
import type { PnCounterMutator, PnCounterView } from "@coppice/crdt";
import type { Replica } from "@coppice/replication";
import type { GroupId } from "@coppice/storage";
import type { Holdings } from "../oracles/guarantees.ts";
import type { Random } from "../random.ts";
import type { MembershipOracles } from "./oracles.ts";
import { type Site, addAll, lacking } from "./site.ts";

export const STOCK: GroupId = ["even", "stock"];

type Stock = Replica<number, PnCounterMutator, PnCounterView>;

/** One process. */
interface Shop {
  readonly stock: Stock;
  /** The takes that have not sold, with the time of their end. */
  readonly unsold: Set<{ readonly amount: number; endedAt: number }>;
  /** All that it has written. */
  readonly written: Holdings;
  /** When it was killed or removed. */
  interruptedAt?: number;
  hadFullDisk?: boolean;
}

export class StockLedger {
  readonly #oracles: MembershipOracles;
  readonly #returnMs: number;
  readonly #running = new Map<Site, Shop>();
  readonly #shops: Shop[] = [];
  readonly #deliveries: { readonly amount: number; readonly event: Holdings }[] = [];
  readonly #cutOff = new Set<Site>();
  #sold = 0;

  /** @param returnMs how long after the end of a take its round may give back */
  constructor(oracles: MembershipOracles, returnMs: number) {
    this.#oracles = oracles;
    this.#returnMs = returnMs;
  }

  started(site: Site, stock: Stock): void {
    const shop: Shop = { stock, unsold: new Set(), written: new Map() };
    this.#shops.push(shop);
    this.#running.set(site, shop);
    if (this.#cutOff.has(site)) shop.interruptedAt = performance.now();
    const { node } = site;
    stock.subscribe(() => site.node === node && addAll(shop.written, site.holdings([STOCK])), { atOnce: true });
  }

  /** A process that has closed must have given everything back. */
  ended(site: Site, hasClosed: boolean): void {
    const shop = this.#running.get(site);
    this.#running.delete(site);
    if (shop === undefined || hasClosed) return;
    shop.interruptedAt ??= performance.now();
    shop.hadFullDisk = site.hadFullDisk;
  }

  /** To the others, a removed member is a lost disk. */
  cutOff(site: Site): void {
    const shop = this.#running.get(site);
    this.#cutOff.add(site);
    if (shop !== undefined) Object.assign(shop, { interruptedAt: performance.now(), hadFullDisk: site.hadFullDisk });
  }

  /** Takes, or restocks. The stock stays near zero, where buyers collide. Returns what has happened. */
  async trade(site: Site, random: Random, timeoutMs: number): Promise<string> {
    const shop = this.#running.get(site);
    if (shop === undefined) return "closed shop";
    if (shop.stock.value() <= 0 && random.chance(0.3)) {
      const amount = 1 + random.int(4);
      void shop.stock.mutate((counter) => counter.increment(amount));
      this.#deliveries.push({ amount, event: site.holdings([STOCK]) });
      return "restocked";
    }
    const take = { amount: 1 + random.int(2), endedAt: Infinity };
    shop.unsold.add(take);
    const isSold = await shop.stock.take(take.amount, { timeoutMs }).finally(() => (take.endedAt = performance.now()));
    if (!isSold || this.#running.get(site) !== shop) return "sold out";
    shop.unsold.delete(take);
    this.#sold += take.amount;
    const stocked = sumOf(this.#deliveries);
    if (this.#sold > stocked) this.#oracles.violate("oversold", `${this.#sold} of ${stocked} are sold`);
    return "sold";
  }

  /** Call it once all members have converged. A delivery counts only if it has survived. */
  async audit(site: Site, timeoutMs: number): Promise<void> {
    const { stock } = this.#running.get(site) as Shop;
    await stock.readBarrier({ from: "all", timeoutMs });
    const held = site.holdings([STOCK]);
    const stocked = sumOf(this.#deliveries.filter(({ event }) => lacking(event, held) === undefined));
    const interrupted = this.#shops.flatMap(({ unsold, written, interruptedAt = Infinity, hadFullDisk }) => {
      const hasLostReturns = hadFullDisk === true || lacking(written, held) !== undefined;
      return [...unsold].filter(({ endedAt }) => hasLostReturns || endedAt + this.#returnMs >= interruptedAt);
    });
    const stranded = stocked - this.#sold - stock.value();
    const figures = `${stocked} stocked, ${this.#sold} sold, ${stock.value()} left, ${sumOf(interrupted)} interrupted`;
    if (stranded < 0 || this.#sold > stocked) this.#oracles.violate("oversold", figures);
    if (stranded > sumOf(interrupted)) this.#oracles.violate("stranded", figures);
  }
}

function sumOf(items: readonly { readonly amount: number }[]): number {
  return items.reduce((sum, { amount }) => sum + amount, 0);
}
