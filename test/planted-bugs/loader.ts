// A module loader hook that plants one fault.
import { registerHooks } from "node:module";
import type { PlantedBug } from "./bugs.ts";

export interface Planting extends PlantedBug {
  /** The changed module creates this file at its end, which proves that it was loaded and is valid. */
  readonly markFile?: string;
}

/** Plants a bug in the modules that are loaded from now on. */
export function plantOnLoad(bug: Planting): void {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (!url.endsWith(`/${bug.file}`)) return loaded;
      const { source } = loaded;
      const text = typeof source === "string" ? source : new TextDecoder().decode(source);
      return { ...loaded, source: plant(text, bug) + markingCode(bug) };
    },
  });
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
