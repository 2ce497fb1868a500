// The work for one write must not grow with the number of loaded groups.
import { gCounter } from "@coppice/crdt";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test, vi } from "vitest";
import { Application } from "../roles/client/clients.test-support.ts";
import { createNode } from "../create-node.ts";
import { createMemoryNetwork } from "../transports/memory/memory-transport.ts";
import { roleOf } from "./base-node.ts";
import { UploadWatch } from "./files/upload-watch.ts";
import { saveState } from "./save-state.ts";
import { searchInTicks } from "./unsent-groups.ts";

const types = [gCounter];
const MANY = 600;

/** A client with a save state and many open groups. */
async function busyPage(site: Application, disk = new SimulatedDisk()) {
  site.users.set("ann", { id: "ann", rules: { write: [["notes"]] } });
  await site.server({ types });
  const page = await site.client("ann", { types, storage: disk.backend() });
  const counters = await Promise.all(Array.from({ length: MANY }, (_, at) => page.open(["notes", at], gCounter)));
  saveState(page).getSnapshot();
  return { page, counters };
}

test("an upload's state is read from its own group", async () => {
  await using node = await createNode({ types });
  const counters = await Promise.all(Array.from({ length: 20 }, (_, at) => node.open(["notes", at], gCounter)));
  await counters[3]?.mutate((it) => it.increment(1));
  const looks = vi.spyOn(roleOf(node).driver.core, "hasUnsent");
  const watch = new UploadWatch(node);
  const stop = watch.use();
  const states = [3, 4, 99].map((at) => watch.stateOf(["notes", at]).hasUnsent);
  expect([states, watch.hasSetAside(["notes"]), looks.mock.calls.length]).toEqual([[true, false, false], false, 2]);
  stop();
});

test("a search of many groups skips ticks that follow each other", { tags: "deep" }, async () => {
  await using site = new Application();
  const role = roleOf((await busyPage(site)).page);
  const search = vi.fn<() => void>();
  searchInTicks(role, search);
  const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now());
  for (let tick = 0; tick < 10; tick++) role.driver.tellTick();
  clock.mockRestore();
  expect(search).toHaveBeenCalledOnce();
  await expect.poll(() => search.mock.calls.length).toBeGreaterThan(1);
});

test("writes that are confirmed between two searches are not unsent after a reload", { tags: "deep" }, async () => {
  await using site = new Application();
  const disk = new SimulatedDisk();
  const { counters } = await busyPage(site, disk);
  for (const counter of counters.slice(0, 20)) await counter.mutate((it) => it.increment(1), { ack: { replicas: 1 } });
  // A copy of the disk, since a page gets no time to close its node.
  const isUnsentAfterReload = async () => {
    const transport = createMemoryNetwork().transport("ann");
    await using reloaded = await createNode({
      types,
      storage: disk.clone().backend(),
      user: "ann",
      credential: "ann",
      transport,
    });
    await Promise.all(counters.slice(0, 20).map(({ id }) => reloaded.open(id, gCounter)));
    return saveState(reloaded).getSnapshot().hasUnsent;
  };
  await expect.poll(isUnsentAfterReload, { interval: 500, timeout: 20_000 }).toBe(false);
});
