// A rolling deploy of a fleet of three daemons behind nginx. Faults are the subject of the fleet's checker.
import { setTimeout as sleep } from "node:timers/promises";
import { gCounter } from "coppice";
import { createHttpClient } from "coppice/http-client";
import { expect, test } from "vitest";
import { NO_FLEETS, canRunFleets, fleetUrl } from "../support/fleet-database.ts";
import type { Daemon } from "./daemon.test-support.ts";
import {
  INCREMENT,
  TOKEN,
  fleetDatabase,
  startBalancer,
  startClient,
  startServer,
  users,
} from "./fleet.test-support.ts";
import { unusedPort } from "../support/ports.ts";

const GROUPS = ["a", "b", "c"];
const IN_FLIGHT_MAX = 60;
const STEP_MS_MAX = 1500;

test.skipIf(!canRunFleets)(
  `no write fails, is lost or counts twice in a rolling deploy (${NO_FLEETS})`,
  { timeout: 900_000 },
  async () => {
    const database = await fleetDatabase();
    const ports = [await unusedPort(), await unusedPort(), await unusedPort(), await unusedPort()];
    const [balancer, { flags, sign }] = [await startBalancer(ports), await users()];
    const common = [...balancer.flags, ...flags, "--snapshot-interval", "1", "--drain", "off"];
    const start = (slot: number): Promise<Daemon> => {
      const address = fleetUrl(slot % 2 === 0 ? database.direct : database.pooled, "deploy");
      return startServer(address, "--http", `127.0.0.1:${ports[slot]}`, ...common);
    };
    // Oldest first. The remaining slot is for the next server of a deploy.
    const servers = await Promise.all([0, 1, 2].map(async (slot) => ({ slot, daemon: await start(slot) })));
    let free = 3;

    const http = createHttpClient({ urls: [balancer.url], token: TOKEN, timeoutMs: 300_000 });
    const clients = await Promise.all(["ann", "bob"].map(async (user) => startClient(balancer.url, await sign(user))));
    const replicas = await Promise.all(
      clients.flatMap((one) => GROUPS.map((id) => one.open(["shared", id], gCounter))),
    );
    const [pending, failures, stop] = [new Set<Promise<unknown>>(), [] as unknown[], new AbortController()];
    let [steps, acknowledged] = [0, 0];
    const track = (write: PromiseLike<unknown>): void => {
      const settled = Promise.resolve(write).then(
        () => acknowledged++,
        (error: unknown) => failures.push(error),
      );
      pending.add(settled);
      void settled.then(() => pending.delete(settled));
    };
    const writing = (async () => {
      // In each step, every group gets one increment over HTTP and one from each client.
      for (; !stop.signal.aborted; await sleep(10)) {
        if (pending.size > IN_FLIGHT_MAX) continue;
        steps++;
        const writes = GROUPS.map((id) => http.write(`shared/${id}`, INCREMENT));
        writes.forEach(track);
        for (const replica of replicas) replica.mutate((counter) => counter.increment(1));
        // The load follows the speed of the machine.
        await Promise.race([Promise.allSettled(writes), sleep(STEP_MS_MAX)]);
      }
    })();
    const progress = async (): Promise<void> => {
      const [wanted, signal] = [acknowledged + 4, AbortSignal.timeout(300_000)];
      for (;;) {
        expect(servers.map(({ daemon }) => daemon.child.exitCode)).toEqual(servers.map(() => null));
        if (acknowledged > wanted) return;
        await sleep(20, undefined, { signal });
      }
    };
    const replaceOldest = async (): Promise<void> => {
      servers.push({ slot: free, daemon: await start(free) });
      await progress();
      for (const { slot, daemon } of servers.splice(0, 1)) {
        expect((await daemon.stop("SIGTERM")).status).toBe(0);
        free = slot;
      }
    };

    try {
      for (let left = servers.length; left > 0; left--) await replaceOldest();
      await progress();
    } finally {
      stop.abort();
      await writing;
    }
    await Promise.all(pending);
    expect(failures).toEqual([]);
    await expect
      .poll(() => replicas.map((one) => one.value()), { timeout: 200_000 })
      .toEqual(replicas.map(() => 3 * steps));
    // Servers that have written none of it read what the database holds.
    await Promise.all(servers.map(({ daemon }) => daemon.stop("SIGKILL")));
    await start(free);
    for (const id of GROUPS) expect((await http.read(`shared/${id}`)).value).toBe(3 * steps);
  },
);
