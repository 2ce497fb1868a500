// What a scenario needs of a browser, in the terms that Playwright and WebDriver have in common.
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

/** For hangs only: a busy machine can take longer than the 30 s that the drivers allow an action. */
export const ACTION_TIMEOUT_MS = 120_000;

export interface Tab {
  /** Returns the value of an expression, after awaiting it. The value must survive JSON. */
  evaluate<Result>(expression: string): Promise<Result>;
  /** Waits for an element and clicks it. `selector` is CSS, or XPath if it starts with `//`. */
  click(selector: string): Promise<void>;
  /** Presses keys in the focused element; `\n` is Enter. */
  type(keys: string): Promise<void>;
  goto(url: string): Promise<void>;
  back(): Promise<void>;
  reload(): Promise<void>;
  close(): Promise<void>;
  /** Ends the tab's process without notifying the page. Only in Chromium. */
  crash?(): Promise<void>;
  /** Clears the origin's data as the browser's settings do, which closes its databases by force. Only in Chromium. */
  clearSiteData?(): Promise<void>;
}

/** One browser with its own storage and network. */
export interface Device {
  /** Uncaught errors and unhandled rejections of all its pages. */
  readonly errors: readonly string[];
  open(url: string): Promise<Tab>;
  setOffline(isOffline: boolean): Promise<void>;
  /** Closes all tabs, and restarts the browser if its driver can keep the storage. */
  restart(): Promise<void>;
  /** Ends the browser and deletes its storage. */
  remove(): Promise<void>;
}

/** Returns the program that the environment variable names, or else the first of `names` on the PATH. */
export function findProgram(names: readonly string[], variable?: string): string | undefined {
  const chosen = variable && process.env[variable];
  if (chosen !== undefined && chosen !== "") {
    if (!existsSync(chosen)) throw new Error(`${variable} names no file: ${chosen}`);
    return chosen;
  }
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find((path) => existsSync(path));
}
