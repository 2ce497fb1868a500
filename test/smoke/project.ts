// A user's project outside this repository, with the packed package installed, and the programs that run in it.
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { pack, stage } from "../../scripts/stage.mjs";

const root = join(import.meta.dirname, "../..");
const kept = process.env["COPPICE_SMOKE_DIRECTORY"];

export const project = kept ?? mkdtempSync(join(tmpdir(), "coppice-smoke-"));

/** No telemetry and no update checks. Vitest's variables would put Next.js and React into test mode. */
export const environment = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(VITEST|NODE_ENV$|TEST$)/.test(name))),
  BUN_ENABLE_CRASH_REPORTING: "0",
  DENO_NO_UPDATE_CHECK: "1",
  DO_NOT_TRACK: "1",
  NEXT_IGNORE_INCORRECT_LOCKFILE: "1",
  NEXT_TELEMETRY_DISABLED: "1",
  NO_COLOR: "1",
  npm_config_audit: "false",
  npm_config_fund: "false",
  npm_config_update_notifier: "false",
};

/** Runs a program in the project and returns all its output. Rejects with that output if the program fails. */
export async function run(program: string, ...args: string[]): Promise<string> {
  const options = { cwd: project, env: environment, timeout: 840_000, maxBuffer: 2 ** 26 };
  try {
    const { stdout, stderr } = await promisify(execFile)(program, args, options);
    return stdout + stderr;
  } catch (cause) {
    const { message, stdout = "" } = cause as Error & { readonly stdout?: string };
    throw new Error(`${message}\n${stdout}`, { cause });
  }
}

/** The path of a command that the project has installed. */
export const bin = (name: string): string => join(project, "node_modules/.bin", name);

/** Writes the code block of a documentation page that contains `marker` to a file of the project. */
export function copyExample(page: string, marker: string, file: string): void {
  const blocks = readFileSync(join(root, "docs", page), "utf8").matchAll(/^```\w+\n(.*?)^```$/gms);
  const code = [...blocks].map(([, block = ""]) => block).find((block) => block.includes(marker));
  if (code === undefined) throw new Error(`docs/${page} has no example with ${marker}`);
  writeFileSync(join(project, file), code);
}

export async function install(): Promise<void> {
  const staged = join(project, ".packed");
  for (const name of [".packed", ".next", "data", "node_modules/coppice"]) {
    rmSync(join(project, name), { recursive: true, force: true });
  }
  mkdirSync(staged, { recursive: true });
  cpSync(join(import.meta.dirname, "project"), project, { recursive: true });
  const tarball = pack(await stage(staged), project);
  rmSync(staged, { recursive: true });
  await run("npm", "install", "--prefer-offline", tarball);
}

export function remove(): void {
  if (kept === undefined) rmSync(project, { recursive: true, force: true, maxRetries: 3 });
}
