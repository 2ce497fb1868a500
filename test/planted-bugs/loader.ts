// A module loader hook that plants one fault. Runs on the loader's own thread.
import type { PlantedBug } from "./bugs.ts";

export interface Planting extends PlantedBug {
  /** The changed module creates this file at its end, which proves that it was loaded and is valid. */
  readonly markFile?: string;
}

let planted: Planting | undefined;

export function initialize(bug: Planting): void {
  planted = bug;
}

interface Loaded {
  readonly format: string;
  readonly source: string | Uint8Array;
}

export async function load(
  url: string,
  context: unknown,
  nextLoad: (url: string, context: unknown) => Promise<Loaded>,
): Promise<Loaded> {
  const loaded = await nextLoad(url, context);
  if (planted === undefined || !url.endsWith(`/${planted.file}`)) return loaded;
  const { source } = loaded;
  const text = typeof source === "string" ? source : new TextDecoder().decode(source);
  return { ...loaded, source: plant(text, planted) + markingCode(planted) };
}

function markingCode({ markFile }: Planting): string {
  if (markFile === undefined) return "";
  return `\nimport { writeFileSync as markPlanted } from "node:fs"; markPlanted(${JSON.stringify(markFile)}, "");`;
}

/** The text with the fault in it. Throws when its place is not there exactly once. */
export function plant(text: string, { name, file, find, replace }: PlantedBug): string {
  const times = text.split(find).length - 1;
  if (times === 1) return text.replace(find, () => replace);
  throw new Error(
    `planted bug "${name}": its place is ${times} times in ${file}. Update the bug in test/planted-bugs. ` +
      "A bug that names a scripted test may be retired instead when its place moves, because it has proved that test once.",
  );
}
