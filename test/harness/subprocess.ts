import { type ChildProcess, fork } from "node:child_process";
import { adopt } from "./children.ts";
import type { Report } from "./report.ts";
import type { Answer, Call, Calls } from "./serve.ts";
import { within } from "./waiting.ts";

const ANSWER_MS_MAX = 180_000;

/** The process ended before it answered, so the call may have had its effect or not. */
export class EndedError extends Error {}

/** A program that uses `serve`, in a process of its own. It is a violation if the process ends by itself. */
export class Subprocess<Offered extends Calls<Offered>> {
  readonly #name: string;
  readonly #report: Report;
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  readonly #waiting = new Map<number, { resolve(result: unknown): void; reject(error: Error): void }>();
  #lastCall = 0;
  #isRunning = true;
  #isExpectedToEnd = false;

  constructor(name: string, program: URL, options: unknown, report: Report, variables?: NodeJS.ProcessEnv) {
    this.#name = name;
    this.#report = report;
    // Detached, because a Ctrl-C in the terminal must reach only the parent, which still has to judge.
    this.#child = adopt(
      fork(program, [JSON.stringify(options)], {
        execArgv: [],
        env: { ...process.env, ...variables },
        detached: true,
        stdio: ["ignore", "ignore", "pipe", "ipc"],
      }),
    );
    let stderr = "";
    this.#child.stderr?.setEncoding("utf8").on("data", (text: string) => (stderr = (stderr + text).slice(-2000)));
    this.#child.on("message", (answer) => this.#take(answer as Answer));
    this.#ended = new Promise((resolve) => {
      this.#child.once("close", (status, signal) => {
        this.#isRunning = false;
        if (!this.#isExpectedToEnd) report.violation("CRASHED", `${name} ended with ${signal ?? status}: ${stderr}`);
        for (const { reject } of this.#waiting.values()) reject(new EndedError(`${name} has ended`));
        resolve();
      });
    });
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Calls a function of the program, as soon as that has started. */
  call<Name extends keyof Offered & string>(
    name: Name,
    ...args: Parameters<Offered[Name]>
  ): Promise<Awaited<ReturnType<Offered[Name]>>> {
    if (!this.#isRunning) return Promise.reject(new EndedError(`${this.#name} has ended`));
    const call: Call = { id: ++this.#lastCall, name, args };
    const answer = new Promise<Awaited<ReturnType<Offered[Name]>>>((resolve, reject) => {
      this.#waiting.set(call.id, { resolve, reject });
    });
    // If sending fails, the process has ended, and that rejects the call.
    this.#child.send(call, () => undefined);
    return within(answer, ANSWER_MS_MAX, `${name} of ${this.#name}`);
  }

  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    this.#child.kill(signal);
  }

  async kill(): Promise<void> {
    this.#isExpectedToEnd = true;
    this.#child.kill("SIGKILL");
    await this.#ended;
  }

  #take(answer: Answer): void {
    if ("notice" in answer) {
      this.#report.count("notices", answer.notice);
      this.#report.note(`${this.#name} reports ${answer.notice}: ${answer.message}`);
      return;
    }
    const waiting = this.#waiting.get(answer.id);
    this.#waiting.delete(answer.id);
    if ("error" in answer) waiting?.reject(new Error(`${this.#name}: ${answer.error}`));
    else waiting?.resolve(answer.result);
  }
}
