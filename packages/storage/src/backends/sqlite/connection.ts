// Opens a database on a worker thread, or on this thread in a program whose bundle lacks the worker's file.
import { existsSync } from "node:fs";
import type { SqliteModule } from "./database.ts";
import { SqliteEngine } from "./engine.ts";
import { ReadErrors } from "./read-errors.ts";
import { SqliteThread } from "./thread.ts";

export type SqliteConnection = Pick<SqliteThread, "call" | "hasEnded" | "terminate">;

/** Rejects with the engine's error. */
export async function connect(path: string): Promise<SqliteConnection> {
  const worker = findWorker();
  return worker === undefined ? connectHere(path) : await SqliteThread.start(worker, path);
}

/** In a bundle, this module has the bundle's URL, and a `worker.js` next to that would be the application's. */
function findWorker(): URL | undefined {
  try {
    const own = import.meta.url;
    const worker = own.replace(/(?<=\/backends\/sqlite\/)connection(?=\.[jt]s$)/, "worker");
    return worker !== own && existsSync(new URL(worker)) ? new URL(worker) : undefined;
  } catch {
    // A CommonJS bundle has no URL.
    return undefined;
  }
}

function connectHere(path: string): SqliteConnection {
  const readErrors = new ReadErrors(path);
  // Bundlers leave this call alone, unlike an import.
  const engine = readErrors.run(() => new SqliteEngine(process.getBuiltinModule("node:sqlite") as SqliteModule, path));
  let hasEnded = false;
  return {
    get hasEnded() {
      return hasEnded;
    },
    async call(method, ...args) {
      // A loop of awaited writes must not starve timers and sockets.
      await new Promise((resolve) => setImmediate(resolve));
      const task = engine[method as keyof SqliteEngine] as (...values: unknown[]) => unknown;
      const result = readErrors.run(() => task.apply(engine, args), engine);
      hasEnded ||= method === "close";
      return result as never;
    },
    async terminate() {
      if (!hasEnded) engine.close();
      hasEnded = true;
    },
  };
}
