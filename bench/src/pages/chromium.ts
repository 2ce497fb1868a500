// Traces pages in Chromium without attaching to them. Under an inspector, every stack trace makes V8 parse code again.
import { type ChildProcess, spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { existsSync, mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import type { Readable, Writable } from "node:stream";

/** Nothing but what the page asks for. */
const FLAGS = [
  "--headless",
  "--remote-debugging-pipe",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--disable-dev-shm-usage",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-component-extensions-with-background-pages",
  "--disable-extensions",
  "--disable-features=MediaRouter,NetworkTimeServiceQuerying,OptimizationHints",
  "--disable-field-trial-config",
  "--disable-sync",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

export interface TraceEvent {
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  /** The start and the thread's CPU time, in microseconds. */
  readonly ts: number;
  readonly tdur?: number;
}

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: unknown;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

export class Chromium {
  readonly #directory = mkdtempSync(join(tmpdir(), "coppice-bench-"));
  readonly #process: ChildProcess;
  /** Events by their method, and replies by their id. */
  readonly #messages = new EventEmitter();
  #lastId = 0;

  constructor() {
    this.#process = spawn(findChromium(), [...FLAGS, `--user-data-dir=${this.#directory}`, "about:blank"], {
      stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"],
    });
    let rest = "";
    (this.#process.stdio[4] as Readable).setEncoding("utf8").on("data", (text: string) => {
      const texts = (rest + text).split("\0");
      rest = texts.pop() ?? "";
      for (const message of texts.map((each) => JSON.parse(each) as Message))
        this.#messages.emit(message.method ?? String(message.id), message);
    });
  }

  async #call(method: string, params: object = {}): Promise<unknown> {
    const id = ++this.#lastId;
    (this.#process.stdio[3] as Writable).write(`${JSON.stringify({ id, method, params })}\0`);
    const [{ result, error }] = (await once(this.#messages, String(id))) as [Message];
    if (error !== undefined) throw new Error(`${method}: ${error.message}`);
    return result;
  }

  /** Opens a tab, and closes it when `done` resolves. */
  async visit(url: string, done: Promise<unknown>): Promise<void> {
    const target = (await this.#call("Target.createTarget", { url })) as object;
    await done;
    await this.#call("Target.closeTarget", target);
  }

  /** Ending a trace takes seconds, so one covers many visits. */
  async trace(visits: () => Promise<void>, more: readonly string[] = []): Promise<TraceEvent[]> {
    const events: TraceEvent[][] = [];
    const collect = ({ params }: Message): number => events.push((params as { value: TraceEvent[] }).value);
    this.#messages.on("Tracing.dataCollected", collect);
    const traceConfig = { includedCategories: ["toplevel", "blink.user_timing", ...more], excludedCategories: ["*"] };
    await this.#call("Tracing.start", { traceConfig });
    await visits();
    await Promise.all([once(this.#messages, "Tracing.tracingComplete"), this.#call("Tracing.end")]);
    this.#messages.off("Tracing.dataCollected", collect);
    return events.flat();
  }

  async close(): Promise<void> {
    await Promise.all([once(this.#process, "exit"), this.#call("Browser.close")]);
    await rm(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** For each page in the order of the visits: the CPU time of its main thread, up to the end of the task that has set a mark. */
export function cpuMsUntil(events: readonly TraceEvent[], name: string): number[] {
  const marks = events.filter((event) => event.name === name).sort((a, b) => a.ts - b.ts);
  if (new Set(marks.map(({ pid }) => pid)).size < marks.length) throw new Error("two pages have shared a process");
  const tasks = events.filter((event) => event.name.endsWith("RunTask"));
  return marks.map(({ pid, tid, ts }) =>
    tasks
      .filter((task) => task.pid === pid && task.tid === tid && task.ts <= ts)
      .reduce((sum, { tdur = 0 }) => sum + tdur / 1000, 0),
  );
}

function findChromium(): string {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const names = ["chromium", "chromium-browser", "google-chrome"];
  const paths = names.flatMap((name) => folders.map((folder) => join(folder, name)));
  const found = process.env["CHROMIUM_PATH"] ?? paths.find((path) => existsSync(path));
  if (found === undefined) throw new Error("no Chromium found: install it, or set CHROMIUM_PATH to its executable");
  return found;
}
