// The checkout opens a client's storage that release 0.2.0 has filled.
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { buildReleased } from "./lib/released.mjs";

let release = "";

beforeAll(async () => {
  release = await buildReleased("0.2.0");
}, 900_000);

async function run(program: string): Promise<unknown> {
  const folder = await mkdtemp(join(tmpdir(), "coppice-clients-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const args = [join(import.meta.dirname, "clients", program), join(import.meta.dirname, "../.."), release, folder];
  return JSON.parse((await promisify(execFile)(process.execPath, args, { timeout: 60_000 })).stdout);
}

// That store keeps its random `id`. A server accepts no states, so a rebase makes events of what its snapshot shows
// (`remains.ts`). Their ids come from the random id, so a backup cannot add them again.
test("what a guest has written under 0.2.0 arrives after the sign-up, and is checked", async () => {
  const rows = [
    { id: "desk", n: 0, log: [] },
    { id: "lamp", visit: 2, n: 10, log: [1, 2] },
  ];
  expect(await run("guest.mjs")).toEqual({ rows, reasons: ["bad id"] });
});
