import { expect, test } from "@jest/globals";
import { createClient, createNode, lwwMap, memoryStorage } from "coppice";
import { openMap } from "coppice/collections";
import { startGateway, webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { webSocketTransport } from "coppice/websocket";

const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };
const types = [lwwMap()];

test("a server with LevelDB accepts what a client got from response.json()", async () => {
  const clients = webSocketClients();
  const storage = levelStorage("data/jest-server");
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
  const access = { identify: (id) => ({ id, rules: { write: ["cards"] } }) };
  const node = await createNode({ types, storage, transport, clients, access });
  await expect(createNode({ storage: levelStorage("data/jest-server") })).rejects.toMatchObject({ code: "LOCKED" });
  const member = await createNode({ types, storage: memoryStorage(), transport: libp2pTransport() });
  await member.connect(node.addresses()[0]);

  const gateway = await startGateway({ node, types, clients, port: 0 });
  const link = webSocketTransport([`${gateway.url.replace("http", "ws")}/v1/link`]);
  const client = await createClient({ types, storage: memoryStorage(), transport: link, credential: "ann" });
  while (client.login !== "accepted") await new Promise((resolve) => client.onLogin(resolve));
  const card = await Response.json({ tags: [{ name: "soon" }] }).json();
  await (await client.open("cards", types[0])).mutate((it) => it.set("a", card), CONFIRMED);
  const cards = await member.open("cards", types[0]);
  await cards.synced();
  while (cards.value().a === undefined) await new Promise((resolve) => cards.subscribe(resolve));
  expect(cards.value().a).toEqual(card);
  for (const each of [client, member, gateway, node]) await each.close();
}, 120_000);

test("two maps share a directory", async () => {
  const [owner, guest] = [await openMap("data/jest-map"), await openMap("data/jest-map")];
  await guest.set("a", structuredClone({ at: new Date(5) }));
  expect(await owner.get("a")).toEqual({ at: new Date(5) });
  await guest.close();
  await owner.close();
}, 120_000);
