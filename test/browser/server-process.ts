// A web server in a process of its own, which can be killed and started again on its port.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";

export class ServerProcess {
  /** The first address that it has printed. */
  url = "http://127.0.0.1:0/";
  errors = "";
  readonly #args: readonly string[];
  readonly #cwd: string;
  readonly #environment: NodeJS.ProcessEnv;
  #child: ChildProcess | undefined;

  /** `args`: of Node.js. The program takes its port from `PORT`. */
  constructor(args: readonly string[], cwd: string, environment: NodeJS.ProcessEnv = {}) {
    this.#args = args;
    this.#cwd = cwd;
    this.#environment = environment;
  }

  async start(...more: string[]): Promise<void> {
    const env = { ...process.env, NODE_ENV: "production", ...this.#environment, PORT: new URL(this.url).port };
    const child = (this.#child = spawn(process.execPath, [...this.#args, ...more], { cwd: this.#cwd, env }));
    child.stderr.on("data", (bytes) => (this.errors += String(bytes)));
    this.url = await new Promise((resolve, reject) => {
      child.stdout.on("data", (bytes) =>
        String(bytes)
          .match(/https?:\/\/(?:localhost|127\.0\.0\.1)\S+/g)
          ?.forEach(resolve),
      );
      child.on("close", () => reject(new Error(`the server has ended: ${this.errors}`)));
    });
  }

  async kill(): Promise<void> {
    if (this.#child?.kill("SIGKILL") === true) await once(this.#child, "close");
  }
}
