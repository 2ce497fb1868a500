import { once } from "node:events";
import { cpSync, readdirSync, renameSync, rmSync, watch } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until, within } from "../../harness/waiting.ts";
import type { Random } from "../../simulation/random.ts";
import type { Backups, RestoreOrder } from "./backups.ts";
import type { Cluster } from "./cluster.ts";
import { LARGE_GROUPS, SMALL_GROUPS } from "./groups.ts";
import type { Write } from "./history.ts";
import type { Member } from "./member.ts";
import { replace } from "./replace.ts";
import type { Workload } from "./workload.ts";

export const FAULTS = [
  "kill",
  "kill-all",
  "kill-at-start",
  "power-cut",
  "power-cut-all",
  "close",
  "pause",
  "cut",
  "isolate",
  "rollback",
  "full-disk",
  "clock",
  "clock-jump",
  "copy",
  "copy-beside",
  "replace",
  "restore",
  "restore-at",
  "restore-twice",
] as const;

export type Fault = (typeof FAULTS)[number];

/** A few heartbeats, in which members reconnect and agree on what to collect. */
const COLLECTION_MS = 5000;
/** Longer than most delays before a redial. */
const MEETING_MS_MAX = 15_000;
const HOUR_MS = 3_600_000;
/** Only for hangs. */
const WAIT_MS_MAX = 120_000;

export interface FaultContext {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly backups: Backups;
  readonly random: Random;
}

/** Makes a fault happen, and lasts until it is over. */
export async function inject(fault: Fault, context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const member = random.pick(cluster.members);
  const aWhile = (): Promise<void> => sleep(500 + random.int(9000));
  switch (fault) {
    case "kill":
    case "close":
      return await member.turns.take(async () => {
        cluster.report.note(`${fault} ${member.storage}`);
        await member[fault]();
        await cluster.restart(member);
      });
    case "kill-all":
    case "power-cut-all":
      return await killAll(cluster, fault);
    case "power-cut":
      return await member.turns.take(async () => {
        cluster.report.note(`power cut of ${member.storage}`);
        await cluster.cutPower(member);
        await cluster.restart(member);
      });
    case "kill-at-start":
      return await member.turns.take(() => killAtStart(context, member));
    case "pause":
      return await member.turns.take(async () => {
        cluster.report.note(`pause ${member.storage}`);
        member.process.signal("SIGSTOP");
        await aWhile();
        member.process.signal("SIGCONT");
      });
    case "cut": {
      const link = random.pick(member.links);
      link.cut();
      await aWhile();
      // What was held back either arrives late or never.
      if (random.chance(0.7)) link.reset();
      return link.heal();
    }
    case "isolate":
      cluster.report.note(`isolate ${member.storage}`);
      return await member.alone(aWhile);
    case "rollback":
      return await cluster.unreliable.turns.take(() => rollBack(context));
    case "full-disk":
      return await cluster.unreliable.turns.take(() => fillDisk(context));
    case "clock":
      return await cluster.unreliable.turns.take(async () => {
        await cluster.setClock(1000 + random.int(15_000));
        await sleep(500 + random.int(2000));
        await cluster.setClock(0);
      });
    case "clock-jump":
      return await cluster.unreliable.turns.take(() => jumpClock(context));
    case "copy-beside": {
      // It must dial, because nobody dials a member while its copy is connected.
      const original = random.pick(cluster.members.filter(({ peers }) => peers.length > 0));
      return await original.turns.take(() => runBeside(context, original));
    }
    case "copy":
      return await useCopy(context);
    case "replace":
      return await replace(context);
    case "restore":
    case "restore-at":
      return await restore(
        context,
        random.pick(cluster.reliable),
        await chooseRestore(context, fault === "restore-at"),
      );
    case "restore-twice":
      return await restoreTwice(context);
  }
}

