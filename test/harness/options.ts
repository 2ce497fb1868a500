import { parseArgs } from "node:util";

type Value = number | string | boolean;

/** The default and the help text of each option. `roundSeconds` is typed as `--round-seconds`. */
export type OptionTable<Options> = { readonly [Name in keyof Options]: readonly [Options[Name], help: string] };

/** The command line is wrong, or only asks for help. */
export class UsageError extends Error {
  readonly status: number;

  constructor(message: string, status = 2) {
    super(message);
    this.status = status;
  }
}

/** The option `--seed`, which is drawn from the clock unless it is given. */
export function seedOption(): readonly [number, string] {
  return [Date.now() % 2 ** 32, "fixes the writes and the faults, but not their timing"];
}

/** Reads a command line. Each value gets the type of its default. */
export function readOptions<Options>(command: string, table: OptionTable<Options>, args: readonly string[]): Options {
  const rows = Object.entries<readonly [Value, string]>(table as OptionTable<Record<string, Value>>).map(
    ([name, [fallback, help]]) => ({ name, flag: flagOf(name), fallback, help }),
  );
  const lines = rows.map(
    ({ flag, fallback, help }) => `  --${flag.padEnd(15)} ${help}${fallback ? ` (${fallback})` : ""}`,
  );
  const usage = [`${command} [options]`, ...lines].join("\n");
  if (args.includes("--help")) throw new UsageError(usage, 0);
  const options = Object.fromEntries(
    rows.map(({ flag, fallback }) => [flag, { type: typeof fallback === "boolean" ? "boolean" : "string" } as const]),
  );
  try {
    const { values } = parseArgs({ args: [...args], options });
    return Object.fromEntries(
      rows.map(({ name, flag, fallback }) => [name, convert(flag, values[flag] ?? fallback, fallback)]),
    ) as Options;
  } catch (error) {
    throw new UsageError(`${(error as Error).message}\n${usage}`);
  }
}

/** Returns `given` if it is one of the choices. */
export function oneOf<Choice extends string>(flag: string, given: string, choices: readonly Choice[]): Choice {
  const found = choices.find((choice) => choice === given);
  if (found === undefined) throw new UsageError(`--${flag} takes ${choices.join(", ")}; not "${given}"`);
  return found;
}

function flagOf(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

function convert(flag: string, given: Value, fallback: Value): Value {
  if (typeof fallback !== "number") return given;
  if (given === "" || !(Number(given) >= 0)) throw new RangeError(`--${flag} takes a number; not "${given}"`);
  return Number(given);
}
