// Automatic collection of deleted counters, between real nodes. The simulation covers the orders of events.
import { orMap, pnCounter } from "@coppice/crdt";
import { createGroupStore, memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { Application } from "../client/clients.test-support.ts";
import { stoppedClock } from "../../node/stopped-clock.test-support.ts";
import { type Node, servicesOf } from "./node.ts";

const ID = ["jobs", "tries"];
const TRIES = orMap(pnCounter);
const OPTIONS = { types: [TRIES], limits: { tailBytesMax: 1 } };
const SOON = { interval: 2 };
const ANN = { id: "ann", rules: { write: [[]] } };
const collected = (node: Node): number => servicesOf(node).role.driver.core.counts.rowsCollected;

/** Creates and deletes 1 000 counters. */
async function churn(node: Node): Promise<void> {
  using tries = await node.open(ID, TRIES);
  const keys = Array.from({ length: 1000 }, (_, n) => `job-${n}`);
  await tries.mutate((map) => keys.forEach((key) => map.at(key).increment()));
  await tries.mutate((map) => [...keys, "mine"].forEach((key) => map.delete(key)));
}

test("a client that returns with an increment of a collected counter counts only that, and gets a short state", async () => {
  await using app = new Application();
  app.users.set("ann", ANN);
  const server = await app.server({ ...OPTIONS, collectClientRows: true });
  const client = await app.client("ann", OPTIONS);
  const [own, copy] = [await server.open(ID, TRIES), await client.open(ID, TRIES)];
  await copy.mutate((map) => map.at("mine").increment(10), { ack: { replicas: 1 } });
  await client.disconnect("server-clients");
  await churn(server);
  expect(collected(server)).toBe(1001);

  const offline = copy.mutate((map) => map.at("mine").increment(), { ack: { replicas: 1 } });
  await client.connect("memory:/server-clients");
  await offline;
  expect([own.value(), copy.value()]).toEqual([{ mine: 1 }, { mine: 1 }]);
  expect(client.peers()[0]?.bytesIn).toBeLessThan(1000);
});

test("collectClientRows has no effect once there is another member", async () => {
  await using app = new Application();
  app.users.set("ann", ANN);
  await app.start("b", [], OPTIONS);
  const server = await app.server({ ...OPTIONS, collectClientRows: true }, "server", ["b"]);
  const tries = await (await app.client("ann", OPTIONS)).open(ID, TRIES);
  await tries.mutate((map) => map.at("mine").increment(), { ack: { replicas: 1 } });
  await churn(server);
  await expect.poll(() => collected(server), SOON).toBe(1000);
});

test("collectClientRows must be a boolean", async () => {
  await using app = new Application();
  await expect(app.start("a", [], { collectClientRows: "false" as never })).rejects.toThrow("true or false");
});

test("linked members each collect", async () => {
  await using app = new Application();
  const [a, b] = [await app.start("a", [], OPTIONS), await app.start("b", ["a"], OPTIONS)];
  await churn(a);
  await expect.poll(() => [collected(a), collected(b)], SOON).toEqual([1000, 1000]);
});

test("an absent member holds collection up, also after a restart, until it is forgotten", async () => {
  using clock = stoppedClock();
  await using app = new Application();
  const options = { ...OPTIONS, storage: createGroupStore(memoryStorage()), redialKnownPeers: false };
  const first = await app.start("a", [], options);
  await app.start("b", ["a"], OPTIONS);
  await clock.advance(10);
  expect(first.forgetMember("b")).toBe(false);
  await app.stop("b");
  await app.stop("a");
  const a = await app.start("a", [], options);
  await churn(a);
  await clock.advance(200);
  expect(collected(a)).toBe(0);
  expect(a.forgetMember("b")).toBe(true);
  await clock.advance(200);
  expect(collected(a)).toBe(1000);
});

test("a domain with a roster is collected only on request", async () => {
  await using app = new Application();
  const a = await app.start("a", [], { ...OPTIONS, rosters: { jobs: ["a"] } });
  await churn(a);
  expect(await a.collect(ID)).toMatchObject({ collected: 1000 });
});
