// What the benchmark needs from outside the workspace.
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { PEERS_FOLDER } from "../peers/system.ts";
import type { Issue } from "./issues.ts";

/** CPU time of a page's main thread, from the navigation on. */
export interface Visit {
  readonly firstRowMs: number;
  readonly allRowsMs: number;
}

export interface Browser {
  /** Opens a tab, and closes it when the page has stored all rows. */
  visit(url: string): Promise<Visit>;
  close(): Promise<void>;
}

export interface Tools {
  /** The chunks of a program, as Vite builds them by default. */
  bundle(program: string): Promise<string[]>;
  serveYjs(name: string, rows: readonly Issue[]): Promise<{ readonly address: string; close(): void }>;
  startBrowser(executable: string, directory: string): Promise<Browser>;
}

export async function loadTools(): Promise<Tools> {
  return ((await import(new URL("pages/tools.mjs", PEERS_FOLDER).href)) as { tools: Tools }).tools;
}

export function findChromium(): string {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const paths = ["chromium", "chromium-browser", "google-chrome"].flatMap((name) =>
    folders.map((folder) => join(folder, name)),
  );
  const found = process.env["CHROMIUM_PATH"] ?? paths.find((path) => existsSync(path));
  if (found === undefined) throw new Error("no Chromium found: install it, or set CHROMIUM_PATH to its executable");
  return found;
}
