// A fleet's feed across handovers and restarts of the database.
import { execFileSync } from "node:child_process";
import { rename, rm } from "node:fs/promises";
import { memoryFleet } from "@coppice/storage/fleet";
import type { Node } from "coppice";
import { openTable } from "coppice/collections";
import { feedStatus } from "coppice/feeds";
import { postgresFleet } from "coppice/postgres";
import { expect, test } from "vitest";
import { hasPostgres, postgresUrl } from "../support/postgres-server.ts";
import { Sink, WAIT, card, cards, database, expectStatus, start } from "./sink.test-support.ts";

test("a server that cannot reach the sink hands the feed over, with its lag", async () => {
  const [sink, fleet, rows] = [new Sink(), memoryFleet(), [card("a", 1), card("a", 2)]];
  // As many handlers do, this one needs its sink only for a row.
  const cutOff = sink.feed({
    handle: (changes) => changes.some((change) => change.rows.length > 0) && Promise.reject(new Error("no route")),
  });
  await expectStatus(await start({ fleet: fleet.journal(), feeds: [cutOff] }));
  const second = await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  const lags: number[] = [];
  sink.before = () => lags.push(feedStatus(second)[0]?.lagMs ?? 0);
  await (await openTable(second, cards)).putAll(rows);
  await expectStatus(second, { isActive: false, pending: 1, failing: 1, error: expect.stringContaining("no route") });
  const reported = feedStatus(second)[0]?.lagMs ?? Infinity;
  await sink.expectRows(...rows);
  expect(reported).toBeGreaterThan(0);
  expect(lags[0]).toBeGreaterThan(reported);
});

test.runIf(hasPostgres)("a clean restart resends nothing, but a copy of the stopped files starts over", async () => {
  const [postgres, ordered, plain] = [await database(), new Sink(), new Sink()];
  const feeds = [
    ordered.feed(),
    plain.feed({ name: "plain", reserve: undefined as never, prune: undefined as never, allowStale: true }),
  ];
  const serve = (): Promise<Node> => start({ fleet: postgresFleet(postgresUrl(postgres.port)), feeds });
  // Spares the test the ten seconds of each claim.
  const expire = (): Promise<string> =>
    postgres.sql("UPDATE coppice_fleet.kept SET until = now() WHERE kind = 'consumer'");
  const node = await serve();
  const table = await openTable(node, cards);
  const deliver = async (board: string, id: number): Promise<void> => {
    await expect.poll(() => table.put(card(board, id)).then(() => true), WAIT).toBe(true);
    for (const sink of [ordered, plain]) await sink.expectRows(...table.rows());
    await expect.poll(() => feedStatus(node).every(({ isActive, pending }) => isActive && !pending), WAIT).toBe(true);
  };
  await deliver("same", 1);
  await deliver("a", 1);
  await postgres.stop("fast");
  execFileSync("cp", ["-a", postgres.data, `${postgres.data}-copy`]);
  await postgres.start();
  await expire();
  await deliver("a", 2);
  for (const { changes } of [ordered, plain])
    expect(changes.filter(({ group }) => group[1] === "same")).toHaveLength(1);

  await node.close();
  await postgres.stop("fast");
  await rm(postgres.data, { recursive: true });
  await rename(`${postgres.data}-copy`, postgres.data);
  await postgres.start();
  await expire();
  await serve();
  for (const sink of [ordered, plain]) await sink.expectRows(card("same", 1), card("a", 1));
});
