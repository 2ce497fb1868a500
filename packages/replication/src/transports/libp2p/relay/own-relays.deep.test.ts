import { afterEach, expect, test } from "vitest";
import { linked } from "../../../testing/test-peer.ts";
import { pause } from "../lab.test-support.ts";
import { pairing } from "../pairing/pairing.ts";
import { RelayLab, carries } from "./relay-lab.test-support.ts";
import type { Relay } from "./relay-server.ts";

const lab = new RelayLab();
afterEach(() => lab.close());

async function start(relay: Relay, secrets = new Map<string, Uint8Array>()) {
  const devices = pairing();
  const peer = await lab.device(relay.addresses(), { allow: [], admission: devices, heartbeatMs: 1_000 }, secrets);
  return { peer, devices, secrets };
}

type Device = Awaited<ReturnType<typeof start>>;

async function pair(relay: Relay, host: Device, guest: Device): Promise<void> {
  await expect.poll(() => relay.status().reservations).toBeGreaterThanOrEqual(2);
  await guest.devices.join(await host.devices.invite());
  await linked(host.peer, guest.peer);
}

test("paired devices link again after both have moved to another relay", async () => {
  const [former, next] = [await lab.relay(), await lab.relay()];
  const [a, b] = [await start(former), await start(former)];
  await pair(former, a, b);
  await Promise.all([a.peer.transport.stop(), b.peer.transport.stop(), former.close()]);
  const [movedA, movedB] = [await start(next, a.secrets), await start(next, b.secrets)];
  await linked(movedA.peer, movedB.peer);
  await carries(movedA.peer, movedB.peer);
  await expect.poll(() => movedA.devices.list()[0]?.addresses).toEqual([movedB.peer.address]);
});

test("paired devices that have never met link through the relay that they share", async () => {
  const relay = await lab.relay();
  const [a, b] = [await start(relay), await start(relay)];
  await pair(relay, a, b);
  await b.peer.transport.stop();
  const c = await start(relay);
  await pair(relay, a, c);
  await expect.poll(() => c.devices.list().length).toBe(2);
  await c.peer.transport.stop();
  const laterB = await start(relay, b.secrets);
  await expect.poll(() => laterB.devices.list().length).toBe(2);
  await a.peer.transport.stop();
  const laterC = await start(relay, c.secrets);
  await linked(laterB.peer, laterC.peer);
  await carries(laterB.peer, laterC.peer);
});

test.each(["peers", "record"])("a peer with an outdated address in %s is reached at the own relay", async (source) => {
  const relay = await lab.relay();
  const b = await lab.device(relay.addresses());
  const gone = await lab.relay();
  const outdated = [`${gone.addresses()[0]}/p2p-circuit/p2p/${b.id}`];
  await gone.close();
  const a = await lab.device(relay.addresses(), source === "peers" ? { peers: outdated } : {});
  if (source === "record") a.transport.discovered(outdated, "record");
  await linked(a, b);
  await a.transport.disconnect(b.id);
  await b.transport.stop();
  await pause(300);
  const { refusals } = structuredClone(relay.status());
  await pause(1_000);
  expect(relay.status().refusals).toEqual(refusals);
});
