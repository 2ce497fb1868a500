// The runbook's "Devices cannot use a relay", under steady writes at two devices. No remedy may lose a write.
import { expect, test } from "vitest";
import { Daemon, coppice, temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { type Service, startService } from "../support/packaging.ts";
import { compare } from "./comparison.ts";
import { type Endpoint, endpointOf, request } from "./endpoint.ts";
import { Ledger } from "./ledger.ts";
import { Writer } from "./writer.ts";
import { unusedPort } from "../support/ports.ts";

const GROUPS = 100;

test("devices catch up after their relay has restarted, and after it was replaced", { timeout: 600_000 }, async () => {
  const listen = `/ip4/127.0.0.1/tcp/${await unusedPort()}`;
  const startRelay = (data: string): Promise<Service> =>
    startService({}, ["relay", "--data", data, "--listen", listen, "--allow-any", "--http", "127.0.0.1:0"]);
  const relayData = await temporaryDirectory();
  let relay = await startRelay(relayData);
  const startDevice = (data: string, ...flags: string[]): Promise<Daemon> =>
    Daemon.start(data, "--relay", relay.ready.addresses?.[0] ?? "", ...flags);

  const host = await startDevice(await temporaryDirectory());
  const metrics = async (): Promise<string> => await (await fetch(`${relay.ready.url}/v1/metrics`)).text();
  await expect.poll(metrics).toContain("\ncoppice_relay_reservations 1\n");
  const invite = (await coppice(["invite", "--data", host.data])).out.trim();
  const devices = [host, await startDevice(await temporaryDirectory(), "--join", invite)];
  const nodes = (): Endpoint[] => devices.map(({ ready }, at) => endpointOf(`device${at}`, ready));
  const ledger = new Ledger();
  const writer = new Writer(ledger, nodes);
  await writer.createGroups(endpointOf("device0", host.ready), GROUPS);

  const outage = async (remedy: () => Promise<unknown>): Promise<void> => {
    await writer.during(async () => {
      await relay.stop("SIGKILL");
      await writer.progress();
      await remedy();
    });
    await compare(nodes(), ledger);
    // A direct link would have hidden the outage.
    for (const node of nodes())
      await expect.poll(async () => (await request(node, "/v1/peers")).body).toContain('"isRelayed":true');
  };
  await outage(async () => (relay = await startRelay(relayData)));
  await outage(async () => {
    relay = await startRelay(await temporaryDirectory());
    for (const [at, device] of devices.entries()) {
      await device.stop();
      devices[at] = await startDevice(device.data);
    }
  });
});
