// `npm run torture`: real processes over libp2p and LevelDB under faults; no acknowledged write may be lost.
import { inFolder, runCommand } from "../harness/command.ts";
import { type OptionTable, oneOf, readOptions, seedOption } from "../harness/options.ts";
import { Report } from "../harness/report.ts";
import { Random } from "../simulation/random.ts";
import { Cluster } from "./cluster.ts";
import { PROFILES, applyFault, drawFault } from "./faults.ts";

interface Options {
  readonly rounds: number;
  readonly seconds: number;
  readonly nodes: number;
  readonly profile: string;
  readonly chapter: number;
  readonly seed: number;
  readonly verbose: boolean;
}

const OPTIONS: OptionTable<Options> = {
  rounds: [100, "faults"],
  seconds: [Infinity, "at most so long"],
  nodes: [3, "processes"],
  profile: ["all", `which faults: ${Object.keys(PROFILES).join(", ")}`],
  chapter: [12, "rounds between two comparisons with the ledgers"],
  seed: seedOption(),
  verbose: [false, "prints the log"],
};

async function torture(folder: string, options: Options, report: Report, signal: AbortSignal): Promise<void> {
  const kinds = PROFILES[oneOf("profile", options.profile, Object.keys(PROFILES))] ?? [];
  const random = new Random(options.seed, "torture");
  const cluster = await Cluster.create(folder, options.nodes, random, report);
  const startedAt = performance.now();
  const seconds = (): number => (performance.now() - startedAt) / 1000;
  let rounds = 0;
  const isOver = (): boolean => rounds >= options.rounds || signal.aborted || seconds() > options.seconds;
  try {
    while (!isOver() && report.violations.size === 0) {
      for (let left = options.chapter; left > 0 && !isOver(); left--, rounds++) {
        await cluster.revive();
        const kind = drawFault(random, kinds);
        report.note(`fault: ${kind}`);
        report.count((await applyFault(cluster, kind, random)) ? "faults" : "not permitted or not possible", kind);
      }
      const { acknowledged, lasting, problems } = await cluster.conclude();
      report.count("writes", "acknowledged", acknowledged);
      report.count("writes", "lasting", lasting);
      for (const problem of problems) report.violation("WRONG", `chapter ${cluster.chapter}: ${problem}`);
      console.log(`${rounds} rounds, ${report.violations.size} violations, ${seconds().toFixed(0)} s`);
      await cluster.nextChapter();
    }
  } finally {
    await cluster.close();
  }
}

await runCommand(async (signal) => {
  const options = readOptions("npm run torture --", OPTIONS, process.argv.slice(2));
  const report = new Report(options.verbose);
  console.log(`seed ${options.seed}, ${options.nodes} nodes, profile ${options.profile}`);
  await inFolder("torture", report, (folder) => torture(folder, options, report, signal));
  return report;
});
