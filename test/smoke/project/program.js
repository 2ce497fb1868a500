// What every runtime must do: store, restart, replicate over libp2p and WebSockets, and serve HTTP.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { createClient, createNode, eraseClient, gCounter, memoryStorage } from "coppice";
import { defineTable, openMap, openTable, unchecked } from "coppice/collections";
import { startGateway, webSocketClients } from "coppice/http";
import { createHttpClient } from "coppice/http-client";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import "coppice/registry";
import { webSocketTransport } from "coppice/websocket";
import { yjsDoc } from "coppice/yjs";

const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };
const TOKEN = "a-token-for-the-smoke-test-only";
const rows = defineTable({ name: "rows", key: "id", schema: unchecked() });
const text = yjsDoc({ body: "text" });
const types = [gCounter, rows.type, text];
mkdirSync("data", { recursive: true });
const data = mkdtempSync("data/run-");

async function survivesRestart(storage) {
  const row = { id: "a", at: new Date(5), long: "compressible ".repeat(1000) };
  const first = await createNode({ types, storage });
  await (await openTable(first, rows)).put(row);
  await (await first.open("text", text)).mutate(({ doc }) => doc.getText("body").insert(0, "Hello"));
  await assert.rejects(createNode({ types, storage }), { code: "LOCKED" });
  await first.close();
  const second = await createNode({ types, storage });
  assert.deepEqual({ ...(await openTable(second, rows)).get("a") }, row);
  assert.equal((await second.open("text", text)).value().body, "Hello");
  await second.close();
}

async function membersReplicate() {
  const start = () =>
    createNode({
      types,
      storage: memoryStorage(),
      transport: libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" }),
    });
  const [a, b] = [await start(), await start()];
  await b.connect(a.addresses()[0]);
  await b.connect(process.argv[2]);
  const everywhere = { ...CONFIRMED, ack: { replicas: 2 } };
  await (await b.open("hits", gCounter)).mutate((counter) => counter.increment(2), everywhere);
  assert.equal((await a.open("hits", gCounter)).value(), 2);
  await Promise.all([a.close(), b.close()]);
}

async function servesClients() {
  const clients = webSocketClients();
  const node = await createNode({
    types,
    storage: levelStorage(join(data, "server")),
    clients,
    access: { identify: (id) => ({ id, rules: { write: ["hits"] } }) },
  });
  const gateway = await startGateway({ node, types, clients, port: 0, tokens: new Map([[TOKEN, "read"]]) });
  const transport = webSocketTransport([`${gateway.url.replace("http", "ws")}/v1/link`]);
  const client = await createClient({
    types,
    transport,
    storage: levelStorage(join(data, "client")),
    user: "ann",
    credential: "ann",
  });
  while (client.login !== "accepted") await new Promise((resolve) => client.onLogin(resolve));
  await (await client.open("hits", gCounter)).mutate((counter) => counter.increment(3), CONFIRMED);
  assert.equal((await createHttpClient({ urls: [gateway.url], token: TOKEN }).read("hits")).value, 3);
  await eraseClient(client);
  assert.equal(existsSync(join(data, "client")), false);
  await gateway.close();
  await node.close();
}

async function sharesMap() {
  const [owner, guest] = [await openMap(join(data, "map")), await openMap(join(data, "map"))];
  await owner.set("a", 1);
  assert.equal(await guest.get("a"), 1);
  await guest.close();
  await owner.close();
}

setTimeout(() => assert.fail("the program has not ended after two minutes"), 120_000).unref();
await survivesRestart(`level:${data}/level`);
await survivesRestart(`sqlite:${data}/sqlite`);
await sharesMap();
await servesClients();
await membersReplicate();
console.log("passed");
// On Deno, a BroadcastChannel of libp2p keeps the process running.
if ("Deno" in globalThis) process.exit(0);