/** Leaves no memory from which a lost write could return. Turns are taken in one order, so two such faults cannot deadlock. */
async function killAll(
  cluster: Cluster,
  how: "kill-all" | "power-cut-all",
  [next, ...rest]: readonly Member[] = cluster.members,
): Promise<void> {
  if (next !== undefined) return await next.turns.take(() => killAll(cluster, how, rest));
  cluster.report.note(how);
  await Promise.all(cluster.everyone.map((member) => (how === "kill-all" ? member.kill() : cluster.cutPower(member))));
  await Promise.all(cluster.everyone.map((member) => cluster.restart(member)));
}

/** Kills a member while it recovers from a kill. Most of a start loads modules, so the delay counts from the first change to a file. */
async function killAtStart({ cluster, random }: FaultContext, member: Member): Promise<void> {
  await member.kill();
  const data = cluster.path(member.storage);
  const watchers = readdirSync(data).map((name) => watch(join(data, name)));
  try {
    cluster.start(member);
    const changed = Promise.race(watchers.map((watcher) => once(watcher, "change")));
    await within(changed, WAIT_MS_MAX, `the start of ${member.storage}`);
  } finally {
    for (const watcher of watchers) watcher.close();
  }
  await sleep(random.int(random.pick([20, 200, 1000])));
  cluster.report.note(`kill ${member.storage} at its start`);
  await member.kill();
  await cluster.restart(member);
}

/** Keeps a disk full until its member has refused a write. The member is then killed, or must resume by itself. */
async function fillDisk({ cluster, workload, random }: FaultContext): Promise<void> {
  const { disk, unreliable: member } = cluster;
  const write = (): Promise<Write> => workload.add(member, "c/map", "log");
  // Small writes still fit into the last page of a file, and a compaction frees space.
  const isRefused = async (): Promise<boolean> => !(await disk.fill().then(write)).isAcknowledged;
  const isKilled = random.chance(0.4);
  try {
    if (!(await until(isRefused, WAIT_MS_MAX))) throw new Error(`${member.storage} refuses no write on a full disk`);
    cluster.report.note(`the disk of ${member.storage} is full`);
    await sleep(100 + random.int(1500));
    if (isKilled) await member.kill();
  } finally {
    disk.free();
  }
  if (isKilled) await cluster.restart(member);
  await cluster.expectToResume(member, write);
}

/** Sets a clock back and then ahead, each by up to twice the skew that members tolerate. */
async function jumpClock({ cluster, workload, random }: FaultContext): Promise<void> {
  for (const aheadMs of [-random.int(2 * HOUR_MS), random.int(2 * HOUR_MS)]) {
    cluster.report.note(`the clock of ${cluster.unreliable.storage} is off by ${aheadMs} ms`);
    await cluster.setClock(aheadMs);
    await sleep(500 + random.int(1000));
  }
  await cluster.setClock(0);
  await cluster.expectToResume(cluster.unreliable, () => workload.add(cluster.unreliable, "c/map", "log"));
}

/**
 * A copy of a directory writes beside the original, under the same identity. Then, as `DUPLICATE_IDENTITY` advises, it gets
 * one of its own, and what it has acknowledged must reach the others.
 */
async function runBeside({ cluster, workload, random }: FaultContext, member: Member): Promise<void> {
  await member.kill();
  const twin = await cluster.addTwin(member);
  cluster.report.note(`${twin.storage} runs beside ${member.storage}`);
  await Promise.all([member, twin].map((each) => cluster.restart(each)));
  // Both continue the same counter, whatever else is drawn.
  await Promise.all([member, twin].map((each) => workload.add(each, "c/counter", "log")));
  const haveMet = async (): Promise<boolean> =>
    (await Promise.all([member, twin].map(({ process }) => process.call("hasNoticed", "DUPLICATE_IDENTITY")))).includes(
      true,
    );
  // Another fault may keep them apart, so this is only counted.
  if (await until(haveMet, MEETING_MS_MAX, 250)) cluster.report.count("checks", "copies noticed");
  const end = performance.now() + 1500 + random.int(3000);
  while (performance.now() < end) await workload.writeAtRandom(twin, random).then(() => sleep(random.int(60)));
  await twin.kill();
  rmSync(join(cluster.path(twin.storage), "secrets"), { recursive: true });
  await cluster.restart(twin);
}

