import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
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
  /** Whether the checker has told the process to end. */
  isEnding = false;
  #isCutOff = false;
  readonly #report: Report;
  #child: ChildProcess | undefined;
  #isStopped = false;
  #supervised: Promise<void> = Promise.resolve();

  private constructor(name: string, toDatabase: LoopbackProxy, report: Report) {
    this.name = name;
    this.toDatabase = toDatabase;
    this.#report = report;
  }

  static async start(
    name: string,
    databasePort: () => number,
    flags: readonly string[],
    report: Report,
  ): Promise<Server> {
    const toDatabase = await LoopbackProxy.open(0, () => (server.#isCutOff ? undefined : databasePort()));
    const server: Server = new Server(name, toDatabase, report);
    server.#supervised = server.#supervise(["start", "--fleet", postgresUrl(toDatabase.port), ...flags]);
    return server;
  }

  async #supervise(args: readonly string[]): Promise<void> {
    for (let starts = 0; starts < STARTS_MAX && !this.#isStopped; starts++) {
      const env = { ...process.env, COPPICE_TOKEN: TOKEN };
      const child = adopt(spawn(process.execPath, [COPPICE, ...args], { env, detached: true }));
      this.#child = child;
      for (const input of [child.stdout, child.stderr])
        createInterface({ input }).on("line", (line) => this.#read(line));
      const [status, signal] = (await once(child, "close")) as [number | null, string | null];
      this.port = undefined;
      if (this.#isStopped) return;
      if (!this.isEnding) this.#report.violation("EXITED", `${this.name} ended by itself with ${signal ?? status}`);
      this.isEnding = false;
      this.#report.count("exits", signal ?? `(status ${status})`);
      this.#report.note(`${this.name} ended with ${signal ?? status}`);
      await sleep(300);
    }
  }

  #read(line: string): void {
    if (!line.startsWith("{")) return this.#report.violation("CRASHED", `${this.name} printed: ${line}`);
    const { event, url, code, level, message } = JSON.parse(line) as LogLine;
    if (event === "ready" && url !== undefined) this.port = Number(new URL(url).port);
    if (code === undefined) return;
    if (ALARMS.includes(code)) this.#report.violation("ALARM", `${this.name} logged ${code}: ${message}`);
    if (level === "info") return;
    this.#report.count("notices", code);
    this.#report.note(`${this.name} reports ${code}: ${message}`);
  }

  signal(signal: NodeJS.Signals): void {
    this.isEnding ||= signal === "SIGKILL" || signal === "SIGTERM";
    this.#child?.kill(signal);
    if (signal === "SIGKILL") this.port = undefined;
  }

  /** Ends the process as if it had failed. */
  fail(): Promise<unknown> {
    this.#child?.kill("SIGKILL");
    return this.#child === undefined ? Promise.resolve() : once(this.#child, "close");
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
