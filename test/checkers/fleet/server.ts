import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { COPPICE, adopt } from "../../harness/children.ts";
import type { Report } from "../../harness/report.ts";
import { LoopbackProxy } from "../../support/loopback-proxy.ts";
import { postgresUrl } from "../../support/postgres-server.ts";

export const TOKEN = "t".repeat(43);

/** No fault of this checker damages data, so none of these may be logged. */
const ALARMS = [
  "CORRUPT",
  "GROUP_DEGRADED",
  "STORAGE_DAMAGED",
  "DOT_CONFLICT",
  "INTERNAL",
  "FLEET_LOST",
  "INCARNATION_REUSED",
];
const STARTS_MAX = 1000;
const END_MS_MAX = 120_000;

interface LogLine {
  readonly event?: string;
  readonly url?: string;
  readonly code?: string;
  readonly level?: string;
  readonly message?: string;
}

/** `coppice start --fleet`, with its own way to the database and a supervisor that starts it again. */
export class Server {
  readonly name: string;
  readonly toDatabase: LoopbackProxy;
  /** Of its HTTP API, while it is ready. */
  port: number | undefined;
  /** How the process must end, once the checker has told it to: by this signal, or with this status. */
  #expectedEnd: "SIGKILL" | 0 | undefined;
  #lastError = "";
  #isCutOff = false;
  readonly #report: Report;
  /** The file with all that its processes have printed. */
  readonly #log: string;
  #child: ChildProcess | undefined;
  #isStopped = false;
  #supervised: Promise<void> = Promise.resolve();

  private constructor(name: string, toDatabase: LoopbackProxy, folder: string, report: Report) {
    this.name = name;
    this.toDatabase = toDatabase;
    this.#report = report;
    this.#log = join(folder, `${name}.log`);
  }

  get isReady(): boolean {
    return this.port !== undefined && this.#expectedEnd === undefined;
  }

  static async start(
    name: string,
    databasePort: () => number,
    flags: readonly string[],
    folder: string,
    report: Report,
  ): Promise<Server> {
    const toDatabase = await LoopbackProxy.open(0, () => (server.#isCutOff ? undefined : databasePort()));
    const server: Server = new Server(name, toDatabase, folder, report);
    server.#supervised = server.#supervise(["start", "--fleet", postgresUrl(toDatabase.port), ...flags]);
    return server;
  }

  async #supervise(args: readonly string[]): Promise<void> {
    for (let starts = 0; starts < STARTS_MAX && !this.#isStopped; starts++) {
      const env = { ...process.env, COPPICE_TOKEN: TOKEN };
      const child = adopt(spawn(process.execPath, [COPPICE, ...args], { env, detached: true }));
      [this.#child, this.#expectedEnd, this.#lastError] = [child, undefined, ""];
      for (const input of [child.stdout, child.stderr])
        createInterface({ input }).on("line", (line) => this.#read(line));
      const [status, signal] = (await once(child, "close")) as [number | null, string | null];
      this.port = undefined;
      if (this.#isStopped) return;
      if ((signal ?? status) !== this.#expectedEnd) {
        const when = this.#expectedEnd === 0 ? "after SIGTERM" : "by itself";
        this.#report.violation("EXITED", `${this.name} ended ${when} with ${signal ?? status}${this.#lastError}`);
      }
      this.#report.count("exits", signal ?? `(status ${status})`);
      this.#report.note(`${this.name} ended with ${signal ?? status}`);
      await sleep(300);
    }
  }

  #read(line: string): void {
    appendFileSync(this.#log, `${line}\n`);
    if (!line.startsWith("{")) return this.#report.violation("CRASHED", `${this.name} printed: ${line}`);
    const { event, url, code, level, message } = JSON.parse(line) as LogLine;
    if (event === "ready" && url !== undefined) this.port = Number(new URL(url).port);
    if (level === "error") this.#lastError = `; its last error: ${message}`;
    if (code === undefined) return;
    if (ALARMS.includes(code)) this.#report.violation("ALARM", `${this.name} logged ${code}: ${message}`);
    if (level === "info") return;
    this.#report.count("notices", code);
    this.#report.note(`${this.name} reports ${code}: ${message}`);
  }

  signal(signal: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    if (signal === "SIGKILL") this.#expectedEnd = signal;
    this.#child?.kill(signal);
    if (signal === "SIGKILL") this.port = undefined;
  }

  /** Stops the process as a deploy does. It must end cleanly. */
  terminate(): Promise<void> {
    this.#expectedEnd = 0;
    return this.#end("SIGTERM");
  }

  /** Ends the process as if it had failed. */
  fail(): Promise<void> {
    return this.#end("SIGKILL");
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    if (this.#child?.kill(signal) === true)
      await once(this.#child, "close", { signal: AbortSignal.timeout(END_MS_MAX) });
  }

  /** Ends its connections to the database, and refuses new ones for a time. */
  async cutOff(ms: number): Promise<void> {
    this.#isCutOff = true;
    this.toDatabase.reset();
    await sleep(ms);
    this.#isCutOff = false;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.signal("SIGKILL");
    await this.#supervised;
    await this.toDatabase.close();
  }
}