/** Copies a directory, lets its member work on, and then puts the copy in its place. */
async function rollBack({ cluster, random }: FaultContext): Promise<void> {
  const member = cluster.unreliable;
  const data = cluster.path(member.storage);
  const copy = `${data}-earlier`;
  await member.kill();
  cpSync(data, copy, { recursive: true });
  const copied = cluster.history.writes.length;
  await cluster.restart(member);
  await sleep(500 + random.int(6000));
  await member.kill();
  cluster.report.note(`rolling ${member.storage} back`);
  rmSync(data, { recursive: true });
  renameSync(copy, data);
  for (const write of cluster.history.writes.slice(copied))
    if (write.storage === member.storage) write.isRolledBack = true;
  await cluster.restart(member);
}

/** Stops a member, and starts it from its other directory. The first time, that is a new copy. */
export async function switchDirectory(cluster: Cluster, member: Member, stop: "kill" | "close"): Promise<void> {
  await member[stop]();
  if (member.spare === undefined) {
    member.spare = `${member.name}-copy`;
    cpSync(cluster.path(member.storage), cluster.path(member.spare), { recursive: true });
  }
  [member.storage, member.spare] = [member.spare, member.storage];
  cluster.report.note(`${member.storage} runs in place of ${member.spare}`);
  await cluster.restart(member);
}

/**
 * A directory counts, and goes offline with one more count that it has not sent. While its copy is connected under the
 * same peer id, the counters are removed, which must not be collected as if that count could not come any more.
 */
async function useCopy({ cluster, workload, random }: FaultContext): Promise<void> {
  const member = cluster.members.at(-1) as Member;
  const stop = random.pick(["kill", "close"] as const);
  await member.turns.take(async () => {
    if (member.spare === undefined) await switchDirectory(cluster, member, stop);
    await workload.add(member, "c/stock", { replicas: 1 });
    await member.alone(async () => {
      await workload.add(member, "c/stock", "log");
      await switchDirectory(cluster, member, stop);
    });
    // Within the turn, so that the first directory stays offline while the others could collect.
    await workload.clearStock(member, { replicas: 1 });
    await sleep(COLLECTION_MS);
    // Enough to push the removal out of a short tail, so that the first directory is sent a state.
    await workload.add(member, "c/stock", "log");
  });
}

/** Takes a backup. It restores that or an earlier one, for one group or many. */
async function chooseRestore({ cluster, backups, random }: FaultContext, hasTime: boolean): Promise<RestoreOrder> {
  const newest = await backups.take(random.pick(cluster.reliable));
  const backup = random.chance(0.7) ? newest : random.pick(backups.taken);
  const prefix = random.pick([...LARGE_GROUPS, random.pick(SMALL_GROUPS), "c/small", "c"]);
  await sleep(random.int(1500));
  return { backup, prefix, atMs: hasTime ? backup.startedMs - random.int(2000) : undefined };
}

function restore({ backups, random }: FaultContext, member: Member, order: RestoreOrder): Promise<void> {
  return backups.restore(member, order, random.pick(["kill", "close"] as const));
}

/** Restores the same groups on two members. The second is mostly cut off meanwhile, and then knows nothing of the first. */
async function restoreTwice(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const first = random.pick(cluster.reliable);
  const second = random.pick(cluster.reliable.filter((member) => member !== first));
  const order = await chooseRestore(context, random.chance(0.3));
  const again = { ...(await chooseRestore(context, random.chance(0.3))), prefix: order.prefix };
  const both = async (): Promise<void> => {
    await restore(context, first, order);
    await restore(context, second, again);
  };
  await (random.chance(0.7) ? second.alone(both) : both());
}
