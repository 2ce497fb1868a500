import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { COPPICE, adopt } from "../../../harness/children.ts";
import type { Report } from "../../../harness/report.ts";
import { until, within } from "../../../harness/waiting.ts";

/** A local token that all daemons share, as under the Kubernetes manifest. */
export const ADMIN_TOKEN = "t".repeat(43);
/** Only for hangs. */
const WAIT_MS_MAX = 120_000;
const REQUEST_MS_MAX = 60_000;

export interface Answer {
  /** 0 if there was no response. */
  readonly status: number;
  readonly avoid: string | undefined;
  readonly body: Readonly<Record<string, unknown>>;
}

/** The place of a member: `coppice start` on fixed ports, with a disk that can be replaced. */
export class Daemon {
  readonly name: string;
  readonly url: string;
  readonly peerPort: number;
  peerId = "";
  /** When its newest empty successor began to serve. Infinity until it does, and 0 if there is none. */
  replacedMs = 0;
  readonly #folder: string;
  readonly #report: Report;
  #disks = 1;
  /** Undefined once the checker has told the process to end. */
  #child: ChildProcess | undefined;

  constructor(name: string, ports: { http: number; peers: number }, folder: string, report: Report) {
    this.name = name;
    this.url = `http://127.0.0.1:${ports.http}`;
    this.peerPort = ports.peers;
    this.#folder = folder;
    this.#report = report;
  }

  /** The name of its present data directory, and of the member that lives there. */
  get storage(): string {
    return `${this.name}-${this.#disks}`;
  }

  /** Resolves once it serves HTTP, ready or not. */
  async start(flags: readonly string[]): Promise<void> {
    const { storage } = this;
    const own = ["--data", join(this.#folder, storage), "--name", storage, "--http", new URL(this.url).host];
    const args = [COPPICE, "start", ...own, "--listen", `/ip4/127.0.0.1/tcp/${this.peerPort}`, ...flags];
    const env = { ...process.env, COPPICE_TOKEN: ADMIN_TOKEN };
    // Detached, because a Ctrl-C in the terminal must reach only the checker, which still has to judge.
    const child = (this.#child = adopt(spawn(process.execPath, args, { env, detached: true })));
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on("line", (line) =>
        appendFileSync(join(this.#folder, `${storage}.log`), `${line}\n`),
      );
    }
    child.once("exit", (status, signal) => {
      if (this.#child !== child) return;
      this.#child = undefined;
      this.#report.violation("EXITED", `${storage} ended by itself with ${signal ?? status}`);
    });
    let id: unknown;
    const isServing = async (): Promise<boolean> => {
      id = (await this.ask("GET", "/v1/status")).body["peerId"];
      return id !== undefined;
    };
    await until(async () => this.#child !== child || (await isServing()), WAIT_MS_MAX);
    if (typeof id !== "string") throw new Error(`${storage} did not start`);
    this.peerId = id;
    this.replacedMs = Math.min(this.replacedMs, Date.now());
    this.#report.note(`${storage} serves at ${this.url}`);
  }

  async stop(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child?.kill(signal) !== true) return;
    const [status] = await within(once(child, "close"), WAIT_MS_MAX, `${signal} of ${this.storage}`);
    if (signal === "SIGTERM" && status !== 0)
      this.#report.violation("EXITED", `${this.storage} ended after SIGTERM with ${status}`);
  }

  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    this.#child?.kill(signal);
  }

  /** Kills it, and throws its disk away. */
  async discard(): Promise<void> {
    await this.stop("SIGKILL");
    rmSync(join(this.#folder, this.storage), { recursive: true });
    this.#disks++;
    this.replacedMs = Infinity;
  }

  /** A plain request, so that the checker's own view does not depend on the client that it judges. */
  async ask(method: string, path: string, json?: object): Promise<Answer> {
    const headers = { authorization: `Bearer ${ADMIN_TOKEN}`, ...(json && { "content-type": "application/json" }) };
    const signal = AbortSignal.timeout(REQUEST_MS_MAX);
    try {
      const response = await fetch(this.url + path, { method, headers, signal, body: JSON.stringify(json) ?? null });
      const body = JSON.parse((await response.text()) || "{}") as Answer["body"];
      return { status: response.status, avoid: response.headers.get("node-avoid") ?? undefined, body };
    } catch (error) {
      return { status: 0, avoid: undefined, body: { detail: String(error) } };
    }
  }
}
