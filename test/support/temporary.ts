import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A new directory, removed when the test that asked for it has finished and its processes are gone. */
export function temporaryDirectory(name: string): string {
  const path = mkdtempSync(join(tmpdir(), `coppice-${name}-`));
  onTestFinished(() => removeDirectory(path));
  return path;
}

/** Removes a directory that a stopping process or its children may still write to. */
export function removeDirectory(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true, maxRetries: 8 });
}
