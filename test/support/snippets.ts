// The code blocks of the manual.
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Snippet {
  readonly language: string;
  /** The file that a comment in the first line names. */
  readonly file: string | undefined;
  readonly code: string;
}

/** `page` is a path from the root of the repository. */
export function snippetsOf(page: string): Snippet[] {
  const text = readFileSync(join(import.meta.dirname, "../..", page), "utf8");
  return Array.from(text.matchAll(/^```(\w+)\n(.*?)^```$/gms), ([, language = "", code = ""]) => ({
    language,
    file: /^(?:\/\/|<!--) ([\w.-]+\.\w+)(?: -->)?\n/.exec(code)?.[1],
    code,
  }));
}

/** The TypeScript files of a page as JavaScript, by their new names, because browsers do not strip types. */
export async function runnableFilesOf(page: string): Promise<Map<string, string>> {
  const { transformWithOxc } = await import("vite");
  const files = new Map<string, string>();
  for (const { file, code } of snippetsOf(page)) {
    if (file?.endsWith(".ts") !== true) continue;
    const stripped = await transformWithOxc(code.replaceAll('.ts";', '.js";'), file);
    files.set(file.replace(/ts$/, "js"), stripped.code);
  }
  return files;
}
