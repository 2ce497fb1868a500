// A refusal sets aside only the refused write, also if the client could not send anything for a while.
import { pnCounter } from "@coppice/crdt";
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import type { Access } from "../../clients/access/access-options.ts";
import { checkValue } from "../../clients/access/checks.ts";
import { altered, gate } from "../../node/nodes.test-support.ts";
import { saveState } from "../../node/save-state.ts";
import { Application } from "./clients.test-support.ts";

const STORED = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
const SOON = { interval: 2 };
const types = [pnCounter];

/** Ann's uplink can lose frames or be full. The server refuses a total above 100. */
async function start(app: Application, onRefusal: () => void = () => {}) {
  const check = checkValue(["n"], pnCounter, ({ after = 0 }) => {
    if (after <= 100) return undefined;
    onRefusal();
    return "too much";
  });
  const access: Access = { identify: (id) => ({ id, rules: { delete: [[]] } }), checks: [check] };
  const server = await app.server({ types, heartbeatMs: 10, access });
  const uplink = { state: "open" as "open" | "lossy" | "full", full: gate(), commits: Promise.resolve() };
  const transport = app.network.transport("ann");
  const send = transport.send.bind(transport);
  transport.send = (link, frame) => {
    if (uplink.state === "full") uplink.full.open();
    return uplink.state === "open" ? send(link, frame) : uplink.state === "lossy";
  };
  const disk = new SimulatedDisk();
  const backing = createGroupStore(disk.backend());
  const storage = altered(backing, {
    commit: async (commit, options) => {
      await uplink.commits;
      return await backing.commit(commit, options);
    },
  });
  const ann = await app.client("ann", { types, heartbeatMs: 10, transport, storage });
  return { server, ann, uplink, disk, counter: await ann.open(["n"], pnCounter) };
}

test("a refusal does not apply to the write with the same number in a later epoch", async () => {
  await using app = new Application();
  const refused = gate();
  const { server, ann, uplink, counter } = await start(app, () => {
    uplink.state = "lossy";
    refused.open();
  });
  await counter.mutate((each) => each.increment(1), STORED);
  await counter.mutate((each) => each.increment(1000));
  await refused.opened;
  await server.delete(["n"]);
  await expect.poll(() => ann.group(["n"])?.epoch, SOON).toBe(2);
  const theirs = await server.open(["n"], pnCounter, { recreate: true });
  await theirs.mutate((each) => each.increment(10));
  const recreated = await ann.open(["n"], pnCounter, { recreate: true });
  const writes = [2, 3].map((amount) => recreated.mutate((each) => each.increment(amount), STORED));
  uplink.state = "open";
  await Promise.all(writes);
  expect(theirs.value()).toBe(15);
});

test.each(["before the write", "during its commit"])(
  "an increment is rebased after a restart, if the link became full %s",
  async (when) => {
    await using app = new Application();
    const { server, uplink, disk, counter } = await start(app);
    await counter.mutate((each) => each.increment(1), STORED);
    const commits = gate();
    uplink.commits = commits.opened;
    const write = () => [1000, 2].map((amount) => counter.mutate((each) => each.increment(amount)));
    const early = when === "during its commit" ? write() : undefined;
    uplink.state = "full";
    await uplink.full.opened;
    const writes = early ?? write();
    commits.open();
    await Promise.all(writes);
    await app.stop("ann");
    const restarted = await app.client("ann", { types, heartbeatMs: 10, storage: disk.backend() });
    await expect.poll(() => saveState(restarted).getSnapshot(), SOON).toMatchObject({ hasUnsent: false, setAside: 1 });
    await expect.poll(async () => (await server.open(["n"], pnCounter)).value(), SOON).toBe(3);
  },
);
