// Performs each procedure of docs/operations/runbook.md under steady writes, and then compares all data with what was acknowledged.
import { randomBytes } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { SmallDisk } from "../checkers/members/small-disk.ts";
import { compare } from "./comparison.ts";
import { type Endpoint, groupPath, request } from "./endpoint.ts";
import { Ledger } from "./ledger.ts";
import { Machine } from "./machine.ts";
import { PROCEDURES, type Procedure, type Scene } from "./procedures.ts";
import { GROUPS, IS_LARGE } from "./size.ts";
import { SECTIONS, Transcript } from "./transcript.ts";
import { Writer } from "./writer.ts";

const LIMIT = { timeout: IS_LARGE ? 7_200_000 : 1_200_000 };
/** "The storage refuses writes" needs "Moving one domain" before it: its limit on file sizes works only in LevelDB. */
const SELECTED = new RegExp(process.env["RUNBOOK_ONLY"] ?? "");
const isLinux = process.platform === "linux";

/** docs/internals/verification.md names their tests. */
const WITHOUT_TRANSCRIPT = [
  "A new member is not ready",
  "A fleet cannot use its database",
  "A fleet needs another primary",
  "A fleet must return to an earlier time",
  "A server of a fleet has stopped",
  "A feed is behind",
  "Devices cannot use a relay",
];

const FULL_DISK = "A disk is full";

interface Cluster extends Omit<Scene, "page"> {
  readonly nodes: () => Endpoint[];
}

const nameOf = ({ section, variant }: Procedure): string => (variant ? `${section}: ${variant}` : section);

/** Starts `oslo` and fills it. */
async function startCluster(groups: number): Promise<Cluster> {
  const oslo = new Machine("oslo", await temporaryDirectory());
  const berlin = new Machine("berlin", await temporaryDirectory());
  const nodes = (): Endpoint[] => [oslo, berlin].filter((one) => one.isRunning).map((one) => one.endpoint);
  const ledger = new Ledger();
  const writer = new Writer(ledger, nodes);
  await Promise.all([oslo.install(), berlin.install()]);
  await oslo.start();
  await writer.createGroups(oslo.endpoint, groups);
  await oslo.run("coppice add orders/count 42");
  ledger.typed.set("orders/count", 42);
  return { oslo, berlin, ledger, writer, nodes };
}

async function arrangeMembers({ oslo, berlin, ledger, nodes }: Cluster, { isAlone }: Procedure): Promise<void> {
  if (!oslo.isRunning) {
    await oslo.loseDisk();
    await oslo.join(berlin);
    await compare(nodes(), ledger);
  }
  if (isAlone && berlin.isRunning) {
    await berlin.loseDisk();
    await oslo.run("coppice members remove berlin --force");
  } else if (!isAlone && !berlin.isRunning) {
    await berlin.join(oslo, await berlin.makeCertificates());
    await compare(nodes(), ledger);
  }
}

/** Appends to two logs until the node refuses that. */
async function fillLogs({ endpoint }: Machine): Promise<void> {
  for (let n = 0; n < 10_000; n++) {
    const operations = [{ op: "append", args: [randomBytes(15_000).toString("base64")] }];
    const path = `${groupPath(`logs/y${2025 + (n % 2)}`)}/operations`;
    if ((await request(endpoint, path, { type: "orlog", operations })).status !== 200) return;
  }
  throw new Error("the disk does not get full");
}

test("each section with a transcript has a procedure", () => {
  const titles = [...SECTIONS.keys()];
  expect(titles.filter((title) => SECTIONS.get(title)?.length === 0)).toEqual(WITHOUT_TRANSCRIPT);
  const performed = [...PROCEDURES.map(({ section }) => section), FULL_DISK];
  expect(new Set([...performed, ...WITHOUT_TRANSCRIPT])).toEqual(new Set(titles));
});

test.runIf(isLinux)("the runbook leads out of every situation, and loses only what it says", LIMIT, async () => {
  const procedures = PROCEDURES.filter((one) => SELECTED.test(nameOf(one)));
  expect(procedures).not.toEqual([]);
  const cluster = await startCluster(GROUPS);
  const { oslo, berlin, ledger, writer, nodes } = cluster;
  onTestFailed(() => console.log([oslo, berlin].flatMap((one) => one.lastWarnings()).join("\n")));
  for (const procedure of procedures) {
    console.log(`${new Date().toISOString()} ${nameOf(procedure)}`);
    await arrangeMembers(cluster, procedure);
    const page = new Transcript(procedure.section, { oslo, berlin });
    const loss = await writer.during(async () => {
      const stated = await procedure.perform?.({ ...cluster, page });
      await page.typeRest();
      return stated ?? {};
    });
    await compare(nodes(), ledger, loss);
    await procedure.afterwards?.(oslo);
  }
});

test.runIf(isLinux)("the comparison fails if one domain has returned to an older copy", async () => {
  const { oslo, ledger, writer, nodes } = await startCluster(10);
  await compare(nodes(), ledger);
  await oslo.run("cp -r /var/lib/coppice/archive older");
  await writer.during(() => writer.progress());
  await oslo.service.stop("SIGTERM");
  await oslo.run("rm -r /var/lib/coppice/archive; mv older /var/lib/coppice/archive");
  await oslo.start();
  await expect(compare(nodes(), ledger)).rejects.toThrow(/^differences: \d+(\noslo: LOST .*"archive\/.*)+$/);
});

test.runIf(isLinux)("the runbook frees the full disk of a single node, also after a kill", LIMIT, async ({ skip }) => {
  const oslo = new Machine("oslo", await temporaryDirectory());
  await mkdir(oslo.local("/var/lib/coppice-backups"), { recursive: true });
  const disk = SmallDisk.mount(oslo.local("/var/lib/coppice"), 12) ?? skip("mounting a file system is not permitted");
  onTestFinished(() => disk.discard());
  await oslo.install();
  await oslo.start();
  await oslo.run("coppice add orders/count 42 --ack sync");
  await fillLogs(oslo);
  await oslo.service.stop("SIGKILL");
  await oslo.start();
  await oslo.untilMetric('coppice_condition{condition="low-space"} 1');
  await fillLogs(oslo);
  await new Transcript(FULL_DISK, { oslo }).typeRest();
  await oslo.untilMetric('coppice_condition{condition="low-space"} 0');
  expect(await oslo.run("coppice get orders/count")).toBe("42");
});
