/** Stores what `data/household-stored.mjs` opens, in the current folder, and prints what is to be found there: `node household.mjs COMMAND`. */
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { Readable } from "node:stream";
import { createGroupStore, createNode, exportGroups, importGroups, memoryStorage } from "coppice";
import { levelStorage } from "coppice/level";
import * as app from "../data/household.mjs";
import { CONFIRMED } from "../data/office.mjs";
import { startDaemon } from "../lib/daemon.mjs";
import { until } from "../lib/holds.mjs";

const [bin] = process.argv.slice(2);
const soon = (what, condition) => until(what, condition, 90_000);

/** Ann has a laptop and a phone. She has removed Cy from the household, and Bob has left the club. Bob has an unsent write. */
async function spaces() {
  const names = ["laptop", "phone", "bob", "cy"];
  const [laptop, phone, bob, cy] = await Promise.all(names.map((name) => app.startDevice(name)));
  await phone.devices.join(await laptop.devices.invite({ label: "phone" }));
  const [household, club] = [
    await laptop.spaces.create("household", { as: "Ann" }),
    await laptop.spaces.create("club"),
  ];
  await bob.spaces.join(await household.invite("Bob"));
  await cy.spaces.join(await household.invite("Cy"));
  await bob.spaces.join(await club.invite("Bob"));
  await soon("the phone's spaces", () => phone.spaces.list().length === 2);
  await app.add(household, "milk", { ...CONFIRMED, ack: { replicas: 3 } });
  await app.add(club, "dues", { ...CONFIRMED, ack: { replicas: 2 } });
  assert.equal(await bob.space("club").leave(), true);
  await household.remove(household.people().find(({ name }) => name === "Cy").id);
  const knowsOfRemoval = (device) => device.space("household").people().length === 2;
  await soon("the removal", () => cy.space("household").state === "removed" && [phone, bob].every(knowsOfRemoval));
  await soon("the leave", () => [laptop, phone].every((device) => device.space("club").people().length === 1));
  const described = {};
  for (const [name, device] of Object.entries({ cy, phone, laptop, bob })) {
    if (device === bob) await app.add(bob.space("household"), "bread");
    described[name] = await app.describeDevice(device);
    await device.node.close();
  }
  return described;
}

/** An import into `restored` has stopped in the middle of its file. */
async function unfinishedImport() {
  const memory = memoryStorage();
  const node = await createNode({ types: [app.map], storage: memory });
  for (let n = 0; n < 3000; n++)
    (await node.open(["lists", n], app.map)).mutate((list) => list.set("text", `${n} `.repeat(200)));
  await node.close();
  const [from, into] = [createGroupStore(memory), createGroupStore(levelStorage("restored"))];
  for (const store of [from, into]) await store.open();
  const chunks = [];
  for await (const chunk of exportGroups(from)) chunks.push(chunk);
  await assert.rejects(importGroups(into, Readable.from([Buffer.concat(chunks).subarray(0, -100)])), {
    code: "CORRUPT",
  });
  for (const store of [from, into]) await store.close();
  assert.ok(existsSync("restored/secrets/imports"));
}

/** `berlin` has no `--access-group`, and knows that of `oslo`. */
async function daemons() {
  const start = (name, ...args) => startDaemon(bin, resolve(name), ["--drain", "off", "--name", name, ...args]);
  const key = generateKeyPairSync("ed25519").publicKey.export({ format: "jwk" });
  writeFileSync("keys.json", JSON.stringify({ keys: [key] }));
  const access = ["--access-keys", "keys.json", "--access-audience", "notes", "--access-group", app.ACCESS_GROUP];
  const oslo = await start("oslo", ...access);
  const berlin = await start("berlin", "--join", (await oslo.call("POST /v1/invites", {})).body.invite);
  await soon("the access group", () => existsSync("berlin/access-groups.json"));
  const { token } = (await berlin.call("POST /v1/tokens", { scope: "write" })).body;
  for (const { stop } of [berlin, oslo]) await stop();
  return token;
}

await unfinishedImport();
const [devices, token] = [await spaces(), await daemons()];
process.stdout.write(`${JSON.stringify({ madeAt: Date.now(), devices, token })}\n`, () => process.exit());
