// A sink that is ahead of a node's restored storage, and is not asked for its versions.
import { cp, rm } from "node:fs/promises";
import { createDomains } from "coppice";
import { openTable } from "coppice/collections";
import { feedStatus, removeFeed } from "coppice/feeds";
import { levelStorage } from "coppice/level";
import { lmdbStorage } from "coppice/lmdb";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { Sink, WAIT, card, cards, expectStatus, start } from "./sink.test-support.ts";

function domainAt(path: string): ReturnType<typeof createDomains> {
  const domains = createDomains();
  domains.configureDomain("cards", { adapter: levelStorage(path) });
  return domains;
}

test.each([
  ["LevelDB", "", levelStorage],
  ["the engine's files", "/db", levelStorage],
  ["a domain's directory", "", domainAt],
  ["LMDB", "", lmdbStorage],
])("a copy of %s takes the sink back, twice", async (_, part, storageAt) => {
  const [sink, work] = [new Sink(), await temporaryDirectory()];
  const [data, copy] = [`${work}/data${part}`, `${work}/copy`];
  const run = async (...boards: string[]): Promise<void> => {
    const node = await start({ storage: storageAt(`${work}/data`), feeds: [sink.feed()] });
    const table = await openTable(node, cards);
    await table.putAll(boards.map((board) => card(board, sink.changes.length)));
    await sink.expectRows(...table.rows());
    await expectStatus(node);
    await node.close();
  };
  await run("a", "same");
  await cp(data, copy, { recursive: true });
  for (const board of ["first", "second"]) {
    await run("a", board);
    await rm(data, { recursive: true });
    await cp(copy, data, { recursive: true });
    await run();
  }
});

test("an empty storage prunes only when every group has arrived, and repeats that until it succeeds", async () => {
  const [sink, path, pruned] = [new Sink(), await temporaryDirectory(), [] as number[]];
  const plain = await start({ storage: levelStorage(path) });
  await (await openTable(plain, cards)).put(card("a", 1));
  await plain.close();
  const prune = (position: number): void => {
    if (pruned.push(position) === 1) throw new Error("not now");
  };
  sink.before = () => Promise.reject(new Error("down"));
  const first = await start({ storage: levelStorage(path), feeds: [sink.feed({ prune })] });
  await expect.poll(() => feedStatus(first)[0]?.failures, WAIT).toBeGreaterThan(4);
  await first.close();
  expect(pruned).toEqual([]);
  sink.before = () => {};
  await start({ storage: levelStorage(path), feeds: [sink.feed({ prune })] });
  await expect.poll(() => pruned, WAIT).toHaveLength(2);
  expect(sink.changes[0]?.position).toBeGreaterThanOrEqual(pruned[1] ?? Infinity);
});

test("removeFeed removes from the sink what the node does not have", async () => {
  const sink = new Sink();
  const node = await start({ feeds: [sink.feed()] });
  await (await openTable(node, cards)).put(card("a", 1));
  await sink.expectRows(card("a", 1));
  // This stands for the writes that a snapshot of the disk has undone.
  const other = await start({ feeds: [sink.feed({ prune: () => {} })] });
  await (await openTable(other, cards)).putAll([card("a", 2), card("later", 1)]);
  await sink.expectRows(card("a", 2), card("later", 1));
  await removeFeed(node, "copy");
  await sink.expectRows(card("a", 1));
});
