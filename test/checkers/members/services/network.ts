import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../simulation/random.ts";
import { LoopbackProxy } from "../../../support/loopback-proxy.ts";
import type { Daemon } from "./daemon.ts";

const LAG_MS_MAX = 200;

interface Link {
  readonly ends: readonly [from: Daemon, to: Daemon];
  readonly proxy: LoopbackProxy;
}

/** The links between daemons, each through a proxy. HTTP does not pass here. */
export class Network {
  readonly #links: Link[] = [];
  /** Daemons announce this address, which refuses everyone, so that no connection avoids the proxies. */
  #deadEnd: LoopbackProxy | undefined;
  #refused: Daemon | undefined;
  #silenced: Daemon | undefined;

  async open(daemons: readonly Daemon[]): Promise<void> {
    this.#deadEnd = await LoopbackProxy.open(0, () => undefined);
    for (const from of daemons) {
      for (const to of daemons.filter((other) => other !== from)) {
        const target = (): number | undefined =>
          [from, to].some((end) => end === this.#refused) ? undefined : to.peerPort;
        this.#links.push({ ends: [from, to], proxy: await LoopbackProxy.open(0, target) });
      }
    }
  }

  flagsOf(daemon: Daemon): string[] {
    const address = (proxy: LoopbackProxy | undefined): string => `/ip4/127.0.0.1/tcp/${proxy?.port}`;
    const peers = this.#links.filter(({ ends }) => ends[0] === daemon).map(({ proxy }) => address(proxy));
    return ["--announce", address(this.#deadEnd), "--peer", ...peers];
  }

  /** Resets its connections, and refuses new ones. */
  refuse(daemon: Daemon): void {
    this.#refused = daemon;
    for (const { ends, proxy } of this.#links) if (ends.includes(daemon)) proxy.reset();
  }

  /** Nothing passes, and nobody is told. */
  silence(daemon: Daemon): void {
    this.#silenced = daemon;
    for (const { ends, proxy } of this.#links) if (ends.includes(daemon)) proxy.cut();
  }

  isCutOff(daemon: Daemon): boolean {
    return daemon === this.#refused || daemon === this.#silenced;
  }

  heal(): void {
    this.#refused = this.#silenced = undefined;
    this.#release();
  }

  /** Holds all links for a moment. On loopback, a write would otherwise reach every member before its client does. */
  async lag(random: Random): Promise<void> {
    await sleep(random.int(LAG_MS_MAX));
    for (const { proxy } of this.#links) proxy.cut();
    await sleep(random.int(LAG_MS_MAX));
    this.#release();
  }

  #release(): void {
    for (const { ends, proxy } of this.#links) if (!ends.some((end) => end === this.#silenced)) proxy.heal();
  }

  async close(): Promise<void> {
    await Promise.all([this.#deadEnd?.close(), ...this.#links.map(({ proxy }) => proxy.close())]);
  }
}
