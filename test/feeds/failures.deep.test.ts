// Sinks that hang or are down. Calls never time out here, so no test can pass by waiting for that.
import { openTable, transact } from "coppice/collections";
import { expect, test } from "vitest";
import { Sink, WAIT, card, cards, expectStatus, serve, start } from "./sink.test-support.ts";

const PATIENT = { timeoutMs: 600_000 };

test("groups that hang hold back neither their batch nor later ones", async () => {
  const sink = new Sink();
  sink.before = (changes) => changes.some(({ group }) => String(group[1]).startsWith("x")) && new Promise(() => {});
  const [node, connect] = await serve({ feeds: [sink.feed(PATIENT)] });
  const table = await openTable(await connect("ann"), cards);
  await transact(() => ["x1", "a", "x2", "b"].map((board) => table.put(card(board, 1))));
  await sink.expectRows(card("a", 1), card("b", 1));
  await table.putAll([card("x3", 1), card("a", 2)]);
  await sink.expectRows(card("a", 1), card("a", 2), card("b", 1));
  await expectStatus(node, { pending: 3 });
  expect(sink.trail()).toEqual(["ann a1", "ann a2", "ann b1"]);
});

test("a call that was overtaken is corrected when it ends", async () => {
  const [sink, calls] = [new Sink(), [] as (() => void)[]];
  sink.before = () => calls.length === 0 && new Promise<void>((resolve) => calls.push(resolve));
  const node = await start({ feeds: [sink.feed(PATIENT)] });
  await expectStatus(node);
  const table = await openTable(node, cards);
  for (const title of ["old", "new"]) {
    await transact(() => [table.put(card("a", 1, title)), table.put(card("b", 1, title))]);
    await sink.expectRows(card("a", 1, title), card("b", 1, title));
  }
  calls[0]?.();
  await expect.poll(() => sink.changes.filter(({ rows }) => rows[0]?.title === "old"), WAIT).toHaveLength(4);
  await sink.expectRows(card("a", 1, "new"), card("b", 1, "new"));
});

test("the backlog of an outage is delivered in batches, around a group that keeps failing", async () => {
  let [isDown, calls] = [true, 0];
  const sink = new Sink();
  sink.before = (changes) => {
    if (isDown || changes.some(({ group }) => group[1] === "b77")) throw new Error("down");
    calls++;
  };
  const node = await start({ feeds: [sink.feed(PATIENT)] });
  const rows = Array.from({ length: 300 }, (_, at) => card(`b${at}`, 1));
  await (await openTable(node, cards)).putAll(rows);
  await expectStatus(node, { failing: 300 });
  isDown = false;
  await sink.expectRows(...rows.filter(({ board }) => board !== "b77"));
  expect(calls).toBeLessThan(100);
});
