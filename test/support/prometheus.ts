// A real Prometheus with the packaged job and alerts, on loopback.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { onTestFinished } from "vitest";
import { parse } from "yaml";
import { ROOT, packaged } from "./packaging.ts";

export const HAS_PROMETHEUS: boolean = spawnSync("prometheus", ["--version"]).status === 0;

/** Resolves to one label of each series that an expression selects, sorted. */
export type Query = (expression: string, label: string) => Promise<string[]>;

/** Scrapes `targets`, such as `127.0.0.1:7475`, until the test ends. */
export async function startPrometheus(folder: string, targets: readonly string[], token: string): Promise<Query> {
  const [job] = (parse(packaged("prometheus.yaml")) as { scrape_configs: [object] }).scrape_configs;
  const config = {
    global: { evaluation_interval: "200ms" },
    rule_files: [join(ROOT, "packaging", "alerts.yaml")],
    scrape_configs: [
      { ...job, scrape_interval: "1s", authorization: { credentials: token }, static_configs: [{ targets }] },
    ],
  };
  await writeFile(join(folder, "prometheus.yml"), JSON.stringify(config));
  const flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address=127.0.0.1:0"];
  const child = spawn("prometheus", flags, { cwd: folder, stdio: ["ignore", "ignore", "pipe"] });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  let log = "";
  const address = await new Promise<string>((resolve, reject) => {
    child.once("close", () => reject(new Error(`Prometheus has ended:\n${log}`)));
    createInterface(child.stderr).on("line", (line) => {
      log += `${line}\n`;
      const bound = /"Listening on".* address=(\S+)/.exec(line)?.[1];
      if (bound !== undefined) resolve(bound);
    });
  });
  return async (expression, label) => {
    const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(expression)}`);
    const { data } = (await response.json()) as { data: { result: { metric: Record<string, string> }[] } };
    return data.result.map(({ metric }) => metric[label] ?? "").toSorted();
  };
}
