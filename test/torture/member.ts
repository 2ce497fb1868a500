import type { Report } from "../harness/report.ts";
import { Subprocess } from "../harness/subprocess.ts";
import type { ProgramCalls, ProgramOptions } from "./program.ts";

const PROGRAM = new URL("program.js", import.meta.url);

type Settings = Omit<ProgramOptions, "name" | "chapter" | "ledger">;

/** A node's place in the cluster, and the process that runs there now, if any. */
export class Member {
  readonly name: string;
  readonly settings: Settings;
  #starts = 0;
  #process: Subprocess<ProgramCalls> | undefined;

  constructor(name: string, settings: Settings) {
    this.name = name;
    this.settings = settings;
  }

  get isRunning(): boolean {
    return this.#process?.isRunning === true;
  }

  get process(): Subprocess<ProgramCalls> {
    if (this.#process === undefined) throw new Error(`${this.name} has not been started`);
    return this.#process;
  }

  /** Starts a process; it writes at once. */
  start(chapter: number, ledgers: string, report: Report): void {
    const name = `${this.name}.${++this.#starts}`;
    const options: ProgramOptions = { ...this.settings, name, chapter, ledger: `${ledgers}/${name}` };
    this.#process = new Subprocess(name, PROGRAM, options, report);
  }

  /** With SIGKILL, or in good order. */
  async end(how: "kill" | "close"): Promise<void> {
    if (how === "close") await this.process.call("close");
    await this.#process?.kill();
  }
}
