import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { examples, terminal } from "./console-examples.ts";

/** These only read, and show news from other nodes, which a person does not type fast enough to miss. */
const MAY_BE_EARLY = /^coppice (members --data|verify)/;

function killNodes(folder: string): void {
  for (const file of readdirSync(folder).filter((name) => name.endsWith(".pid"))) {
    try {
      process.kill(Number.parseInt(readFileSync(join(folder, file), "utf8")), "SIGKILL");
    } catch {
      // It has ended.
    }
  }
}

test("the tutorial with three nodes gives the answers that it shows", { timeout: 600_000 }, async () => {
  const folder = await temporaryDirectory();
  onTestFinished(() => killNodes(folder));
  const type = await terminal({}, folder);
  const steps = examples(readFileSync(join(import.meta.dirname, "../../docs/start/three-nodes.md"), "utf8"));
  expect(steps.length).toBeGreaterThan(20);
  for (const step of steps) {
    await (MAY_BE_EARLY.test(step.command) ? vi.waitFor(() => type(step), { timeout: 60_000 }) : type(step));
  }
  await expect
    .poll(() => ["b", "c", "d"].filter((name) => existsSync(join(folder, name, "endpoint.json"))))
    .toEqual([]);
});
