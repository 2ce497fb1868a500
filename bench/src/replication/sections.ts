import { writeFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { type Figure, formatTable } from "./figure.ts";

export const SECTION_OPTIONS = { json: { type: "string" } } as const;

interface CommandLine {
  readonly values: { readonly json?: string | undefined };
  readonly positionals: readonly string[];
}

/** Those of `known` that are named; ends the process at any other name. */
export function choose<Name extends string>(what: string, named: readonly string[], known: readonly Name[]): Name[] {
  const unknown = named.find((name) => !known.includes(name as Name));
  if (unknown === undefined) return known.filter((name) => named.includes(name));
  console.error(`no ${what} ${unknown}: there are ${known.join(", ")}`);
  return process.exit(2);
}

/** Runs the sections that the command line names, or all, and prints their figures; `--json FILE` writes them, too. */
export async function runSections(
  sections: ReadonlyMap<string, () => Promise<Figure[]>>,
  { values, positionals }: CommandLine = parseArgs({ options: SECTION_OPTIONS, allowPositionals: true }),
): Promise<void> {
  const names = choose("section", positionals, [...sections.keys()]);
  const figures: Figure[] = [];
  try {
    for (const [name, section] of sections) {
      if (names.length > 0 && !names.includes(name)) continue;
      const startMs = performance.now();
      figures.push(...(await section()));
      console.error(`${name}: measured in ${((performance.now() - startMs) / 1000).toFixed(0)} s`);
    }
  } finally {
    // The sections before a failed one may have taken minutes.
    if (figures.length > 0) console.log(`\n${formatTable(figures)}`);
  }
  if (values.json !== undefined) await writeFile(values.json, `${JSON.stringify(figures, undefined, 2)}\n`);
}
