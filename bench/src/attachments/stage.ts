// A hub, and devices that reach it through one counting line. Each node has a process and a LevelDB directory of its own.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CountingProxy, type LineOptions } from "../peers/counting-proxy.ts";
import { Worker } from "../replication/worker.ts";
import type { Start } from "./node-main.ts";

/** A paired device replicates everything, and a lazy one fetches attachments on demand. */
export const KINDS = ["client", "sealed client", "paired device", "lazy device"] as const;
export type Kind = (typeof KINDS)[number];

async function freePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

export class Stage implements AsyncDisposable {
  readonly line: CountingProxy;
  readonly #kind: Kind;
  readonly #root = mkdtempSync(join(tmpdir(), "coppice-bench-"));
  readonly #running = new Map<string, Worker>();
  readonly #paired = new Set(["hub"]);
  #ports: Promise<readonly [number, number]> | undefined;

  constructor(kind: Kind, speed: LineOptions = {}) {
    this.#kind = kind;
    this.line = new CountingProxy(speed);
  }

  /** Starts the node of that name, the hub first. A new device pairs with the hub. */
  async start(name: string, watchesMemory = false): Promise<Worker> {
    const [port, linePort] = await (this.#ports ??= freePort().then(
      async (free) => [free, Number((await this.line.before(`:${free}`)).slice(1))] as const,
    ));
    const worker = new Worker(new URL("node-main.js", import.meta.url));
    this.#running.set(name, worker);
    if (watchesMemory) await worker.ask("watchMemory");
    const start: Start = { kind: this.#kind, directory: join(this.#root, name), linePort };
    await worker.ask("start", name === "hub" ? { ...start, port } : start);
    if (this.#kind.endsWith("device") && !this.#paired.has(name))
      await worker.ask("join", { code: await this.#running.get("hub")?.ask("invite") });
    this.#paired.add(name);
    return worker;
  }

  async kill(name: string): Promise<void> {
    await this.#running.get(name)?.kill();
  }

  /** Returns the path of a new file of random bytes. */
  file(megabytes: number): string {
    const path = join(this.#root, crypto.randomUUID());
    for (let done = 0; done < megabytes; done++) appendFileSync(path, randomBytes(1e6));
    return path;
  }

  diskBytes(name: string): number {
    const entries = readdirSync(join(this.#root, name), { recursive: true, withFileTypes: true });
    // LevelDB deletes files meanwhile.
    const sizes = entries.map((entry) => statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.size);
    return sizes.reduce((sum: number, size) => sum + (size ?? 0), 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.values()].map((worker) => worker.kill()));
    this.line[Symbol.dispose]();
    rmSync(this.#root, { recursive: true, force: true });
  }
}
