// Random histories of daemons that invite thousands of jobs. The nodes exchange their standings, and the test carries their rolls.
import { createGroupStore, memoryStorage } from "@coppice/storage";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { NodeInternals } from "../../../roles/member/node-internals.ts";
import type { Node } from "../../../roles/member/node.ts";
import { Ghost, Grove } from "../../../node/nodes.test-support.ts";
import { stoppedClock } from "../../../node/stopped-clock.test-support.ts";
import { DaemonRoll } from "./daemon-roll.ts";

/** As the manual states it. */
const JOBS_KEPT = 1000;
const HEARTBEAT_MS = 100;
/** Long enough to lose a job that has crashed, and then to forget it. */
const LONG_MS = 200 * HEARTBEAT_MS;

interface Daemon {
  readonly name: string;
  readonly roll: DaemonRoll;
  readonly storage: ReturnType<typeof createGroupStore>;
  node?: Node | undefined;
}

class Cluster extends Grove {
  readonly daemons: Daemon[] = ["a", "b", "c"].map((name) => ({
    name,
    roll: new DaemonRoll([], {}, async () => {}),
    storage: createGroupStore(memoryStorage()),
  }));
  #count = 0;

  running(): Daemon[] {
    return this.daemons.filter(({ node }) => node !== undefined);
  }

  async run(daemon: Daemon): Promise<void> {
    const { name, roll, storage } = daemon;
    const transport = Object.assign(this.network.transport(name), { bans: roll });
    const peers = this.running().map((other) => other.name);
    daemon.node ??= await this.start(name, peers, { transport, storage, heartbeatMs: HEARTBEAT_MS });
  }

  newPeers(count: number): string[] {
    return Array.from({ length: count }, () => `${++this.#count}`.replaceAll("0", "o").padStart(44, "P"));
  }

  /** Jobs come by invites of a daemon, and leave or crash. */
  async jobs(at: Daemon, count: number, state: "left" | "active"): Promise<string[]> {
    const [jobs, ghost] = [this.newPeers(count), new Ghost(this, `ghost-${this.#count}`)];
    for (const peer of jobs) at.roll.decide(peer, false, "");
    this.tell();
    await ghost.haunt(at.name);
    const standings = jobs.map((peer) => ({ peer, serial: Date.now(), state, isEphemeral: true, processes: [] }));
    for (let from = 0; from < count; from += 32)
      ghost.say({ kind: "standings", isReply: false, isTransient: true, standings: standings.slice(from, from + 32) });
    return jobs;
  }

  tell(): void {
    for (const from of this.running())
      for (const to of this.running()) if (to !== from) to.roll.takeDecisions(from.name, from.roll.sharedEntries());
  }
}

const KINDS = ["jobs", "jobs", "jobs", "crashes", "remove", "remove", "add", "stop", "start", "wait"] as const;
const STEP = fc.record({ kind: fc.constantFrom(...KINDS), at: fc.nat(59), count: fc.integer({ min: 200, max: 700 }) });

test(
  "jobs take a bounded room and are never missed, and every decision reaches every member",
  { tags: "deep" },
  async () => {
    const property = fc.property(fc.array(fc.noBias(STEP), { minLength: 14, maxLength: 20 }), async (history) => {
      using clock = stoppedClock();
      await using cluster = new Cluster();
      for (const daemon of cluster.daemons) await cluster.run(daemon);
      const [jobs, lasting, removed] = [[] as string[], new Set<string>(), new Set<string>()];
      for (const { kind, at, count } of history) {
        const running = cluster.running();
        const daemon = running[at % running.length] as Daemon;
        if (kind === "jobs" || kind === "crashes") {
          jobs.push(...(await cluster.jobs(daemon, count, kind === "jobs" ? "left" : "active")));
        } else if (kind === "remove") {
          for (const peer of [...cluster.newPeers(count), ...jobs.slice(-1), ...[...lasting].slice(0, 1)]) {
            daemon.roll.decide(peer, true, "", true);
            removed.add(peer);
            lasting.delete(peer);
          }
        } else if (kind === "add") {
          for (const peer of cluster.newPeers(2)) {
            daemon.roll.decide(peer, false, "");
            lasting.add(peer);
          }
        } else if (kind === "stop" && running.length > 1) {
          await cluster.stop(daemon.name);
          daemon.node = undefined;
        } else if (kind === "start") for (const each of cluster.daemons) await cluster.run(each);
        // Members repeat their rolls at any time, also while only some of them have forgotten a job.
        for (let ms = 0; ms < (kind === "wait" ? LONG_MS : 500); ms += 500) {
          await clock.advance(500);
          cluster.tell();
        }
      }
      for (const daemon of cluster.daemons) await cluster.run(daemon);
      for (let round = 0; round < 2; round++) {
        cluster.tell();
        await clock.advance(LONG_MS);
      }
      for (const { roll, node } of cluster.daemons) {
        const { known } = new NodeInternals(node as Node).membership;
        expect([...removed].filter((peer) => !roll.isBanned(peer)).length).toBe(0);
        // The member list shows each admitted peer that has not ended.
        const listed = roll.members().filter((peer) => !known.isGone(peer));
        expect(listed.filter((peer) => !lasting.has(peer)).length).toBe(0);
        expect([...lasting].filter((peer) => !listed.includes(peer))).toEqual([]);
        expect(roll.entries().length).toBeLessThanOrEqual(JOBS_KEPT + lasting.size + removed.size);
        expect(known.standings.size).toBeLessThanOrEqual(JOBS_KEPT);
      }
      // A recent job can run again without a new invite.
      const refused = jobs.slice(-100).filter((peer) => !cluster.daemons.some(({ roll }) => roll.admits(peer)));
      expect(refused.filter((peer) => !removed.has(peer))).toEqual([]);
    });
    await fc.assert(property, { numRuns: Number(process.env["RUNS"] ?? 3), endOnFailure: true });
  },
);
