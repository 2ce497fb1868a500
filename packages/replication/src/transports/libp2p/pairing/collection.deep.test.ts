// Automatic collection after a device is removed, and when it is paired again.
import { orMap, pnCounter } from "@coppice/crdt";
import { memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test } from "vitest";
import { createNode } from "../../../index.ts";
import { servicesOf } from "../../../roles/member/node.ts";
import { libp2pTransport } from "../libp2p-transport.ts";
import { pairing } from "./pairing.ts";

const TRIES = orMap(pnCounter);
const PATIENT = { timeout: 20_000 };

async function start() {
  const devices = pairing();
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], admission: devices });
  const node = await createNode({ storage: memoryStorage(), transport, types: [TRIES], onNotice: () => {} });
  onTestFinished(() => node.close());
  const { storage, role } = servicesOf(node);
  const known = async (): Promise<unknown> =>
    JSON.parse(new TextDecoder().decode(await storage.readSecret("known-members")) || "[]");
  return { node, devices, known, counts: role.driver.core.counts, tries: await node.open("tries", TRIES) };
}

test.for(["linked", "closed"])("all devices forget a %s device that is removed, and collect", async (state) => {
  const [a, b, c] = await Promise.all([start(), start(), start()]);
  for (const { devices } of [b, c]) await devices.join(await a.devices.invite());
  for (const { known } of [a, b]) await expect.poll(known, PATIENT).toHaveLength(2);
  await a.tries.mutate((map) => map.at("kept").increment(100), { ack: { replicas: 2 } });
  await c.tries.mutate((map) => map.at("kept").increment(10), { ack: { replicas: 2 } });
  if (state === "closed") await c.node.close();
  for (const { node } of [a, b])
    await expect.poll(() => node.peers(), PATIENT).toHaveLength(state === "closed" ? 1 : 2);
  await a.devices.remove(c.node.id);
  await expect.poll(() => Promise.all([a.known(), b.known()]), PATIENT).toEqual([[b.node.id], [a.node.id]]);
  const keys = Array.from({ length: 1000 }, (_, n) => `job-${n}`);
  await a.tries.mutate((map) => keys.forEach((key) => map.at(key).increment()));
  await a.tries.mutate((map) => [...keys, "kept"].forEach((key) => map.delete(key)));
  // All but the row of the removed device.
  await expect.poll(() => [a, b].map(({ counts }) => counts.rowsCollected), PATIENT).toEqual([1001, 1001]);
  if (state === "closed") return;

  await c.tries.mutate((map) => map.at("kept").increment());
  await c.devices.join(await a.devices.invite());
  for (const { tries } of [a, b, c]) await expect.poll(() => tries.value(), PATIENT).toEqual({ kept: 1 });
  await expect.poll(a.known, PATIENT).toContain(c.node.id);
});
