import { describeError, inFolder } from "../harness/command.ts";
import { type OptionTable, oneOf, readOptions, seedOption } from "../harness/options.ts";
import { Report } from "../harness/report.ts";

/** What one round of a checker is given. Each round starts with new nodes and empty storage. */
export interface Round<Options, Fault extends string, Plant extends string> {
  readonly seed: number;
  readonly options: Options;
  readonly faults: readonly Fault[];
  readonly plant: Plant | undefined;
  readonly folder: string;
  readonly report: Report;
  /** Asks the round to stop its faults early, and to judge. */
  readonly signal: AbortSignal;
}

export interface Checker<Options, Fault extends string, Plant extends string> {
  readonly name: string;
  readonly options: OptionTable<Options>;
  /** Faults under which the product holds. */
  readonly faults: readonly Fault[];
  /** Faults that expose known bugs, and run only on request. The change that fixes such a bug moves its fault to `faults`. */
  readonly optionalFaults: readonly Fault[];
  /** Errors that the checker can make on purpose, to prove that its oracle notices them. */
  readonly plants: readonly Plant[];
  run(round: Round<Options, Fault, Plant>): Promise<void>;
}

interface CommonOptions {
  readonly seed: number;
  readonly seconds: number;
  readonly faults: string;
  readonly plant: string;
  readonly keepGoing: boolean;
  readonly verbose: boolean;
}

/** Runs rounds with consecutive seeds, as the command line says. */
export async function runChecker<Options, Fault extends string, Plant extends string>(
  checker: Checker<Options, Fault, Plant>,
  args: readonly string[],
  signal: AbortSignal,
): Promise<Report> {
  const known = [...checker.faults, ...checker.optionalFaults];
  const common: OptionTable<CommonOptions> = {
    seed: seedOption(),
    seconds: [0, "starts further rounds until this time has passed"],
    faults: ["default", `a list with commas of: default, all, none, ${known.join(", ")}`],
    plant: ["", `an error that must be noticed: ${checker.plants.join(", ")}`],
    keepGoing: [false, "does not stop after a round with violations"],
    verbose: [false, "prints the log"],
  };
  const table = { ...common, ...checker.options } as OptionTable<CommonOptions & Options>;
  const options = readOptions(`npm run checker -- ${checker.name}`, table, args);
  const sets: Record<string, readonly Fault[]> = { default: checker.faults, all: known, none: [] };
  const faults = [...new Set(options.faults.split(",").flatMap((name) => sets[name] ?? oneOf("faults", name, known)))];
  const plant = options.plant === "" ? undefined : oneOf("plant", options.plant, checker.plants);

  const report = new Report(options.verbose);
  process.on("unhandledRejection", (error) => report.violation("ERROR", `unhandled: ${describeError(error)}`));
  const start = performance.now();
  const seconds = (): number => Math.floor((performance.now() - start) / 1000);
  console.log(`${checker.name} from seed ${options.seed}, with the faults: ${faults.join(", ") || "none"}`);
  for (let seed = options.seed; ; seed++) {
    const before = report.violations.size;
    await inFolder(checker.name.replace(/\W+/g, "-"), report, (folder) =>
      checker.run({ seed, options, faults, plant, folder, report, signal }),
    );
    const found = report.violations.size - before;
    report.count("rounds", found === 0 ? "held" : "failed");
    console.log(`seed ${seed}: ${found === 0 ? "holds" : `${found} violations`}, after ${seconds()} s`);
    if (signal.aborted || seconds() >= options.seconds || (found > 0 && !options.keepGoing)) return report;
  }
}
