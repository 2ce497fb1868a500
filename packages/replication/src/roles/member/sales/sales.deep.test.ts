/**
 * Buyers at three members, under partitions, restarts and power cuts. The oracle counts what the buyers were told.
 *
 * @module-tag deep
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Random } from "@coppice/crdt/testing";
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/seeds.mjs";
import { NAMES, Shop } from "./shop.test-support.ts";

const STEPS = 14;
const BUYERS = 4;

class Ledger {
  stocked = 0;
  sold = 0;
  /** The most that power cuts may have cost. */
  atRisk = 0;
  readonly oversold: string[] = [];
  /** For each member, the amounts of its pending and failed calls. Their returns may exist only there. */
  readonly unsettled = new Map<string, number>();

  async buy(shop: Shop, name: string, amount: number, timeoutMs: number): Promise<boolean | undefined> {
    const note = (change: number): void => void this.unsettled.set(name, (this.unsettled.get(name) ?? 0) + change);
    note(amount);
    const isSold = await shop
      .at(name)
      .take(amount, { timeoutMs })
      .catch(() => undefined);
    if (isSold !== undefined) note(-amount);
    if (isSold === true) this.sold += amount;
    if (this.sold > this.stocked) this.oversold.push(`${this.sold} of ${this.stocked}, at ${name}`);
    return isSold;
  }
}

async function disturb(shop: Shop, ledger: Ledger, draw: (count: number) => number, cutsPower: boolean): Promise<void> {
  const [name, other] = [NAMES[draw(3)] as string, NAMES[draw(3)] as string];
  const kind = draw(6);
  if (kind === 0 && name !== other) shop.network.partition(name, other, { oneWay: draw(2) === 0 });
  if (kind === 1) shop.network.heal();
  if (kind === 2) shop.network.reset(name, other);
  if (kind === 3) {
    shop.network.heal();
    if (cutsPower) ledger.atRisk += ledger.unsettled.get(name) ?? 0;
    await (cutsPower ? shop.cutPower(name) : shop.stop(name));
    await shop.join(name);
  }
  if (kind < 4) return;
  // Small amounts keep the value near 0, where buyers collide.
  const amount = 1 + draw(8);
  ledger.stocked += amount;
  await shop.at(name).mutate((counter) => counter.increment(amount), { ack: "sync" });
}

test.each(seeds(6))(
  "take sells no more than the stock, and loses only what a power cut interrupts: seed %i",
  async (seed) => {
    const [random, ledger] = [new Random(seed), new Ledger()];
    const draw = (count: number): number => random.below(count);
    ledger.stocked = 5 + draw(20);
    await using shop = await Shop.open(ledger.stocked, seed);
    shop.network.setFaults({ delayMs: [0, 1 + draw(4)] });
    const calls: Promise<unknown>[] = [];
    for (let step = 0; step < STEPS; step++) {
      for (let buyer = 0; buyer < BUYERS; buyer++)
        calls.push(ledger.buy(shop, NAMES[draw(3)] as string, 1 + draw(3), 5 + draw(200)));
      await sleep(draw(25));
      await disturb(shop, ledger, draw, seed % 2 === 0);
    }
    await Promise.all(calls);
    shop.network.heal();
    // A round can outlast its buyers. This call ends after it.
    for (const name of NAMES) expect(await ledger.buy(shop, name, 1000, 60_000)).toBe(false);
    await shop.converged();
    const lost = ledger.stocked - ledger.sold - shop.at("a").value();
    expect(lost).toBeGreaterThanOrEqual(0);
    expect(lost).toBeLessThanOrEqual(ledger.atRisk);

    const rush = Array.from({ length: ledger.stocked }, (_, call) =>
      ledger.buy(shop, NAMES[call % 3] as string, 1, 60_000),
    );
    expect(await Promise.all(rush)).not.toContain(undefined);
    expect(ledger.oversold).toEqual([]);
    expect(ledger.sold).toBeGreaterThanOrEqual(ledger.stocked - lost);
  },
);
