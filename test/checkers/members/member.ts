import type { Report } from "../../harness/report.ts";
import { Subprocess } from "../../harness/subprocess.ts";
import { Turns } from "../../harness/waiting.ts";
import type { LoopbackProxy } from "../../support/loopback-proxy.ts";
import type { MemberCalls, ProgramOptions } from "./program.ts";

const PROGRAM = new URL("program.js", import.meta.url);

/** A place in the cluster, with its port, its links, and the process that runs there now. */
export class Member {
  readonly name: string;
  readonly port: number;
  readonly links: LoopbackProxy[] = [];
  /** The addresses that it dials. */
  readonly peers: string[] = [];
  /** Faults take turns on a member, so that none finds it stopped by another. */
  readonly turns: Turns = new Turns();
  /** The name of the data directory that it runs on. */
  storage: string;
  /** A second directory with the same identity, which is offline meanwhile. */
  spare: string | undefined;
  /** Whether it takes writes. After a start, it is first checked alone. */
  isReady = false;
  #isolations = 0;
  #process: Subprocess<MemberCalls> | undefined;

  constructor(name: string, port: number) {
    this.name = name;
    this.port = port;
    this.storage = name;
  }

  get process(): Subprocess<MemberCalls> {
    if (this.#process === undefined) throw new Error(`${this.name} has not been started`);
    return this.#process;
  }

  get isAlone(): boolean {
    return this.#isolations > 0;
  }

  start(options: Omit<ProgramOptions, "listen" | "peers">, report: Report, variables?: NodeJS.ProcessEnv): void {
    const all: ProgramOptions = { ...options, listen: `/ip4/127.0.0.1/tcp/${this.port}`, peers: this.peers };
    this.#process = new Subprocess(this.storage, PROGRAM, all, report, variables);
  }

  async kill(): Promise<void> {
    this.isReady = false;
    await this.#process?.kill();
  }

  /** Stops it in good order. */
  async close(): Promise<void> {
    this.isReady = false;
    await this.process.call("close");
    await this.kill();
  }

  /** Ends its connections, and refuses new ones while `task` runs. */
  async alone<Result>(task: () => Promise<Result>): Promise<Result> {
    this.#isolations++;
    for (const link of this.links) link.reset();
    try {
      return await task();
    } finally {
      this.#isolations--;
    }
  }
}
