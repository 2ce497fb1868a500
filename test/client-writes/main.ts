// The command line of the exhaustive test of a client's writes.
import { type OptionTable, UsageError, oneOf, readOptions } from "../harness/options.ts";
import { type Case, casesUpTo } from "./cases.ts";
import { FAULTS, type Fault } from "./faults.ts";
import { formatFailure, runCase } from "./run.ts";

interface Options {
  length: number;
  faults: string;
  case: string;
  without: string;
  slice: boolean;
  shift: number;
  verbose: boolean;
}

const OPTIONS: OptionTable<Options> = {
  length: [3, "the most writes in a case"],
  faults: ["all", `some of ${FAULTS.join()}`],
  case: ["", "one case: its writes and the positions of the refused ones, as in put,add,undo/02 or add/"],
  without: ["", "skips the cases with one of these writes, as in move,undo"],
  slice: [false, "gives each case of three or more writes only one of the faults, in rotation"],
  shift: [0, "with --slice, moves each case on by so many faults"],
  verbose: [false, "prints the writes, messages and notices of each run"],
};

function sliceOf(cases: readonly Case[], fault: Fault, shift: number): Case[] {
  return cases.filter(({ writes }, index) => writes.length <= 2 || FAULTS[(index + shift) % FAULTS.length] === fault);
}

/** Returns the number of failures. */
async function main(options: Options): Promise<number> {
  const faults =
    options.faults === "all" ? FAULTS : options.faults.split(",").map((name) => oneOf("faults", name, FAULTS));
  const without = options.without.split(",");
  const cases = casesUpTo(options.length).filter(({ name, writes }) =>
    options.case === "" ? !writes.some((write) => without.includes(write)) : name === options.case,
  );
  if (cases.length === 0) throw new UsageError("no case matches; --help shows how a case is written");
  const summary: string[] = [];
  let failures = 0;
  let runs = 0;
  for (const fault of faults) {
    const chosen = options.slice ? sliceOf(cases, fault, options.shift) : cases;
    runs += chosen.length;
    const kinds = new Map<string, number>();
    const before = process.cpuUsage();
    for (const testCase of chosen) {
      if (options.verbose) console.log(`--- ${fault} ${testCase.name}`);
      const failure = await runCase(testCase, fault, options.verbose ? console.log : undefined);
      if (failure === undefined) continue;
      failures++;
      kinds.set(failure.kind, (kinds.get(failure.kind) ?? 0) + 1);
      console.log(formatFailure(testCase, fault, failure));
    }
    const { user, system } = process.cpuUsage(before);
    const cpuMs = ((user + system) / 1000 / chosen.length).toFixed(1);
    const counts = [...kinds].map(([kind, count]) => `${count} ${kind}`).join(", ");
    summary.push(`${fault.padEnd(20)} ${cpuMs.padStart(5)} ms of CPU a run  ${counts || "all hold"}`);
  }
  console.log(`\n${summary.join("\n")}\n${failures} of ${runs} runs fail`);
  return failures;
}

try {
  const failures = await main(readOptions("node test/dist/client-writes/main.js", OPTIONS, process.argv.slice(2)));
  process.exitCode = failures === 0 ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.log(error.message);
  process.exitCode = error.status;
}
