// A member leaves under writes, and a new one with an empty directory takes its place.
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../harness/waiting.ts";
import type { Random } from "../../simulation/random.ts";
import type { Cluster } from "./cluster.ts";
import type { Member } from "./member.ts";
import { ownWrites } from "./oracle.ts";

const ATTEMPT_MS = 10_000;
/** Only for hangs. */
const WAIT_MS_MAX = 120_000;

/** No other fault may run beside it. Otherwise the only heir could be one that is about to be rolled back or switched to a copy. */
export async function replace({ cluster, random }: { cluster: Cluster; random: Random }): Promise<void> {
  // It dials, and has no second directory.
  const member = random.pick(cluster.reliable.slice(0, -1));
  const former = member.storage;
  cluster.report.note(`${former} leaves`);
  if (!(await until(() => tryToLeave(member), WAIT_MS_MAX)))
    return cluster.report.violation("STUCK", `${former} cannot leave`);
  await member.kill();
  rmSync(cluster.path(former), { recursive: true });
  member.storage = `${former}-next`;
  cluster.start(member);
  if (random.chance(0.5)) await interruptCopy(cluster, member, random);
  const isCaughtUp = async (): Promise<boolean> =>
    (await hasAllLinks(member)) && (await member.process.call("caughtUp", ATTEMPT_MS));
  if (!(await until(isCaughtUp, WAIT_MS_MAX, 20)))
    return cluster.report.violation("STUCK", `${member.storage} does not catch up`);
  cluster.judge(
    `${member.storage} after its first copy`,
    await member.process.call("views"),
    ownWrites(former, Infinity),
  );
  cluster.report.count("checks", "replacements");
  member.isReady = true;
}

async function hasAllLinks({ process, links }: Member): Promise<boolean> {
  return (await process.call("peers")) >= links.length;
}

/** A member whose retirement nobody has confirmed in time has left all the same. */
async function tryToLeave(member: Member): Promise<boolean> {
  const { process } = member;
  if (!(await hasAllLinks(member))) return false;
  return (await process.call("leave", ATTEMPT_MS)) || (await process.call("phase")) === "left";
}

async function interruptCopy(cluster: Cluster, member: Member, random: Random): Promise<void> {
  await until(async () => (await member.process.call("phase")) !== "new", WAIT_MS_MAX, 10);
  await sleep(random.int(100));
  cluster.report.note(`kill ${member.storage} after its first link`);
  await member.kill();
  cluster.start(member);
}
