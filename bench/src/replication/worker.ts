import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

/** A command that takes longer has lost its way. */
const ANSWER_MS_MAX = 300_000;

/** Another process of a measurement; what it can do stands in the file that it runs, `worker-main.ts` if not another. */
export class Worker {
  readonly #child: ChildProcess;
  readonly #answerMsMax: number;

  constructor(file: URL = new URL("worker-main.js", import.meta.url), answerMsMax: number = ANSWER_MS_MAX) {
    this.#answerMsMax = answerMsMax;
    this.#child = fork(fileURLToPath(file), { execArgv: ["--expose-gc"] });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** One command at a time; the answer is what its function returns. */
  async ask<Answer>(command: string, parameters: object = {}): Promise<Answer> {
    this.#child.send({ command, parameters });
    const ended = new AbortController();
    const timer = setTimeout(() => this.#child.kill(), this.#answerMsMax).unref();
    const exited = once(this.#child, "exit", { signal: ended.signal }).then(([status, signal]) => {
      throw new Error(`the other process ended with ${String(signal ?? status)} at ${command}`);
    });
    const answered = once(this.#child, "message", { signal: ended.signal });
    const [answer] = (await Promise.race([answered, exited])) as [{ result?: Answer; error?: string }];
    clearTimeout(timer);
    exited.catch(() => undefined);
    ended.abort();
    if (answer.error !== undefined) throw new Error(`the other process failed: ${answer.error}`);
    return answer.result as Answer;
  }

  /** Ends it as a crash would. */
  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await exited;
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}
