// Prints the costs of a job as a Markdown table, which replaces the one in the README.
import type { Cost, SystemName } from "./stage.ts";

const TITLES: Readonly<Record<SystemName, string>> = {
  coppice: "Coppice",
  hyperblobs: "Hyperblobs",
  syncthing: "Syncthing",
  floor: "floor",
};

/** Less is better in each. */
const FIGURES: Readonly<Record<string, (cost: Cost, megabytes: number) => number>> = {
  "time, s": ({ ms }) => ms / 1000,
  "CPU time, ms per MB": ({ cpuMs }, megabytes) => cpuMs / megabytes,
  "written to disk, MB per MB": ({ writtenBytes }, megabytes) => writtenBytes / 1e6 / megabytes,
  "peak memory, MB": ({ peakBytes }) => peakBytes / 1e6,
};

/** A ratio to nothing is left empty. */
function text(value: number): string {
  if (!Number.isFinite(value)) return "";
  return value < 10 ? value.toFixed(value < 1 ? 2 : 1) : Math.round(value).toLocaleString("en");
}

export function printTable(title: string, bytes: number, costs: ReadonlyMap<SystemName, Cost>): void {
  if (costs.size === 0) return;
  const ours = costs.get("coppice");
  const peers = ours === undefined ? [] : [...costs].filter(([system]) => system !== "coppice");
  const header = [
    title,
    ...[...costs.keys()].map((system) => TITLES[system]),
    ...peers.map(([system]) => `× ${TITLES[system]}`),
  ];
  const rows = Object.entries(FIGURES).map(([label, figure]) => {
    const of = (cost?: Cost): number => (cost === undefined ? Number.NaN : figure(cost, bytes / 1e6));
    return [label, ...[...[...costs.values()].map(of), ...peers.map(([, cost]) => of(ours) / of(cost))].map(text)];
  });
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  console.log([line(header), `|${"---|".repeat(header.length)}`, ...rows.map(line), ""].join("\n"));
}
