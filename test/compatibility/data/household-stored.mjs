/** Opens what `make/household.mjs` has stored: `node household-stored.mjs FOLDER SCRATCH COMMAND`. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { anHourAfter } from "../lib/clock.mjs";
import { caller, startDaemon } from "../lib/daemon.mjs";
import { expect, holds, until } from "../lib/holds.mjs";

const [folder, scratch, bin] = process.argv.slice(2);
const { madeAt, devices, token } = JSON.parse(readFileSync(join(folder, "expected.json"), "utf8")).household;
process.chdir(mkdtempSync(join(scratch, "household-")));
execFileSync("tar", ["-xzf", join(folder, "household.tar.gz")]);

anHourAfter(madeAt);
const { createNode } = await import("coppice");
const { levelStorage } = await import("coppice/level");
const app = await import("./household.mjs");

const has = (what, part) => holds(`${basename(folder)} household: ${what}`, part);

for (const [name, spaces] of Object.entries(devices)) {
  await has(`${name} has its spaces, with their states, people and contents`, async () => {
    const device = await app.startDevice(name);
    const found = await app.describeDevice(device);
    await device.node.close();
    expect(found, spaces);
  });
}

await has("an unsent write reaches a member, and not the person who was removed", async () => {
  const [laptop, bob, cy] = await Promise.all(["laptop", "bob", "cy"].map((name) => app.startDevice(name)));
  const household = laptop.space("household");
  const [address] = household.node.addresses();
  await bob.space("household").node.connect(address);
  await until("the write", async () => (await app.itemsOf(household)).join() === "bread,milk", 60_000);
  await cy
    .space("household")
    .node.connect(address)
    .catch(() => {});
  expect([household.node.peers().length, await app.itemsOf(cy.space("household"))], [1, ["milk"]]);
  for (const { node } of [cy, bob, laptop]) await node.close();
});

await has("an unfinished import keeps its node from being ready", async () => {
  const node = await createNode({ types: [app.map], storage: levelStorage("restored"), onNotice() {} });
  expect(node.conditions(), [{ kind: "damaged", blocksReadiness: true }]);
  await node.close();
});

await has("a daemon protects the access group of a member that is down", async () => {
  const berlin = await startDaemon(bin, resolve("berlin"), ["--drain", "off", "--name", "berlin"]);
  const change = { type: "lwwmap", operations: [{ op: "set", args: ["eve", 1] }] };
  const write = async (id) => (await caller(berlin.url, token)(`POST /v1/groups/${id}/operations`, change)).status;
  expect([await write("plain"), await write(app.ACCESS_GROUP)], [200, 403]);
  await berlin.stop();
});
process.exit();
