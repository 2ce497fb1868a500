// Brings about each situation of docs/operations/runbook.md on two nodes, and types what the page says.
import { readFile, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { ROOT } from "../support/packaging.ts";
import { SystemdHost } from "../support/systemd-host.ts";

interface Scene {
  readonly oslo: SystemdHost;
  readonly berlin: SystemdHost;
  /** Of the last command. */
  output: string;
}

async function run(host: SystemdHost, script: string): Promise<string> {
  const { status, output } = await host.type(script);
  if (status !== 0) throw new Error(`${script}: ${output}`);
  return output.trim();
}

async function untilMetric({ service: { ready } }: SystemdHost, line: string): Promise<void> {
  const headers = { authorization: `Bearer ${(await readFile(ready.tokenFile ?? "", "utf8")).trim()}` };
  const metrics = async (): Promise<string> => await (await fetch(`${ready.url}/v1/metrics`, { headers })).text();
  await expect.poll(metrics, { interval: 250 }).toContain(`\n${line}\n`);
}

async function loseDisk(host: SystemdHost): Promise<void> {
  await host.service.stop("SIGKILL");
  await rm(host.local("/var/lib/coppice"), { recursive: true });
}

/** What happens before each block of a section. */
const SITUATIONS: Record<string, readonly ((scene: Scene) => unknown)[]> = {
  "First look": [],
  "A node is down": [({ oslo }) => oslo.service.stop("SIGKILL")],
  "The storage refuses writes": [
    async ({ oslo }) => {
      await run(oslo, `prlimit --pid ${oslo.service.child.pid} --fsize=0: && ! coppice add checks/full`);
      await untilMetric(oslo, "coppice_storage_refuses_writes 1");
    },
    ({ oslo }) => run(oslo, `prlimit --pid ${oslo.service.child.pid} --fsize=unlimited:`),
  ],
  "Journals grow": [],
  "Stored data is damaged": [
    async ({ oslo }) => {
      await oslo.service.stop("SIGTERM");
      const db = oslo.local("/var/lib/coppice/db");
      for (const name of (await readdir(db)).filter((one) => one.endsWith(".ldb"))) {
        await writeFile(join(db, name), (await readFile(join(db, name))).fill(0xff, 20, 40));
      }
    },
  ],
  "Nodes differ": [
    async ({ oslo, berlin }) => {
      // Each creates the group while the other is away.
      await oslo.service.stop("SIGTERM");
      await run(berlin, "coppice add notes/title");
      berlin.service.child.kill("SIGSTOP");
      await oslo.start();
      await run(oslo, "coppice set notes/title Plans");
      berlin.service.child.kill("SIGCONT");
      await untilMetric(oslo, "coppice_peers 1");
    },
  ],
  "A clock is wrong": [
    async ({ oslo }) => {
      await oslo.service.stop("SIGTERM");
      await oslo.start({ NODE_OPTIONS: `--import ${new URL("../support/shifted-clock.mjs", import.meta.url).href}` });
      await untilMetric(oslo, "coppice_clock_refuses_writes 1");
    },
    ({ oslo }) => oslo.service.child.kill("SIGUSR2"),
  ],
  "A certificate expires": [],
  "Backups fail": [
    ({ oslo }) => run(oslo, "rm -rf /var/lib/coppice-backups; touch /var/lib/coppice-backups; ! coppice backups now"),
    ({ oslo }) => run(oslo, "rm /var/lib/coppice-backups"),
  ],
  "Wrong data was written": [
    async ({ oslo, berlin }) => {
      oslo.variables["TIME"] = new Date().toISOString();
      await run(berlin, "coppice add orders/count 1000 --ack 1");
    },
  ],
  "Upgrading or restarting": [],
  "Changing the storage engine": [],
  "A member is missing": [
    async ({ oslo, berlin }) => {
      await loseDisk(berlin);
      await berlin.install({});
      await untilMetric(oslo, "coppice_members_missing 1");
    },
    () => {},
    ({ berlin, output }) => (berlin.variables["INVITE"] = /coppice-invite-\S+/.exec(output)?.[0] ?? ""),
  ],
  "All nodes are lost": [
    async ({ oslo, berlin }) => {
      await Promise.all([oslo, berlin].map(loseDisk));
      oslo.variables["FILE"] = oslo.local(await run(oslo, "ls /var/lib/coppice-backups/2*.coppice | tail -n 1"));
    },
  ],
  // These have no commands to type. The fleet's checker and the tests of its journal bring them about.
  "A fleet cannot use its database": [],
  "A fleet needs another primary": [],
  "A fleet must return to an earlier time": [],
  "A server of a fleet has stopped": [],
  // The tests of the relay bring this about.
  "Devices cannot use a relay": [],
};

async function startCluster(): Promise<Scene> {
  const [oslo, berlin] = [new SystemdHost(await temporaryDirectory()), new SystemdHost(await temporaryDirectory())];
  await oslo.install({ COPPICE_NAME: "oslo" });
  await oslo.start();
  await berlin.install({
    COPPICE_NAME: "berlin",
    COPPICE_JOIN: await run(oslo, "coppice invite 2>/dev/null"),
    COPPICE_HTTP_TLS_CERT: "/etc/coppice/cert.pem",
    COPPICE_HTTP_TLS_KEY: "/etc/coppice/key.pem",
  });
  for (const [folder, days] of Object.entries({ "/etc/coppice": 5, renewed: 90 })) {
    const files = `-keyout ${folder}/key.pem -out ${folder}/cert.pem`;
    const subject = `-subj /CN=${days} -addext subjectAltName=IP:127.0.0.1`;
    await run(berlin, `mkdir -p ${folder}; openssl req -x509 -newkey ed25519 -nodes -days ${days} ${subject} ${files}`);
    await run(berlin, `cat ${folder}/cert.pem >> trusted.pem`);
  }
  berlin.variables["NODE_EXTRA_CA_CERTS"] = join(berlin.root, "trusted.pem");
  await berlin.start();
  await run(oslo, "coppice add orders/count 42 --ack 1");
  return { oslo, berlin, output: "" };
}

async function typeBlock(scene: Scene, block: string): Promise<void> {
  for (const example of block.split(/^(?=\w+\$ )/m)) {
    const [, host, command = "", answer = "", status = "0"] =
      /^(\w+)\$ (.*)\n([^]*?)(?:! status (\d)\n)?$/.exec(example) ?? [];
    const result = await (host === "oslo" ? scene.oslo : scene.berlin).type(command);
    // Columns are as wide as what stands in them.
    const pattern = answer
      .replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`)
      .replaceAll(/ +/g, " +")
      .replaceAll("…", "[^]*");
    expect(result, `typed: ${example}`).toEqual({
      status: Number(status),
      output: expect.stringMatching(`^${pattern}$`),
    });
    scene.output = result.output;
  }
}

test.runIf(process.platform === "linux")("the runbook leads out of every situation", { timeout: 900_000 }, async () => {
  const sections = (await readFile(join(ROOT, "docs/operations/runbook.md"), "utf8")).split(/^## /m).slice(1);
  expect(sections.map((section) => section.split("\n", 1)[0])).toEqual(Object.keys(SITUATIONS));
  const scene = await startCluster();
  for (const [number, steps] of Object.values(SITUATIONS).entries()) {
    const blocks = [...(sections[number] ?? "").matchAll(/```console\n(.*?)```/gs)];
    for (const [index, [, block = ""]] of blocks.entries()) {
      await steps[index]?.(scene);
      await typeBlock(scene, block);
    }
  }
});
