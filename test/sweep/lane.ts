// Runs cases one after the other in a worker, and replaces that after a crash or a violation.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { adopt } from "../harness/children.ts";
import type { Finding } from "../harness/report.ts";
import type { EngineName } from "./engines.ts";
import { type Case, NOTHING_DONE, type Outcome } from "./scenario.ts";
import { ShimControl } from "./shim.ts";
import type { Message, Request } from "./worker.ts";

/** For a worker whose thread is blocked, and which therefore cannot notice a hang itself. */
const REQUEST_MS = 120_000;

export interface LaneEnvironment {
  readonly folder: string;
  readonly shim: string;
  readonly patienceMs: number;
}

export interface Result {
  readonly calls: number;
  /** The call that failed first; empty if the scenario had too few. */
  readonly failed: string;
  readonly findings: readonly Finding[];
}

export class Lane {
  readonly #environment: LaneEnvironment;
  readonly #root: string;
  readonly #control: ShimControl;
  #worker: ChildProcess | undefined;
  #errorOutput = "";

  constructor(environment: LaneEnvironment) {
    this.#environment = environment;
    this.#root = join(environment.folder, "root");
    mkdirSync(this.#root, { recursive: true });
    this.#control = new ShimControl(join(environment.folder, "control"));
  }

  async makeSeed(engine: EngineName, seed: string): Promise<void> {
    this.#clear();
    const [finding] = await this.#ask({ task: "seed", engine, seed });
    if (finding !== undefined) throw new Error(`cannot prepare ${engine}: ${finding[1]}`);
  }

  async run(own: Case, seed: string): Promise<Result> {
    this.#clear();
    cpSync(seed, join(this.#root, "data"), { recursive: true });
    let outcome = NOTHING_DONE;
    this.#control.start(own);
    const request = { task: "run", case: own, patienceMs: this.#environment.patienceMs } as const;
    const ends = await this.#ask(request, (change) => (outcome = { ...outcome, ...change }));
    // A call that still runs must not finish on the healed disk.
    if (outcome.findings.some(([kind]) => kind === "HUNG")) await this.stop();
    const { calls, failed } = this.#control.stop();
    const isKilled = own.error === "KILL" && failed !== "";
    const judged = await this.#ask({ task: "judge", engine: own.engine, outcome });
    const findings = [...(isKilled ? [] : ends), ...outcome.findings, ...judged];
    if (findings.length > 0) await this.stop();
    return { calls, failed, findings };
  }

  async stop(): Promise<void> {
    if (this.#worker?.kill("SIGKILL") === true) await once(this.#worker, "close");
  }

  #clear(): void {
    for (const name of ["data", "restored"]) rmSync(join(this.#root, name), { recursive: true, force: true });
  }

  #ask(request: Request, onChange?: (change: Partial<Outcome>) => void): Promise<readonly Finding[]> {
    const worker = (this.#worker ??= this.#start());
    this.#errorOutput = "";
    return new Promise((resolve) => {
      const end = (findings: readonly Finding[]): void => {
        clearTimeout(timer);
        worker.off("message", onMessage).off("close", onClose);
        resolve(findings);
      };
      const onMessage = (message: Message): void =>
        "change" in message ? onChange?.(message.change) : end(message.findings);
      const onClose = (status: number | null, signal: string | null): void => {
        const reason = /^.*(Error|[Aa]ssert|free\(\)|malloc).*$/m.exec(this.#errorOutput)?.[0] ?? this.#errorOutput;
        end([[worker.killed ? "HUNG" : "CRASHED", `the process ended with ${signal ?? status}: ${reason}`]]);
      };
      const timer = setTimeout(() => worker.kill("SIGKILL"), REQUEST_MS);
      worker.on("message", onMessage).on("close", onClose);
      // "close" reports a worker that has ended.
      worker.send(request, () => undefined);
    });
  }

  #start(): ChildProcess {
    const { shim } = this.#environment;
    const worker = fork(new URL("worker.js", import.meta.url), {
      execArgv: ["--no-warnings"],
      env: { ...process.env, LD_PRELOAD: shim, SWEEP_ROOT: this.#root, SWEEP_CONTROL: this.#control.path },
      serialization: "advanced",
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    worker.stderr?.on("data", (chunk: Buffer) => (this.#errorOutput += chunk.toString()));
    worker.once("close", () => (this.#worker = undefined));
    return adopt(worker);
  }
}
