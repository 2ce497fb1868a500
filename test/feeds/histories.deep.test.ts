// Random writes, failing handlers, crashes and restores of a fleet's database.
import { setTimeout as delay } from "node:timers/promises";
import { memoryFleet } from "@coppice/storage/fleet";
import type { Node } from "coppice";
import { openTable } from "coppice/collections";
import fc from "fast-check";
import { expect, test } from "vitest";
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
  for (const [step, choice] of fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 400 }).entries()) {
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
