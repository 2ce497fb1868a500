// A client gets no write that was made after its right was revoked through another server.
import { gCounter } from "@coppice/crdt";
import { nextTurn } from "@coppice/storage/basics";
import { expect, test } from "vitest";
import type { Access } from "../../clients/access/access-options.ts";
import { parseShareLink } from "../../clients/access/share-link.ts";
import { gate } from "../../node/nodes.test-support.ts";
import { FleetLab, fleetOf, pollWithTails } from "./fleet.test-support.ts";

const SOON = { interval: 2 };
const ID = ["team", "a"];
const BANS = ["bans"];
const KINDS = ["a sharing link", "a credential", "a decision", "a rule in a group", "nothing"] as const;
const PATHS = ["a slow read", "a slow poll", "a poll that brings it", "a slow recheck note"] as const;

async function turns(): Promise<void> {
  for (let count = 0; count < 50; count++) await nextTurn();
}

/** Makes the calls of one method of a journal wait. */
class Delay {
  readonly reached = gate();
  readonly end = gate();
  isOn = false;

  async pass(): Promise<void> {
    if (!this.isOn) return;
    this.reached.open();
    await this.end.opened;
  }
}

/** The guest reads from `b`, and `revoke` ends that through `a`. */
async function start(lab: FleetLab, kind: (typeof KINDS)[number], path: (typeof PATHS)[number], delay: Delay) {
  const byGroup: Access = {
    dependsOn: [BANS],
    identify: (id) => ({ id, rules: { read: bans.value() === 0 ? [ID] : [] } }),
  };
  const pass = async (at: typeof path): Promise<unknown> => at === path && (await delay.pass());
  const a = await lab.fleetServer("a", {}, (journal) => ({
    append: async (append) => (append.notes && (await pass("a slow recheck note")), await journal.append(append)),
  }));
  const b = await lab.fleetServer("b", kind === "a rule in a group" ? { access: byGroup } : {}, (journal) => ({
    read: async (...args) => (await pass("a slow read"), await journal.read(...args)),
    poll:
      path === "a poll that brings it"
        ? async (cursor) => (await delay.pass(), await pollWithTails(journal)(cursor))
        : async (...args) => (await pass("a slow poll"), await journal.poll(...args)),
  }));
  const [bans, bansOfA, share] = [
    await b.open(BANS, gCounter),
    await a.open(BANS, gCounter),
    await a.share(ID, "read"),
  ];
  bans.subscribe(() => b.recheckAccess());
  lab.grant("guest", ID, "read");
  const credential = kind === "a sharing link" ? parseShareLink(share.link).credential : "guest";
  const guest = await lab.client("guest", { credential }, ["b"]);
  const revoke = async (): Promise<void> => {
    if (kind === "a sharing link") await a.unshare(share.id);
    if (kind === "a rule in a group") await bansOfA.mutate((count) => count.increment(1));
    if (kind === "a decision") lab.grant("guest", ID, "none", a);
    if (kind !== "a credential") return;
    lab.users.set("guest", undefined);
    a.recheckAccess({ user: "guest" });
  };
  return { a, b, guest, revoke };
}

const CASES = KINDS.flatMap((kind) => PATHS.map((path) => [kind, path] as const)).filter(
  ([kind, path]) => path !== "a slow recheck note" || kind === "a credential" || kind === "a decision",
);

test.each(CASES)("the revocation of %s precedes the next write, despite %s", async (kind, path) => {
  await using lab = new FleetLab();
  const delay = new Delay();
  const { a, b, guest, revoke } = await start(lab, kind, path, delay);
  const [ofA, ofB, ofGuest] = [await a.open(ID, gCounter), await b.open(ID, gCounter), await guest.open(ID, gCounter)];
  await ofA.mutate((count) => count.increment(1));
  await expect.poll(() => ofGuest.value(), SOON).toBe(1);
  let most = 1;
  ofGuest.subscribe(() => void (most = Math.max(most, ofGuest.value())));

  delay.isOn = true;
  if (path === "a slow read") await ofA.mutate((count) => count.increment(1));
  if (path !== "a slow recheck note") await delay.reached.opened;
  await revoke();
  // While its poll is slow, a server learns only of its own writes.
  const written = (path === "a slow poll" ? ofB : ofA).mutate((count) => count.increment(100));
  await (path === "a slow read" ? written : delay.reached.opened);
  await Promise.race([written, turns()]).then(turns);
  if (path === "a slow recheck note") await b.sync().then(turns);
  delay.end.open();
  await written;
  await expect.poll(() => ofB.value(), SOON).toBeGreaterThan(100);
  await b.sync();
  const isOver = (): boolean => most > 100 || guest.login === "refused" || ofGuest.access === "none";
  await expect.poll(isOver, SOON).toBe(true);
  expect(most > 100).toBe(kind === "nothing");
});

test("a write that a poll has brought needs no read and no further poll", async () => {
  await using lab = new FleetLab();
  const a = await lab.sleepyServer("a");
  const b = await lab.fleetServer("b", { fleetPollMs: 5000 }, (journal) => ({ poll: pollWithTails(journal) }));
  const [ofA, ofB] = [await a.open(ID, gCounter), await b.open(ID, gCounter)];
  await ofA.mutate((count) => count.increment(1));
  const { reads, polls } = fleetOf(b).stats();
  await fleetOf(b).round();
  expect([ofB.value(), fleetOf(b).stats()]).toMatchObject([1, { reads, polls: polls + 1 }]);
});

test("a client gets writes while rechecks come faster than their answers", async () => {
  await using lab = new FleetLab();
  let isRechecking = false;
  const identify: Access["identify"] = (id) => {
    if (isRechecking) a.recheckAccess();
    return { id, rules: { read: [ID] } };
  };
  const a = await lab.fleetServer("a", { access: { identify } });
  const ofGuest = await (await lab.client("guest", {}, ["a"])).open(ID, gCounter);
  await ofGuest.synced();
  isRechecking = true;
  a.recheckAccess();
  await (await a.open(ID, gCounter)).mutate((count) => count.increment(1));
  await expect.poll(() => ofGuest.value(), SOON).toBe(1);
  isRechecking = false;
});

test("while `identify` hangs in a recheck, a client gets its acknowledgements, and no writes of others", async () => {
  await using lab = new FleetLab();
  const delay = new Delay();
  const identify: Access["identify"] = async (id) => (await delay.pass(), { id, rules: { write: [ID] } });
  const a = await lab.fleetServer("a", { access: { identify, timeoutMs: 600_000 } });
  const [ofA, ofAnn] = [await a.open(ID, gCounter), await (await lab.client("ann", {}, ["a"])).open(ID, gCounter)];
  const ack = { replicas: 1, durable: false };
  await ofAnn.mutate((count) => count.increment(1), { ack });
  await ofAnn.synced();
  delay.isOn = true;
  a.recheckAccess();
  await delay.reached.opened;
  await ofA.mutate((count) => count.increment(100));
  for (let count = 0; count < 3; count++) await ofAnn.mutate((each) => each.increment(1), { ack });
  expect([ofA.value(), ofAnn.value()]).toEqual([104, 4]);
  delay.end.open();
  await expect.poll(() => ofAnn.value(), SOON).toBe(104);
});
