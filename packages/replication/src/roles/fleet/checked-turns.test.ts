import { lwwMap } from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import { expect, test } from "vitest";
import { checkValue } from "../../clients/access/checks.ts";
import { gate } from "../../node/nodes.test-support.ts";
import { TURN_MS } from "./checked-turns.ts";
import { FleetLab, fleetOf } from "./fleet.test-support.ts";

const STORED = { ack: { replicas: 1 } } as const;

test("a write whose server has lost the lock is checked again", async () => {
  await using lab = new FleetLab();
  const seats = lwwMap();
  const checks = [
    checkValue(["seats"], seats, ({ after }) => (Object.keys(after ?? {}).length > 1 ? "sold out" : undefined)),
  ];
  const options = { types: [seats], access: { identify: (id: string) => ({ id, rules: { write: [[]] } }), checks } };
  let [hasBegun, proceed] = [false, (): void => {}];
  const delay = new Promise<void>((resolve) => (proceed = resolve));
  const slow = await lab.fleetServer("slow", options, (journal) => ({
    async append(append) {
      if ((append.parts?.length ?? 0) > 0) {
        hasBegun = true;
        await delay;
      }
      return await journal.append(append);
    },
  }));
  await lab.fleetServer("quick", options);
  const ann = await (await lab.client("ann", {}, ["slow"])).open(["seats"], seats);
  const bob = await (await lab.client("bob", {}, ["quick"])).open(["seats"], seats);
  const verdict = ann.mutate((map) => map.set("ann", 1), STORED).then(() => "accepted", String);
  await expect.poll(() => hasBegun, { interval: 2 }).toBe(true);
  lab.aheadMs = TURN_MS + 1;
  await bob.mutate((map) => map.set("bob", 1), STORED);
  proceed();
  expect(await verdict).toContain("sold out");
  expect((await slow.open(["seats"], seats)).value()).toEqual({ bob: 1 });
});

const MAP = lwwMap();
const CHECKED = {
  types: [MAP],
  access: {
    identify: (id: string) => ({ id, rules: { write: [[]] } }),
    checks: [checkValue(["rows"], MAP, () => undefined)],
  },
};

test.each([1, 4])("writes to %i groups that arrive while a client waits for a lock share a turn", async (groups) => {
  await using lab = new FleetLab();
  const written = gate();
  let locks = 0;
  await lab.fleetServer("a", CHECKED, (journal) => ({
    async claim(claim) {
      if (claim.kind === "lock") await written.opened.then(() => locks++);
      return await journal.claim(claim);
    },
  }));
  const ann = await lab.client("ann", {}, ["a"]);
  const maps = await Promise.all(Array.from({ length: groups }, (_, index) => ann.open(["rows", index], MAP)));
  await Promise.all(maps.map((map) => map.synced()));
  const writes: unknown[] = [];
  for (let row = 0; row < 40; row++, await nextTurn())
    writes.push(maps[row % groups]?.mutate((map) => map.set(`${row}`, 1), STORED));
  written.open();
  await Promise.all(writes);
  expect(locks).toBeLessThanOrEqual(1 + 2 * groups);
});

test("a turn that waits for one lock does not keep the later ones", async () => {
  await using lab = new FleetLab();
  const isBusy = gate();
  await lab.fleetServer("a", CHECKED, (journal) => ({
    claim: (claim) => journal.claim(claim).then((answer) => (answer === "busy" && isBusy.open(), answer)),
  }));
  const [rival, ann] = [fleetOf(await lab.fleetServer("b", CHECKED)), await lab.client("ann", {}, ["a"])];
  const maps = [await ann.open(["rows", 1], MAP), await ann.open(["rows", 2], MAP)];
  await Promise.all(maps.map((map) => map.synced()));
  const releaseFirst = await rival.lock(encodeGroupId(["rows", 1]));
  const writes = maps.map(async (each) => await each.mutate((map) => map.set("k", 1), STORED));
  await isBusy.opened;
  const journal = await lab.journal();
  // No claim expires from here on.
  lab.aheadMs = -3_600_000;
  const releaseSecond = await rival.lock(encodeGroupId(["rows", 2]));
  expect(await journal.list({ limit: 9 })).toEqual([]);
  await Promise.all([releaseFirst(), releaseSecond(), ...writes]);
  expect(await journal.list({ limit: 9 })).toHaveLength(2);
});
