import { chmodSync, mkdtempSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UsageError } from "./options.ts";
import type { Report } from "./report.ts";

/**
 * Runs a program that returns a report, prints it, and exits with 0 if all holds, 1 after a violation, and 2 for a wrong
 * command line. The first SIGINT or SIGTERM aborts `signal`, so that the program still judges what it has done.
 */
export async function runCommand(main: (signal: AbortSignal) => Promise<Report>): Promise<never> {
  const stop = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"])
    process.on(name, () => (stop.signal.aborted ? process.exit(2) : stop.abort()));
  let status: number;
  try {
    const report = await main(stop.signal);
    report.print();
    status = report.violations.size === 0 ? 0 : 1;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    console.log(error.message);
    status = error.status;
  }
  await new Promise((resolve) => process.stdout.write("", resolve));
  process.exit(status);
}

/** Runs `work` in a new folder. An exception is a violation, and after any violation the folder stays, with the log. */
export async function inFolder(name: string, report: Report, work: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), `coppice-${name}-`));
  // PostgreSQL runs as another user.
  chmodSync(folder, 0o755);
  const before = report.violations.size;
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 8 });
  try {
    await work(folder);
  } catch (error) {
    if (error instanceof UsageError) return await remove().then(() => Promise.reject(error));
    report.violation("ERROR", describeError(error));
  }
  const log = report.takeLog();
  if (report.violations.size === before) return await remove();
  writeFileSync(join(folder, "log.txt"), log);
  console.log(`kept: ${folder}`);
}

export function describeError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/** The code of an error of Coppice or Node.js. */
export function codeOf(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : undefined;
}
