// overLibp2p with the newest libp2p.
import { execFile } from "node:child_process";
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { Daemon, coppice, temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { NEWEST, ROOT, exampleWith } from "./newest.ts";

const run = promisify(execFile);
const isMissing = NEWEST === "";

test.skipIf(isMissing)("the tests of a lent node pass", { timeout: 400_000 }, async () => {
  const args = [join(ROOT, "node_modules/vitest/vitest.mjs"), "run", "--maxWorkers=1", "--no-color", "libp2p/lent/"];
  const env = { ...process.env, LENT_LIBP2P_FROM: NEWEST, COPPICE_TEST_DEPTH: "full" };
  const { stdout } = await run(process.execPath, args, { cwd: ROOT, env });
  expect(Number(/Tests\s+(\d+) passed/.exec(stdout)?.[1])).toBeGreaterThan(30);
});

test.skipIf(isMissing)("the example of docs/guides/own-libp2p.md joins a daemon and replicates", async () => {
  const daemon = await Daemon.start(await temporaryDirectory());
  await coppice(["add", "notes/a", "4", "--data", daemon.data]);
  const { out } = await coppice(["invite", "--data", daemon.data]);
  const cwd = await temporaryDirectory();
  await mkdir(join(cwd, "node_modules"));
  await symlink(join(ROOT, "packages/server"), join(cwd, "node_modules/coppice"));
  for (const name of ["libp2p", "@libp2p"])
    await symlink(join(NEWEST, "node_modules", name), join(cwd, "node_modules", name));
  const program = `${exampleWith("@libp2p/tcp")}
    const { libp2p, node, devices } = await startDevice("data");
    const linked = new Promise((resolve) => node.onPeer(resolve));
    await devices.join(process.argv[2]);
    await linked;
    const counter = await node.open(["notes", "a"], gCounter);
    await counter.mutate((value) => value.increment(1), { ack: { replicas: 1 }, timeoutMs: 60_000 });
    await counter.synced();
    console.log(counter.value());
    await node.close();
    await libp2p.stop();`;
  await writeFile(join(cwd, "main.mjs"), program);
  expect((await run(process.execPath, ["main.mjs", out], { cwd, timeout: 150_000 })).stdout).toBe("5\n");
});
