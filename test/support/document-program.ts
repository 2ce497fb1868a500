import { spawnSync } from "node:child_process";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { inspect } from "node:util";
import { vi } from "vitest";
import { snippetsOf } from "./snippets.ts";

const root = join(import.meta.dirname, "..", "..");

/** The pages whose TypeScript examples form one program. */
export const PROGRAM_PAGES: readonly string[] = [
  "guides/recovery.md",
  "guides/consistency.md",
  "guides/cluster-jobs.md",
  "guides/access.md",
  "guides/validation.md",
  "guides/feeds.md",
  "guides/history.md",
  "guides/tables.md",
  "reference/files.md",
  "guides/maps.md",
  "guides/editors.md",
  "guides/storage.md",
  "reference/nodes.md",
  "reference/yjs-clients.md",
  "guides/attachments.md",
  "guides/undo.md",
  "guides/encryption.md",
  "guides/peer-apps.md",
  "operations/relays.md",
  "guides/from-elixir.md",
  "guides/frameworks.md",
];

/** The output that the comments after `console.log` promise. */
function promisedBy(program: string): string[] {
  return [...program.matchAll(/console\.log\(.*\);[ \t]*\/\/[ \t]*(.+)$/gm)].map(([, comment = ""]) => comment);
}

/** The TypeScript examples of a page that name no file, joined. */
async function programOf(page: string): Promise<string> {
  const parts = snippetsOf(`docs/${page}`).filter(({ language, file }) => language === "ts" && file === undefined);
  return parts.map(({ code }) => code).join("\n");
}

/** Runs `fn` in a folder of its own, from which packages are found. */
async function inFolder<Result>(name: string, fn: (folder: string) => Promise<Result>): Promise<Result> {
  const folder = join(root, "test", ".tsbuild", `${name}-${process.pid}`);
  await mkdir(folder, { recursive: true });
  try {
    return await fn(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** What the TypeScript examples of a page print, which are one program, and what their comments say that they print. */
export async function runDocument(
  page: string,
  prepare?: (folder: string) => Promise<void>,
): Promise<{ readonly printed: string[]; readonly promised: string[] }> {
  return await runProgram(basename(page), await programOf(page), prepare);
}

/** What a program prints in an empty folder, and what its comments say that it prints. */
export async function runProgram(
  name: string,
  program: string,
  prepare?: (folder: string) => Promise<void>,
): Promise<{ readonly printed: string[]; readonly promised: string[] }> {
  const promised = promisedBy(program);
  const printed: string[] = [];
  const log = vi.spyOn(console, "log").mockImplementation((...words: unknown[]) => {
    printed.push(words.map((word) => (typeof word === "string" ? word : inspect(word))).join(" "));
  });
  try {
    await inFolder(name, async (folder) => {
      const file = join(folder, "program.ts");
      await writeFile(file, program);
      await prepare?.(folder);
      // Some keep data where they run.
      process.chdir(folder);
      await import(file);
    });
  } finally {
    process.chdir(root);
    log.mockRestore();
  }
  return { printed, promised };
}

/** What the compiler says of the examples of pages, as of a program of a user. */
export async function compileDocuments(pages: readonly string[]): Promise<string> {
  const programs = pages.map(async (page) => [basename(page, ".md"), await programOf(page)] as const);
  return await compilePrograms(new Map(await Promise.all(programs)));
}

/** What the compiler says of programs, by their names. */
export async function compilePrograms(programs: ReadonlyMap<string, string>): Promise<string> {
  return await inFolder("documents", async (folder) => {
    const files = [...programs.keys()].map((name) => `${name}.ts`);
    for (const [name, program] of programs) await writeFile(join(folder, `${name}.ts`), program);
    const compilerOptions = {
      target: "es2023",
      module: "nodenext",
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      lib: ["es2024", "esnext.disposable"],
      types: ["node"],
    };
    await writeFile(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files }));
    const compiler = join(root, "node_modules/typescript/bin/tsc");
    const { stdout, stderr } = spawnSync(process.execPath, [compiler, "-p", folder], { encoding: "utf8" });
    return stdout + stderr;
  });
}
