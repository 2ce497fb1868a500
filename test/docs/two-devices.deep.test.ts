import { spawn } from "node:child_process";
import { once } from "node:events";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNode, memoryStorage } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { expect, onTestFinished, test } from "vitest";
import { runnableFilesOf } from "../support/snippets.ts";
import { temporaryDirectory } from "../support/temporary.ts";
import { unusedPort } from "../support/ports.ts";

function start(cwd: string, ...args: string[]) {
  const child = spawn(process.execPath, ["shopping.mjs", ...args], { cwd, stdio: ["pipe", "pipe", "inherit"] });
  const device = { input: child.stdin, output: "", exited: once(child, "exit") };
  child.stdout.on("data", (chunk) => (device.output += String(chunk)));
  onTestFinished(async () => void (child.kill("SIGKILL"), await device.exited));
  return device;
}

test("the shopping list of docs/guides/peer-apps.md pairs, and catches up after a restart", async () => {
  const folder = temporaryDirectory("two-devices");
  symlinkSync(join(import.meta.dirname, "../node_modules"), join(folder, "node_modules"));
  const files = await runnableFilesOf("docs/guides/peer-apps.md");
  writeFileSync(join(folder, "shopping.mjs"), files.get("shopping.js") ?? "");

  const laptop = start(folder, "laptop", String(await unusedPort()));
  await expect.poll(() => laptop.output).toContain("List:");
  const port = String(await unusedPort());
  const phone = start(folder, "phone", port, /Pair with: (\S+)/.exec(laptop.output)?.[1] ?? "");
  phone.input.write("milk\ntea\n");
  await expect.poll(() => laptop.output).toContain("List: milk, tea\n");
  phone.input.end();
  expect(await phone.exited).toEqual([0, null]);

  laptop.input.write("milk\njam\n");
  const restarted = start(folder, "phone", port);
  await expect.poll(() => restarted.output).toContain("List: jam, tea\n");
});

test("a short command receives and delivers a table, also if its code is entered late", async () => {
  const schema = unchecked<{ folder: string; id: number }>();
  const marks = defineTable({ name: "marks", key: ["folder", "id"], partitionBy: "folder", schema });
  const startDevice = async (name: string) => {
    const devices = pairing();
    const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], admission: devices });
    const node = await createNode({ types: [marks.type], storage: memoryStorage(), transport });
    onTestFinished(() => node.close());
    const table = await openTable(node, marks);
    for (let id = 0; id < 500; id++) table.put({ folder: `${name}${id % 20}`, id });
    return { devices, node, table };
  };
  const [laptop, phone, tablet] = [
    await startDevice("laptop"),
    await startDevice("phone"),
    await startDevice("tablet"),
  ];
  await expect(phone.node.deliver({ signal: AbortSignal.abort(new Error("stop")) })).rejects.toThrow("stop");
  // This outlasts the wait for a first connection.
  expect(await tablet.node.deliver()).toBe(false);

  await phone.devices.join(await laptop.devices.invite());
  expect(await phone.node.deliver()).toBe(true);
  await phone.node.close();
  await expect.poll(() => laptop.table.size).toBe(1000);

  await tablet.devices.join(await laptop.devices.invite());
  await tablet.table.synced();
  expect(tablet.table.size).toBe(1500);
});
