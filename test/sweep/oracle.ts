// Judges what a scenario has left, once the disk works again. A failed call destroys no data, so nothing may be lost or reported.
import { join } from "node:path";
import { checkStorage, createNode } from "coppice";
import type { Finding } from "../harness/report.ts";
import { ENGINES, type EngineName, map } from "./engines.ts";
import { type Contents, type Outcome, reportsOf, restore } from "./scenario.ts";

export async function judge(engine: EngineName, root: string, outcome: Outcome): Promise<Finding[]> {
  const { acknowledged, backup, isRestored } = outcome;
  const findings = await attempt("data", () => judgeDirectory(engine, join(root, "data"), acknowledged));
  if (backup === undefined) return findings;
  const restored = await attempt("restored", async () => {
    if (isRestored !== true) await restore(engine, join(root, "restored"), backup.chunks);
    return await judgeDirectory(engine, join(root, "restored"), backup.contents);
  });
  return [...findings, ...restored];
}

async function attempt(name: string, look: () => Promise<Finding[]>): Promise<Finding[]> {
  const findings = await look().catch((error: unknown): Finding[] => [["UNUSABLE", String(error)]]);
  return findings.map(([kind, details]) => [kind, `${name}: ${details}`]);
}

/** Does what an operator would: a check, and a start. */
async function judgeDirectory(engine: EngineName, path: string, contents: Contents): Promise<Finding[]> {
  const reports: string[] = [];
  await using backend = ENGINES[engine].open(path);
  await backend.checkEngine();
  await backend.open();
  for (const { place, reason } of (await checkStorage(backend)).findings) reports.push(`${place}: ${reason}`);
  await using node = await createNode({ types: [map], storage: backend, onNotice() {} });
  const { damage = [], degraded, failed } = await node.recover();
  reports.push(...damage.map(({ reason }) => reason), ...reportsOf(node));
  if (degraded.length + failed.length > 0) reports.push("groups are degraded or have failed");
  const hasLarge = [...node.groups()].some(({ id }) => id === "large");
  const orders = await node.open("orders", map);
  const missing = contents.keys.filter((key) => orders.value()[key] === undefined);
  if (hasLarge === contents.isDeleted) missing.push(hasLarge ? "the deletion" : "the group large");
  await orders.mutate((it) => it.set("afterwards", Uint8Array.of(1)), { ack: "sync" });
  if (missing.length > 0) return [[reports.length > 0 ? "LOST" : "LOST_SILENTLY", missing.join(", ")]];
  return reports.slice(0, 1).map((report) => ["FALSE_REPORT", report]);
}
