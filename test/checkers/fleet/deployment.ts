import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { SignJWT, exportJWK, generateKeyPair } from "jose";
import type { Report } from "../../harness/report.ts";
import { until } from "../../harness/waiting.ts";
import type { Random } from "../../simulation/random.ts";
import { LoopbackProxy } from "../../support/loopback-proxy.ts";
import type { Database } from "./database.ts";
import { Server } from "./server.ts";

const START_MS_MAX = 240_000;

/** Servers on one database, behind a balancer. */
export class Deployment {
  readonly database: Database;
  readonly servers: Server[] = [];
  readonly #random: Random;
  readonly #keys = generateKeyPair("EdDSA");
  #balancer: LoopbackProxy | undefined;

  constructor(database: Database, random: Random) {
    this.database = database;
    this.#random = random;
  }

  get balancer(): LoopbackProxy {
    if (this.#balancer === undefined) throw new Error("the fleet has not been started");
    return this.#balancer;
  }

  async start(size: number, folder: string, report: Report): Promise<void> {
    this.#balancer = await LoopbackProxy.open(0, () => this.anyServer()?.port);
    const keys = join(folder, "keys.json");
    writeFileSync(keys, JSON.stringify({ keys: [await exportJWK((await this.#keys).publicKey)] }));
    const flags = [
      ["--http", "127.0.0.1:0", "--allow-host", `127.0.0.1:${this.balancer.port}`],
      ["--log-format", "json", "--snapshot-interval", "2", "--drain", "1", "--fleet-wait", String(START_MS_MAX / 1000)],
      ["--access-keys", keys, "--access-audience", "test", "--access-write", "d/"],
    ].flat();
    for (let index = 0; index < size; index++) {
      this.servers.push(await Server.start(`s${index}`, () => this.database.port, flags, folder, report));
    }
    await this.ready();
  }

  /** One of those that are ready, as a balancer would choose. */
  anyServer(): Server | undefined {
    const ready = this.servers.filter(({ port }) => port !== undefined);
    return ready.length === 0 ? undefined : this.#random.pick(ready);
  }

  async ready(servers: readonly Server[] = this.servers): Promise<void> {
    const areReady = (): boolean => servers.every(({ isReady }) => isReady);
    if (!(await until(areReady, START_MS_MAX))) throw new Error("the servers do not start");
  }

  async credential(user: string): Promise<string> {
    const token = new SignJWT({ sub: user, aud: "test" }).setProtectedHeader({ alg: "EdDSA" });
    return await token.setExpirationTime("7d").sign((await this.#keys).privateKey);
  }

  async close(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.stop()));
    await this.#balancer?.close();
    await this.database.close();
  }
}
