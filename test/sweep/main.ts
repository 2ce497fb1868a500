// `npm run sweep`: fails each I/O call of a scenario in turn. See "Failing each I/O call" in docs/internals/verification.md.
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../harness/command.ts";
import { type OptionTable, oneOf, readOptions } from "../harness/options.ts";
import { Report } from "../harness/report.ts";
import { ENGINES, type EngineName } from "./engines.ts";
import { Lane } from "./lane.ts";
import type { Case } from "./scenario.ts";
import { ERROR_NAMES, buildShim } from "./shim.ts";

const ENGINE_NAMES = Object.keys(ENGINES) as readonly EngineName[];
const MODES = ["once", "permanent"] as const;
const PROGRESS_MS = 30_000;

interface Options {
  readonly engine: string;
  readonly error: string;
  readonly mode: string;
  readonly from: number;
  readonly to: number;
  readonly stride: number;
  readonly sample: number;
  readonly jobs: number;
  readonly patience: number;
  readonly verbose: boolean;
}

const TABLE: OptionTable<Options> = {
  engine: [ENGINE_NAMES.join(), "the engines; sqlite-1 is a file that must be migrated"],
  error: [ERROR_NAMES.join(), "the errors; KILL ends the process at the call"],
  mode: [MODES.join(), "whether one call fails, or all from it on"],
  from: [1, "the first call to fail"],
  to: [0, "the last call to fail; by default the last of the scenario"],
  stride: [1, "the distance between the calls that fail"],
  sample: [0, "chooses the stride, so that each series has so many cases; --from then shifts them"],
  jobs: [3, "the cases that run at a time"],
  patience: [10, "the seconds after which a call counts as hung"],
  verbose: [false, "prints each case"],
};

/** The cases that differ only in their call. */
type Series = Omit<Case, "call">;

function seriesOf(options: Options): Series[] {
  const listed = <Choice extends string>(flag: "engine" | "error" | "mode", choices: readonly Choice[]): Choice[] =>
    options[flag].split(",").map((given) => oneOf(flag, given, choices));
  return listed("engine", ENGINE_NAMES)
    .flatMap((engine) => listed("error", ERROR_NAMES).map((error) => ({ engine, error })))
    .flatMap((part) => listed("mode", MODES).map((mode) => ({ ...part, isPermanent: mode === "permanent" })))
    .filter(({ error, isPermanent }) => error !== "KILL" || !isPermanent);
}

function flagsOf({ engine, error, isPermanent }: Series): string {
  return `--engine ${engine} --error ${error} --mode ${isPermanent ? "permanent" : "once"}`;
}

interface Sweep {
  readonly options: Options;
  readonly lanes: readonly [Lane, ...Lane[]];
  readonly report: Report;
  readonly signal: AbortSignal;
}

async function sweepSeries({ options, lanes, report, signal }: Sweep, series: Series, seed: string): Promise<void> {
  const run = async (lane: Lane, call: number): Promise<number> => {
    const { calls, failed, findings } = await lane.run({ ...series, call }, seed);
    // The signal has ended the worker too.
    if (signal.aborted) return calls;
    const command = `npm run sweep -- ${flagsOf(series)} --from ${call} --to ${call}`;
    if (failed !== "") report.count(series.engine, series.error);
    report.note(`${command}: ${failed}`);
    for (const [kind, details] of new Map(findings)) {
      console.log(`${kind} after ${failed || "no failure"}: ${details.slice(0, 400)}\n  ${command}`);
      report.violation(kind, command);
    }
    return calls;
  };
  const began = performance.now();
  const counted = await run(lanes[0], 0);
  if (counted === 0 && !signal.aborted) throw new Error("the shim has seen no call");
  const stride = Math.max(1, options.sample > 0 ? Math.ceil(counted / options.sample) : options.stride);
  let next = options.sample > 0 ? 1 + (options.from % stride) : options.from;
  let last = options.to || counted;
  const progress = setInterval(() => console.log(`${flagsOf(series)}: at call ${next} of ${last}`), PROGRESS_MS);
  const work = async (lane: Lane): Promise<void> => {
    while (next <= last && !signal.aborted) {
      const call = next;
      next += stride;
      // Threads make the number of calls vary, so the series goes on while its cases reach their call.
      if ((await run(lane, call)) >= call && options.to === 0) last = Math.max(last, call + 1);
    }
  };
  await Promise.all(lanes.map(work)).finally(() => clearInterval(progress));
  console.log(`${flagsOf(series)}: ${counted} calls, ${Math.round((performance.now() - began) / 1000)} s`);
}

await runCommand(async (signal) => {
  const options = readOptions("npm run sweep --", TABLE, process.argv.slice(2));
  const all = seriesOf(options);
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "coppice-sweep-")));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 8 }));
  const common = { shim: buildShim(folder), patienceMs: options.patience * 1000 };
  const report = new Report(options.verbose);
  for (const engine of new Set(all.map((series) => series.engine))) {
    const lane = (index: number): Lane => new Lane({ ...common, folder: join(folder, `${index}`) });
    const lanes = [lane(0), ...Array.from({ length: options.jobs - 1 }, (_, index) => lane(index + 1))] as const;
    const seed = join(folder, engine);
    await lanes[0].makeSeed(engine, seed);
    for (const series of all)
      if (series.engine === engine && !signal.aborted)
        await sweepSeries({ options, lanes, report, signal }, series, seed);
    await Promise.all(lanes.map((each) => each.stop()));
  }
  return report;
});
