import { setTimeout as delay } from "node:timers/promises";
import { gCounter } from "@coppice/crdt";
import { StorageError, encodeGroupId } from "@coppice/storage";
import { type SharedJournal, StatementFailed } from "@coppice/storage/fleet";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { parseShareLink } from "../../clients/access/share-link.ts";
import { CommitPipeline } from "../../core/lifecycle/commit-pipeline.ts";
import { gate, notes } from "../../node/nodes.test-support.ts";
import { FleetLab, fleetOf } from "./fleet.test-support.ts";
import { Rounds } from "./rounds.ts";

const SOON = { interval: 2 };
const ID = ["team", "a"];
const CONFIRMED = { ack: { replicas: 1 } } as const;

function teamLab(): FleetLab {
  const lab = new FleetLab();
  for (const id of ["ann", "bob"]) lab.users.set(id, { id, rules: { delete: [["team"]] } });
  return lab;
}

describe("clients of a fleet", () => {
  it("share writes, presence, broadcasts and a deletion through different servers", async () => {
    await using lab = teamLab();
    await Promise.all([lab.fleetServer("a"), lab.fleetServer("b")]);
    const [ann, bob] = [await lab.client("ann", {}, ["a"]), await lab.client("bob", {}, ["b"])];
    const ofAnn = await ann.open(ID, gCounter);
    ofAnn.presence.set("here");
    await ofAnn.mutate((count) => count.increment(1), CONFIRMED);
    const ofBob = await bob.open(ID, gCounter);
    await ofBob.synced();
    expect(ofBob.value()).toBe(1);
    await expect.poll(() => [...ofBob.presence.states().values()], SOON).toEqual(["here"]);
    const heard: unknown[] = [];
    ofAnn.onBroadcast((message) => heard.push(...message));
    ofBob.broadcast(Uint8Array.of(7));
    await ofBob.mutate((count) => count.increment(2), CONFIRMED);
    await expect.poll(() => [ofAnn.value(), heard], SOON).toEqual([3, [7]]);
    ofAnn.presence.clear();
    await expect.poll(() => ofBob.presence.states().size, SOON).toBe(0);
    await ann.delete(ID);
    await expect.poll(() => bob.group(ID)?.phase, SOON).toBe("deleted");
  });

  it("see every acknowledged write after a read barrier", async () => {
    await using lab = teamLab();
    const [a] = [await lab.sleepyServer("a"), await lab.sleepyServer("b")];
    const ofBob = await (await lab.client("bob", {}, ["b"])).open(ID, gCounter);
    await ofBob.synced();
    await (await a.open(ID, gCounter)).mutate((count) => count.increment(1));
    await ofBob.readBarrier({ from: 1 });
    expect(ofBob.value()).toBe(1);
  });

  it("get the groups below a prefix, and make the server load only those that they may read", async () => {
    await using lab = teamLab();
    const [a, b] = [await lab.fleetServer("a"), await lab.fleetServer("b")];
    const write = async (...id: string[]): Promise<void> =>
      await (await a.open(id, gCounter)).mutate((count) => count.increment(1));
    await write("team", "old").then(() => a.snapshot());
    await write("team", "tail");
    await write("secret", "x");
    const bob = await lab.client("bob", { replicate: [["team"], ["secret"]] }, ["b"]);
    const events = (): number[] => [...bob.groups({ sorted: true })].map((group) => group.events);
    await expect.poll(events, SOON).toEqual([1, 1]);
    await write("team", "new");
    await write("team", "old");
    await expect.poll(events, SOON).toEqual([1, 2, 1]);
    expect(b.group(["secret", "x"])).toBeUndefined();
  });

  it("get neither a confirmation nor the events of a commit that fails", async () => {
    await using lab = teamLab();
    let isAway = false;
    const a = await lab.fleetServer("a", {}, (journal) => ({
      append: (append) => (isAway ? Promise.reject(new StorageError("IO", "away")) : journal.append(append)),
    }));
    await lab.fleetServer("b");
    const [ann, bob] = [await lab.client("ann", {}, ["a"]), await lab.client("bob", {}, ["a"])];
    const [ofAnn, ofBob] = [await ann.open(ID, gCounter), await bob.open(ID, gCounter)];
    await ofAnn.mutate((count) => count.increment(1), CONFIRMED);
    isAway = true;
    let isConfirmed = false;
    const write = ofAnn.mutate((count) => count.increment(10), CONFIRMED).then(() => (isConfirmed = true));
    await expect.poll(() => [fleetOf(a).stats().retries > 2, ofBob.value()], SOON).toEqual([true, 1]);
    expect(isConfirmed).toBe(false);
    lab.network.crash("a-clients");
    await ann.connect("memory:/b-clients");
    await write;
    isAway = false;
    await a.sync();
    expect((await a.open(ID, gCounter)).value()).toBe(11);
  });

  it("get no confirmation of a write that the journal refuses", async () => {
    await using lab = teamLab();
    const [a, b] = [await lab.sleepyServer("a"), await lab.sleepyServer("b")];
    const ofBob = await (await lab.client("bob", {}, ["b"])).open(ID, gCounter);
    await ofBob.synced();
    await (await a.open(ID, notes)).mutate((map) => map.set("k", "v"));
    const write = ofBob.mutate((count) => count.increment(1), { ...CONFIRMED, timeoutMs: 300 });
    await expect(write).rejects.toBeInstanceOf(Error);
    await expect.poll(() => b.group(ID)?.type, SOON).toBe(notes.name);
  });

  it("open a group right after another server has stored the grant", async () => {
    await using lab = new FleetLab();
    // The recheck takes longer than the decision.
    const identify: typeof lab.access.identify = (...question) =>
      delay(20).then(() => lab.access.identify(...question));
    const [a, b] = [await lab.sleepyServer("a"), await lab.sleepyServer("b", { access: { ...lab.access, identify } })];
    (await b.open("grants", gCounter)).subscribe(() => {
      lab.users.set("bob", { id: "bob", rules: { write: [["team"]] } });
      b.recheckAccess({ user: "bob" });
    });
    const bob = await lab.client("bob", {}, ["b"]);
    await expect.poll(() => bob.login, SOON).toBe("accepted");
    await (await a.open("grants", gCounter)).mutate((count) => count.increment(1));
    const ofBob = await bob.open(ID, gCounter);
    await ofBob.mutate((count) => count.increment(1), CONFIRMED);
    expect(ofBob.access).toBe("write");
  });

  it("lose a right on every server after a recheck on one", async () => {
    await using lab = new FleetLab();
    const [a] = [await lab.fleetServer("a"), await lab.fleetServer("b")];
    lab.grant("bob", ID, "write");
    const ofBob = await (await lab.client("bob", {}, ["b"])).open(ID, gCounter);
    await expect.poll(() => ofBob.access, SOON).toBe("write");
    lab.grant("bob", ID, "none", a);
    await expect.poll(() => ofBob.access, SOON).toBe("none");
  });

  it("lose a right that is kept in a group, when one poll brings the change and the recheck", async () => {
    await using lab = new FleetLab();
    const identify: typeof lab.access.identify = () => ({
      id: "bob",
      rules: bans.value() === 0 ? { write: [["team"]] } : {},
    });
    const [a, b] = [await lab.sleepyServer("a"), await lab.sleepyServer("b", { access: { identify } })];
    const bans = await b.open("bans", gCounter);
    const ofBob = await (await lab.client("bob", {}, ["b"])).open(ID, gCounter);
    await ofBob.mutate((count) => count.increment(1), CONFIRMED);
    await b.sync();
    await (await a.open("bans", gCounter)).mutate((count) => count.increment(1));
    a.recheckAccess({ user: "bob" });
    await a.close();
    await b.sync();
    await expect.poll(() => ofBob.access, SOON).toBe("none");
  });

  it.each(["unread", "unavailable", "uncommitted"])(
    "lose a right whose withdrawal is %s at the recheck",
    async (state) => {
      await using lab = new FleetLab();
      let [fault, calls] = ["", 0];
      const identify: typeof lab.access.identify = () => {
        calls++;
        return { id: "bob", rules: bans.value() === 0 ? { write: [["team"]] } : {} };
      };
      const a = await lab.fleetServer("a", {}, (journal) => ({
        append: async (append) => {
          await expect.poll(() => fault === "uncommitted" && (append.parts?.length ?? 0) > 0, SOON).toBe(false);
          return await journal.append(append);
        },
      }));
      const b = await lab.fleetServer("b", { access: { identify }, fleetPollMs: 5000 }, (journal) => ({
        read: async (reads) => {
          if (fault === "unavailable" && reads.some(({ key }) => key === encodeGroupId("bans")))
            throw new StatementFailed("invalid page");
          return await journal.read(reads);
        },
      }));
      const [bans, bansOfA] = [await b.open("bans", gCounter), await a.open("bans", gCounter)];
      const ofBob = await (await lab.client("bob", {}, ["b"])).open(ID, gCounter);
      await ofBob.mutate((count) => count.increment(1), CONFIRMED);
      await b.sync();
      [fault, calls] = [state, 0];
      const written = bansOfA.mutate((count) => count.increment(1));
      if (state !== "uncommitted") await written;
      (state === "unread" ? b : a).recheckAccess({ user: "bob" });
      await expect.poll(async () => (await fleetOf(b).round(), calls), SOON).toBeGreaterThan(0);
      await fleetOf(b).round();
      fault = "";
      await written;
      await expect.poll(async () => (await fleetOf(b).round(), ofBob.access), SOON).toBe("none");
      // A link waits for a round by itself. HTTP streams depend on the repetition.
      await expect.poll(() => calls, SOON).toBeGreaterThan(1);
    },
  );

  it("lose a right whose grant the database refuses", { tags: "deep" }, async () => {
    await using lab = new FleetLab();
    const identify: typeof lab.access.identify = () => {
      const isGranted = grants.value() > 0;
      return { id: "bob", rules: { read: [["team"]], write: isGranted ? [["team"]] : [] } };
    };
    const refusal = gate();
    const a = await lab.fleetServer("a", { access: { identify } }, (journal) => ({
      append: async (append) => {
        if (append.parts?.some(({ key }) => key === encodeGroupId("grants")) !== true)
          return await journal.append(append);
        await refusal.opened;
        throw new StatementFailed("invalid page");
      },
    }));
    const grants = await a.open("grants", gCounter);
    const ofBob = await (await lab.client("bob", {}, ["a"])).open(ID, gCounter);
    await expect.poll(() => ofBob.access, SOON).toBe("read");
    const granted = grants.mutate((count) => count.increment(1));
    a.recheckAccess({ user: "bob" });
    await expect.poll(() => ofBob.access, SOON).toBe("write");
    await fleetOf(a).round();
    refusal.open();
    await expect(granted).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    await expect.poll(() => ofBob.access, SOON).toBe("read");
  });

  it.each([1, 5000])("lose a right after an outage with rechecks of %i users, which wait together", async (users) => {
    await using lab = new FleetLab();
    let outage = Promise.resolve();
    const slow = (journal: SharedJournal): Partial<SharedJournal> => ({
      append: async (append) => (await outage, await journal.append(append)),
      poll: async (...args) => (await outage, await journal.poll(...args)),
    });
    const identify: typeof lab.access.identify = () => ({
      id: "bob",
      rules: bans.value() === 0 ? { write: [["team"]] } : {},
    });
    const [a, b] = [await lab.fleetServer("a", {}, slow), await lab.fleetServer("b", { access: { identify } })];
    const [bans, bansOfA, other] = [
      await b.open("bans", gCounter),
      await a.open("bans", gCounter),
      await a.open("other", gCounter),
    ];
    const ofBob = await (await lab.client("bob", {}, ["b"])).open(ID, gCounter);
    await ofBob.mutate((count) => count.increment(1), CONFIRMED);
    const [end, waits] = [
      gate(),
      [vi.spyOn(Rounds.prototype, "wait"), vi.spyOn(CommitPipeline.prototype, "whenSettled")],
    ];
    onTestFinished(() => void vi.restoreAllMocks());
    outage = end.opened;
    void other.mutate((count) => count.increment(1));
    for (let count = 0; count < 5000; count++) {
      if (count === 10) void bansOfA.mutate((each) => each.increment(1));
      a.recheckAccess({ user: count === 10 ? "bob" : `user${count % users}` });
      await Promise.resolve();
    }
    const waiting = waits.reduce((sum, { mock }) => sum + mock.calls.length, 0);
    end.open();
    expect(waiting).toBeLessThan(10);
    await expect.poll(() => ofBob.access, SOON).toBe("none");
  });

  it("lose a sharing link before the next write, although the next poll is slow", async () => {
    await using lab = new FleetLab();
    const end = gate();
    let [isRevoking, polls] = [false, Promise.resolve()];
    const a = await lab.fleetServer("a", {}, (journal) => ({
      poll: async (...args) => (await polls, await journal.poll(...args)),
      listKept: (...args) => ((polls = isRevoking ? end.opened : polls), journal.listKept(...args)),
    }));
    const [ofA, share] = [await a.open(ID, gCounter), await a.share(ID, "read")];
    const { credential } = parseShareLink(share.link);
    const guest = await lab.client("guest", { credential }, ["a"]);
    const [ofGuest, seen] = [await guest.open(ID, gCounter), [] as number[]];
    await ofGuest.synced();
    ofGuest.subscribe(() => void seen.push(ofGuest.value()));
    isRevoking = true;
    const revoked = a.unshare(share.id);
    await expect.poll(() => a.shares(), SOON).toEqual([]);
    await ofA.mutate((count) => count.increment(1));
    end.open();
    await revoked;
    await expect.poll(() => guest.login, SOON).toBe("refused");
    expect(seen).not.toContain(1);
  });

  it("use a sharing link on any server, until any server revokes it", async () => {
    await using lab = new FleetLab();
    const [a, b, c] = [await lab.fleetServer("a"), await lab.fleetServer("b"), await lab.fleetServer("c")];
    const [share] = await Promise.all([a.share(ID, "write"), c.share("other", "read")]);
    const { credential } = parseShareLink(share.link);
    lab.users.set(credential, undefined);
    const guest = await lab.client("guest", { credential }, ["b"]);
    await (await guest.open(ID, gCounter)).mutate((count) => count.increment(1), CONFIRMED);
    expect(b.shares()).toHaveLength(2);
    expect([await c.unshare(share.id), await a.unshare(share.id)]).toEqual([true, false]);
    await expect.poll(() => guest.login, SOON).not.toBe("accepted");
  });
});
