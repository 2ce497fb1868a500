// A machine with the unit of `packaging`, in a directory: this class does what `systemctl` and `sudo` would.
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { type Service, UNIT_VARIABLES, type Variables, mapValues, packaged, shell, startService } from "./packaging.ts";

export class SystemdHost {
  readonly root: string;
  /** Of the operator's shell. */
  readonly variables: Variables;
  #service: Service | undefined;

  constructor(root: string) {
    this.root = root;
    this.variables = { COPPICE_DATA: this.local(UNIT_VARIABLES["COPPICE_DATA"] ?? "") };
  }

  get service(): Service {
    if (this.#service === undefined) throw new Error("the service was never started");
    return this.#service;
  }

  /** A text with the machine's paths moved into the directory. */
  local(text: string): string {
    return text.replaceAll(/\/(var\/lib|var\/cache|etc)\/coppice/g, (path) => join(this.root, path));
  }

  /** Writes `node.json`, with free loopback ports and `more` settings, and the environment file. */
  async install(environment: Variables, more: object = {}): Promise<void> {
    await mkdir(this.local("/etc/coppice"), { recursive: true });
    const settings = JSON.stringify({ ...(JSON.parse(packaged("node.json")) as object), ...more })
      .replace("0.0.0.0", "127.0.0.1")
      .replaceAll(/4001|7475/g, "0");
    await writeFile(this.local("/etc/coppice/node.json"), this.local(settings));
    const lines = Object.entries(environment).map(([name, value]) => `${name}=${value}\n`);
    await writeFile(this.local("/etc/coppice/environment"), lines.join(""));
  }

  async type(command: string): Promise<{ readonly status: number | null; readonly output: string }> {
    if (command === "sudo systemctl stop coppice") return { status: await this.service.stop("SIGTERM"), output: "" };
    if (command === "sudo systemctl start coppice") {
      await this.start();
      return { status: 0, output: "" };
    }
    if (command.includes("systemctl")) throw new Error(`not simulated: ${command}`);
    const { status, output } = await shell(this.local(command.replaceAll("sudo ", "")), this.root, this.variables);
    return { status, output: output.replaceAll(this.root, "") };
  }

  async start(more: Variables = {}): Promise<void> {
    const own = parseEnv(await readFile(this.local("/etc/coppice/environment"), "utf8")) as Variables;
    this.#service = await startService(mapValues({ ...UNIT_VARIABLES, ...own, ...more }, (value) => this.local(value)));
  }
}
