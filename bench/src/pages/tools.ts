// What the benchmark needs from outside the workspace.
import { PEERS_FOLDER } from "../peers/system.ts";
import type { Issue } from "./issues.ts";

export interface Tools {
  /** The chunks of a program, as Vite builds them by default. */
  bundle(program: string, postBanner?: string): Promise<string[]>;
  serveYjs(name: string, rows: readonly Issue[]): Promise<{ readonly address: string; close(): void }>;
}

export async function loadTools(): Promise<Tools> {
  return ((await import(new URL("pages/tools.mjs", PEERS_FOLDER).href)) as { tools: Tools }).tools;
}
