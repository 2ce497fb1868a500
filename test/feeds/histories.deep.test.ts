// Random writes, failing handlers, crashes and restores of a fleet's database.
import { setTimeout as delay } from "node:timers/promises";
import { memoryFleet } from "@coppice/storage/fleet";
import type { Node } from "coppice";
import { openTable, transact } from "coppice/collections";
import { removeFeed } from "coppice/feeds";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Mirror } from "./mirror.test-support.ts";
import { Sink, card, cards, expectStatus, serve, start } from "./sink.test-support.ts";

const SEED = Number(process.env["SEED"] ?? 1);

async function write(node: Node, choice: number, step: number): Promise<void> {
  const board = `b${choice % (2 + (step >> 6))}`;
  if (choice % 37 === 0) return await node.delete(["cards", board]);
  using table = await openTable(node, cards, { partition: board, recreate: true });
  await (choice % 11 < 3 ? table.delete([board, choice % 41]) : table.put(card(board, choice % 41, `t${step}`)));
}

test.each([SEED, SEED + 1])("the sink equals the fleet after history %i", async (seed) => {
  let [aheadMs, calls] = [0, 0];
  const [sink, fleet] = [new Sink(), memoryFleet(() => Date.now() + aheadMs)];
  sink.before = () => (++calls % 5 === 0 ? Promise.reject(new Error("down")) : delay(calls % 20));
  const consumer = await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  await expectStatus(consumer);
  const [other, connect] = await serve({ fleet: fleet.journal(), feeds: [sink.feed()] });
  const writers = [consumer, other, await start({ fleet: fleet.journal() }), await connect("ann")];
  let restore = fleet.backUp();
  for (const [step, choice] of (await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 400 })).entries()) {
    // Writes may be rejected in a failover, or meet a deletion.
    void write(writers[step % 4] as Node, choice, step).catch(() => {});
    await delay(choice % 13);
    if (step % 190 === 140) restore = fleet.backUp();
    if (step === 20) fleet.crash();
    if (step % 190 !== 189) continue;
    restore();
    aheadMs += 11_000;
  }
  for (const writer of writers.slice(1).toReversed()) await writer.close();
  await consumer.sync().catch(() => {});
  const rows = [...(await openTable(await start({ fleet: fleet.journal() }), cards)).rows()];
  expect(rows.length).toBeGreaterThan(0);
  await sink.expectRows(...rows);
});

test.each([
  ["webhook", true],
  ["webhook", false],
  ["handler", true],
])("a %s that fails at random, and applies failed calls late, equals the fleet; sweep %s", async (kind, sweep) => {
  const choices = await fc.sample(fc.noBias(fc.nat()), { seed: SEED, numRuns: 5000 });
  const pick = (count: number): number => (choices.pop() ?? 1) % count;
  const [mirror, fleet, late, deleted] = [new Mirror(), memoryFleet(), [] as Promise<unknown>[], new Set<string>()];
  mirror.gate = (pieces) => {
    if (pick(4) > 0) return false;
    if (pick(2) === 0) return 429;
    late.push(delay(pick(500)).then(() => mirror.apply(pieces)));
    return 500;
  };
  const feeds = [await mirror.feed(kind, { sweep })];
  let consumer = await start({ fleet: fleet.journal(), feeds });
  const table = await openTable(await start({ fleet: fleet.journal() }), cards);
  for (let step = 1; step <= 40; step++) {
    await transact(() => {
      for (let count = pick(25); count >= 0; count--)
        void table.put(card(`b${pick(2)}`, pick(60), pick(60) === 0 ? "bad" : `t${step}`.padEnd(1000)));
      const key = [`b${pick(2)}`, pick(20)] as const;
      deleted.add(String(key));
      void table.delete(key);
    });
    await delay(pick(120));
    if (step % 17 === 0) await removeFeed(consumer, "copy");
    if (step % 19 === 0) consumer = await consumer.close().then(() => start({ fleet: fleet.journal(), feeds }));
  }
  await table.putAll([...table.rows()].filter(({ title }) => title === "bad").map(({ board, id }) => card(board, id)));
  mirror.gate = () => false;
  await Promise.all(late);
  await expectStatus(consumer);
  await mirror.expectRows(table.rows());
  expect(mirror.removed.filter((key) => sweep && !deleted.has(key))).toEqual([]);
});
