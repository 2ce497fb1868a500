// A machine of the runbook's cluster. Its domain `orders` is in the node's LevelDB, and `archive` in an LMDB of its own.
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { LogLine } from "../daemon/daemon.test-support.ts";
import { until } from "../harness/waiting.ts";
import type { Variables } from "../support/packaging.ts";
import { SystemdHost } from "../support/systemd-host.ts";
import { type Endpoint, HANG_MS, endpointOf, request } from "./endpoint.ts";

export class Machine extends SystemdHost {
  readonly #name: string;
  #ca = "";
  #log: readonly LogLine[] = [];
  #endpoint: Endpoint | undefined;

  constructor(name: string, root: string) {
    super(root);
    this.#name = name;
  }

  get isRunning(): boolean {
    return this.#endpoint !== undefined;
  }

  get endpoint(): Endpoint {
    if (this.#endpoint === undefined) throw new Error(`${this.#name} does not run`);
    return this.#endpoint;
  }

  override async install(environment: Variables = {}): Promise<void> {
    const domains = { archive: { storage: "lmdb:/var/lib/coppice/archive" } };
    await super.install({ COPPICE_NAME: this.#name, ...environment }, { domains });
    // As `StateDirectory` of the unit does.
    await mkdir(this.local("/var/lib/coppice-backups"), { recursive: true });
  }

  override async start(more: Variables = {}): Promise<void> {
    await super.start(more);
    this.#log = this.service.log;
    this.#endpoint = { ...endpointOf(this.#name, this.service.ready), ca: this.#ca };
    this.service.child.once("exit", () => (this.#endpoint = undefined));
  }

  /** Makes a certificate that expires soon, and its successor in `renewed`. Returns the settings for the first. */
  async makeCertificates(): Promise<Variables> {
    for (const [folder, days] of Object.entries({ "/etc/coppice": 5, renewed: 90 })) {
      const files = `-keyout ${folder}/key.pem -out ${folder}/cert.pem`;
      const subject = `-subj /CN=${days} -addext subjectAltName=IP:127.0.0.1`;
      await this.run(`mkdir -p ${folder}; openssl req -x509 -newkey ed25519 -nodes -days ${days} ${subject} ${files}`);
      await this.run(`cat ${folder}/cert.pem >> trusted.pem`);
    }
    const trusted = join(this.root, "trusted.pem");
    this.variables["NODE_EXTRA_CA_CERTS"] = trusted;
    this.#ca = await readFile(trusted, "utf8");
    return { COPPICE_HTTP_TLS_CERT: "/etc/coppice/cert.pem", COPPICE_HTTP_TLS_KEY: "/etc/coppice/key.pem" };
  }

  async join(member: Machine, environment: Variables = {}): Promise<void> {
    await this.install({ ...environment, COPPICE_JOIN: await member.run("coppice invite 2>/dev/null") });
    await this.start();
    // Members tell each other their names a moment after they have linked, and the procedures use the names.
    await Promise.all([this.#untilListed(member), member.#untilListed(this)]);
  }

  async #untilListed(other: Machine): Promise<void> {
    const isThere = async (): Promise<boolean> =>
      new RegExp(`^${other.#name} +linked`, "m").test((await this.type("coppice members")).output);
    if (!(await until(isThere, HANG_MS, 250))) throw new Error(`${this.#name} never lists ${other.#name}`);
  }

  /** Runs a script that must succeed. */
  async run(script: string): Promise<string> {
    const { status, output } = await this.type(script);
    if (status !== 0) throw new Error(`${script}: ${output}`);
    return output.trim();
  }

  lastWarnings(): string[] {
    const warnings = this.#log.filter(({ level }) => level !== "info");
    return warnings.slice(-10).map((line) => `${this.#name}: ${JSON.stringify(line)}`);
  }

  signal(signal: NodeJS.Signals): void {
    this.service.child.kill(signal);
  }

  async untilMetric(line: string): Promise<void> {
    const isThere = async (): Promise<boolean> =>
      (await request(this.endpoint, "/v1/metrics")).body.includes(`\n${line}\n`);
    if (!(await until(isThere, HANG_MS, 250))) throw new Error(`${this.#name} never reports ${line}`);
  }

  /** Leaves a fresh installation, and the backups. */
  async loseDisk(): Promise<void> {
    await this.service.stop("SIGKILL");
    await rm(this.local("/var/lib/coppice"), { recursive: true, maxRetries: 5 });
    await this.install();
  }
}
