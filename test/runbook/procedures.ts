// For each section of the runbook with a transcript: how its situation arises, and what it may lose.
import { readFile, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { until } from "../harness/waiting.ts";
import { LoopbackProxy } from "../support/loopback-proxy.ts";
import { listGroups, untilEqual } from "./comparison.ts";
import { HANG_MS, isDraining, request } from "./endpoint.ts";
import type { Contents, Ledger, Loss, Write } from "./ledger.ts";
import type { Machine } from "./machine.ts";
import { revertMistake } from "./revert-mistake.ts";
import { Transcript } from "./transcript.ts";
import type { Writer } from "./writer.ts";

export interface Scene {
  readonly oslo: Machine;
  readonly berlin: Machine;
  readonly ledger: Ledger;
  readonly writer: Writer;
  readonly page: Transcript;
}

export interface Procedure {
  readonly section: string;
  readonly variant?: string;
  /** Whether it begins without `berlin`. */
  readonly isAlone?: true;
  /** The commands that it leaves are typed afterwards. Unless it returns a loss, no acknowledged write may be missing. */
  readonly perform?: (scene: Scene) => Promise<Loss | void>;
  /** Runs after the comparison. */
  readonly afterwards?: (oslo: Machine) => Promise<void>;
}

/** Long enough for a drain that does not wait for its peer to report success. A correct one passes with any value. */
const HELD_MS = 1000;
/** Enough to join and link, but not for the groups. */
const JOIN_BYTES = 6000;

/** They run in this order on one cluster, so each meets the data that the earlier ones have left. */
export const PROCEDURES: readonly Procedure[] = [
  { section: "First look" },
  { section: "A node is down", perform: async ({ oslo }) => void (await oslo.service.stop("SIGKILL")) },
  { section: "Journals grow" },
  { section: "Stored data is damaged", perform: damageFiles, afterwards: checkStorage },
  { section: "Nodes differ", perform: createWithTwoTypes },
  { section: "A certificate expires" },
  { section: "Backups fail", perform: blockBackups },
  { section: "Wrong data was written", variant: "revert", perform: revertMistake },
  { section: "Wrong data was written", variant: "restore", perform: restoreBeforeMistake },
  // It can leave writes that are dated in the future, which would blur the time of the restore above.
  { section: "A clock is wrong", perform: shiftClock },
  { section: "Upgrading or restarting" },
  { section: "Moving one domain", variant: "from its own storage", perform: moveArchive },
  // Only now has oslo no LMDB, which aborts under a limit on file sizes: unlike a full disk, that refuses writes to reserved space.
  { section: "The storage refuses writes", perform: fillDisk },
  { section: "Changing the storage engine" },
  { section: "Moving one domain", variant: "from the node's storage", perform: moveOrders },
  { section: "A member is missing", perform: loseMember },
  { section: "All nodes are lost", variant: "scheduled backup", perform: (scene) => loseAll(scene, "backups now") },
  {
    section: "All nodes are lost",
    variant: "manual backup",
    perform: (scene) => loseAll(scene, "backup /var/lib/coppice-backups/manual.coppice"),
  },
  { section: "Replacing a member", variant: "busy", isAlone: true, perform: replaceMember },
  // Without new writes, nothing but the drain's own questions tells the old member that the new one is behind.
  {
    section: "Replacing a member",
    variant: "idle",
    isAlone: true,
    perform: (scene) => scene.writer.avoiding("oslo", () => replaceMember(scene)),
  },
];

/** The writes that `node` has got until now, and that no peer has confirmed. */
function heldOnlyBy(node: string): (write: Write) => boolean {
  const now = Date.now();
  return (write) => write.node === node && write.sentAt <= now && write.outcome !== "replicated";
}

async function passInvite({ berlin, page }: Scene): Promise<void> {
  berlin.variables["INVITE"] = /coppice-invite-\S+/.exec(await page.typeThrough("coppice invite"))?.[0] ?? "";
}

async function fillDisk({ oslo, ledger, page }: Scene): Promise<void> {
  await oslo.run(`prlimit --pid ${oslo.service.child.pid} --fsize=0:`);
  await oslo.untilMetric("coppice_storage_refuses_writes 1");
  await page.typeThrough("coppice doctor");
  await oslo.run(`prlimit --pid ${oslo.service.child.pid} --fsize=unlimited:`);
  ledger.typed.set("checks/disk", 1);
}

async function damageFiles({ oslo }: Scene): Promise<Loss> {
  await oslo.service.stop("SIGTERM");
  // Opening a LevelDB turns its log into a table.
  await oslo.run("coppice check");
  const db = oslo.local("/var/lib/coppice/db");
  for (const name of (await readdir(db)).filter((one) => one.endsWith(".ldb"))) {
    await writeFile(join(db, name), (await readFile(join(db, name))).fill(0xff, 20, 40));
  }
  const isUnconfirmed = heldOnlyBy("oslo");
  return { mayLose: (write) => write.group.startsWith("orders/") && isUnconfirmed(write) };
}

/** Right values are not enough: `migrate` refuses a storage in which `check` finds damage. */
async function checkStorage(oslo: Machine): Promise<void> {
  // The node ends the report of its loss at its next review. A stop before that would leave the report to the next procedure.
  await oslo.untilMetric('coppice_condition{condition="damaged"} 0');
  await oslo.service.stop("SIGTERM");
  await oslo.run("coppice check");
  await oslo.start();
}

async function createWithTwoTypes({ oslo, berlin, ledger }: Scene): Promise<void> {
  // Each creates the group while the other is away.
  await oslo.service.stop("SIGTERM");
  await berlin.run("coppice add notes/title");
  berlin.signal("SIGSTOP");
  await oslo.start();
  await oslo.run("coppice set notes/title Plans");
  berlin.signal("SIGCONT");
  await oslo.untilMetric("coppice_peers 1");
  ledger.typed.set("notes/title", "Plans");
}

async function shiftClock({ oslo, ledger, page }: Scene): Promise<void> {
  await oslo.service.stop("SIGTERM");
  await oslo.start({ NODE_OPTIONS: `--import ${new URL("../support/shifted-clock.mjs", import.meta.url).href}` });
  await oslo.untilMetric("coppice_clock_refuses_writes 1");
  await page.typeThrough("coppice doctor");
  oslo.signal("SIGUSR2");
  ledger.typed.set("checks/clock", 1);
}

async function blockBackups({ oslo, page }: Scene): Promise<void> {
  await oslo.run("rm -rf /var/lib/coppice-backups; touch /var/lib/coppice-backups; ! coppice backups now");
  await page.typeThrough("coppice backups");
  await oslo.run("rm /var/lib/coppice-backups");
}

async function restoreBeforeMistake({ oslo, berlin, writer, page }: Scene): Promise<Loss> {
  const time = Date.now();
  oslo.variables["TIME"] = new Date(time).toISOString();
  await writer.progress();
  await berlin.run("coppice add orders/count 1000 --ack 1");
  oslo.variables["FILE"] = oslo.local("/var/lib/coppice-backups/mistake.coppice");
  await oslo.run('coppice backup "$FILE" --prefix orders/');
  page.skipThrough("get flags/beta");
  // A group that only berlin knows is not restored.
  const known = await listGroups(oslo.endpoint, "epoch");
  await page.typeThrough("coppice restore");
  const restoredAt = Date.now();
  await page.typeRest();
  const renewed = async ({ endpoint }: Machine): Promise<Contents> =>
    new Map([...(await listGroups(endpoint, "epoch"))].filter(([, epoch]) => epoch !== 1));
  expect(await untilEqual(() => [oslo, berlin].map(renewed))).toEqual([]);
  const endedAt = Date.now();
  return {
    mustLose: ({ group, sentAt, answeredAt }) =>
      group.startsWith("orders/") && known.has(group) && sentAt > time && answeredAt < restoredAt,
    // Berlin writes in the former epoch until the restored state arrives.
    mayLose: ({ group, node, sentAt, answeredAt }) =>
      group.startsWith("orders/") && answeredAt >= time && sentAt <= (node === "oslo" ? restoredAt : endedAt),
  };
}

async function moveArchive({ oslo, page }: Scene): Promise<void> {
  Object.assign(oslo.variables, { DOMAIN: "archive", URL: oslo.local("level:/var/lib/coppice/new-archive") });
  await page.typeThrough("coppice migrate");
  await oslo.run("rm -r /var/lib/coppice/archive");
}

async function moveOrders({ oslo, page }: Scene): Promise<void> {
  Object.assign(oslo.variables, { DOMAIN: "orders", URL: oslo.local("lmdb:/var/lib/coppice/orders") });
  await page.typeRest();
}

async function loseMember(scene: Scene): Promise<Loss> {
  await scene.berlin.loseDisk();
  const mayLose = heldOnlyBy("berlin");
  await scene.oslo.untilMetric("coppice_members_missing 1");
  await scene.page.typeRest();
  const page = new Transcript("Replacing a member", { oslo: scene.oslo, berlin: scene.berlin });
  await passInvite({ ...scene, page });
  await page.typeThrough("systemctl start");
  page.skipThrough("members remove");
  await page.typeRest();
  return { mayLose };
}

async function loseAll({ oslo, berlin, writer }: Scene, backup: string): Promise<Loss> {
  const begunAt = Date.now();
  oslo.variables["FILE"] = oslo.local(/\S+\.coppice/.exec(await oslo.run(`coppice ${backup}`))?.[0] ?? "");
  const endedAt = Date.now();
  await writer.progress();
  await Promise.all([oslo.loseDisk(), berlin.loseDisk()]);
  const [lostAt, isUnconfirmed] = [Date.now(), heldOnlyBy("berlin")];
  return {
    mustLose: ({ sentAt }) => sentAt > endedAt && sentAt <= lostAt,
    // The backup has all that oslo had acknowledged or confirmed when the command began.
    mayLose: (write) => write.sentAt <= endedAt && (write.answeredAt >= begunAt || isUnconfirmed(write)),
  };
}

async function replaceMember(scene: Scene): Promise<void> {
  const { oslo, berlin, page } = scene;
  // On an open link, berlin would have a few hundred groups before its start has ended.
  await using link = await LoopbackProxy.open(0, Number(oslo.service.ready.addresses?.[0]?.split("/")[4]));
  link.holdRepliesAfter(JOIN_BYTES);
  await oslo.service.stop("SIGTERM");
  await oslo.start({ COPPICE_ANNOUNCE: `/ip4/127.0.0.1/tcp/${link.port}` });
  const { endpoint } = oslo;
  const held = await listGroups(endpoint, "epoch");
  await passInvite(scene);
  await page.typeThrough("systemctl start");
  await oslo.untilMetric("coppice_peers 1");
  const { groups } = JSON.parse((await request(berlin.endpoint, "/v1/status")).body) as { groups: number };
  expect(groups, "berlin must still be fetching").toBeLessThan(held.size);
  expect((await request(berlin.endpoint, "/v1/ready")).status).toBe(503);

  const drained = page.typeThrough("coppice drain").then(() => "drained");
  const waiting = until(() => isDraining(endpoint), HANG_MS).then(() => sleep(HELD_MS, "waiting"));
  if ((await Promise.race([drained, waiting])) === "waiting") link.heal();
  await drained;
  // The shutdown must not deliver what the drain has left.
  berlin.signal("SIGSTOP");
  await link.close();
  await page.typeThrough("systemctl stop");
  berlin.signal("SIGCONT");
}
