// The processes and the directory of one system in one job, and what the processes cost, as Linux counts it.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "../replication/worker.ts";
import { cpuMsOf } from "../servers.ts";
import { timed } from "../stores/rounds.ts";
import { Scratch } from "./scratch.ts";

export const SYSTEMS = ["coppice", "hyperblobs", "syncthing", "floor"] as const;
export type SystemName = (typeof SYSTEMS)[number];

export interface Cost {
  readonly ms: number;
  readonly cpuMs: number;
  readonly writtenBytes: number;
  /** Of the larger process, since its start. */
  readonly peakBytes: number;
}

export interface Process {
  readonly pid: number;
  kill(): Promise<void>;
}

function fieldOf(pid: number, file: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, "m").exec(readFileSync(`/proc/${pid}/${file}`, "utf8"))?.[1]);
}

export class Stage implements AsyncDisposable {
  readonly system: SystemName;
  /** A step that takes longer has failed. */
  readonly timeoutMs: number;
  readonly #scratch = new Scratch();
  readonly #running: Process[] = [];
  /** `kill` sends its signal at once, so it also works during an exit. */
  readonly #killAll = (): Promise<unknown> => Promise.all(this.#running.splice(0).map((each) => each.kill()));
  readonly #onExit = (): void => void this.#killAll();

  constructor(system: SystemName, scale: number) {
    this.system = system;
    this.timeoutMs = 600_000 * Math.max(1, scale);
    process.prependOnceListener("exit", this.#onExit);
  }

  path(name: string): string {
    return join(this.#scratch.path, name);
  }

  add(started: Process): void {
    this.#running.push(started);
  }

  /** Resolves to a new process for an end, once it has loaded its modules. */
  async start(): Promise<Worker> {
    const worker = new Worker(new URL(`${this.system}-main.js`, import.meta.url), this.timeoutMs);
    this.add(worker);
    // Every command gets an answer.
    await worker.ask("nothing");
    return worker;
  }

  /** Closes the ends in the reverse order of their start, so that a client closes before its server. */
  async #closeEnds(): Promise<void> {
    for (const each of this.#running.toReversed()) if (each instanceof Worker) await each.ask("close");
  }

  /** Ends all processes, and keeps their data. */
  async stop(): Promise<void> {
    await this.#closeEnds();
    await this.#killAll();
  }

  /** Measures `work` and ends all processes. All figures but the time include the closing, so that postponed work counts. */
  async measure(work: () => Promise<unknown>): Promise<Cost> {
    const pids = this.#running.map(({ pid }) => pid);
    const total = (read: (pid: number) => number): number => pids.reduce((sum, pid) => sum + read(pid), 0);
    const written = (pid: number): number => fieldOf(pid, "io", "write_bytes");
    const [cpuMs, writtenBytes] = [total(cpuMsOf), total(written)];
    const ms = await timed(work);
    await this.#closeEnds();
    const peakBytes = 1024 * Math.max(...pids.map((pid) => fieldOf(pid, "status", "VmHWM")));
    const cost = { ms, cpuMs: total(cpuMsOf) - cpuMs, writtenBytes: total(written) - writtenBytes, peakBytes };
    await this.#killAll();
    return cost;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    process.off("exit", this.#onExit);
    await this.#killAll();
    this.#scratch[Symbol.dispose]();
  }
}
