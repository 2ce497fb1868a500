import { spawn } from "node:child_process";
import { once } from "node:events";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../support/attached-server.ts";
import { runnableFilesOf } from "../support/snippets.ts";
import { temporaryDirectory } from "../support/temporary.ts";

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

  const laptop = start(folder, "laptop", String(await freePort()));
  await expect.poll(() => laptop.output).toContain("List:");
  const port = String(await freePort());
  const phone = start(folder, "phone", port, /Pair with: (\S+)/.exec(laptop.output)?.[1] ?? "");
  phone.input.write("milk\ntea\n");
  await expect.poll(() => laptop.output).toContain("List: milk, tea\n");
  phone.input.end();
  expect(await phone.exited).toEqual([0, null]);

  laptop.input.write("milk\njam\n");
  const restarted = start(folder, "phone", port);
  await expect.poll(() => restarted.output).toContain("List: jam, tea\n");
});
