// Keeps a client linked to one of the addresses that `Node.connect` was given.
import { backoffMs } from "@coppice/storage/basics";
import { ReplicationError } from "../../error.ts";
import type { SignalOptions } from "../../basics/option-checks.ts";
import type { PeerId } from "../../transport.ts";
import type { Driver } from "../../node/driver.ts";

const PAUSE_MS = 100;
const PAUSE_MS_MAX = 5000;
/** After so many retries, the pause has reached its maximum. */
const RETRIES_MAX = 6;
const DIAL_MS = 10_000;

/** One address is redialled by the transport. Of several, one is dialled at a time, and the next when its link is lost. */
export class ServerDialler {
  readonly #driver: Driver;
  readonly #addresses = new Set<string>();
  #dialled = "";
  /** Dials run one after the other. */
  #last: Promise<unknown> = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Which server was left for which domain, since a link last ended for another reason. */
  readonly #left = new Set<string>();
  #movingUntil = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
    driver.onStop(() => clearTimeout(this.#timer));
    driver.subscriptions.peers.add((event, peer) => {
      if (event === "join") this.#movingUntil = 0;
      else if (!this.isMoving) this.#left.clear();
      if (event === "join" || this.#addresses.size < 2 || this.#server !== undefined) return;
      this.#last = this.#last.then(() => driver.transport().disconnect(peer)).catch(() => {});
      // All servers may be too old, so a refusal gets the longest pause.
      this.#dialLater(driver.isRefusing ? RETRIES_MAX : 0);
    });
  }

  get #server(): PeerId | undefined {
    const [server] = this.#driver.core.peers.keys();
    return server;
  }

  /** Adds an address, and dials it unless a link stands; resolves with the linked server. */
  connect(address: string, options: SignalOptions): Promise<PeerId> {
    this.#addresses.add(address);
    const linked = this.#last.then(() => this.#server ?? this.#dial(address, options));
    this.#last = linked.catch(() => {});
    return linked;
  }

  /** Whether the client has just left its server for another. */
  get isMoving(): boolean {
    return performance.now() < this.#movingUntil;
  }

  /** Leaves a server that does not serve something. Each is left once for a domain, so the search ends where none does. */
  tryAnother(domain: string): void {
    const server = this.#server;
    if (server === undefined || this.#left.has(`${server} ${domain}`)) return;
    this.#left.add(`${server} ${domain}`);
    if (this.isMoving) return;
    const transport = this.#driver.transport();
    this.#movingUntil = performance.now() + DIAL_MS;
    if (this.#addresses.size > 1) transport.disconnect(server).catch(() => {});
    else if (transport.dialAnother?.() !== true) this.#movingUntil = 0;
  }

  /** The program ends the link: no other address takes its place. */
  clear(): void {
    this.#addresses.clear();
  }

  async #dial(address: string, options: SignalOptions): Promise<PeerId> {
    this.#dialled = address;
    try {
      return (await this.#driver.transport().connect(address, options)).peer;
    } catch (error) {
      if (error instanceof ReplicationError && error.code === "BAD_ADDRESS") this.#addresses.delete(address);
      throw error;
    }
  }

  #dialLater(retries: number): void {
    clearTimeout(this.#timer);
    if (this.#driver.isStopped) return;
    const dial = (): void => {
      const addresses = [...this.#addresses];
      const next = addresses[(addresses.indexOf(this.#dialled) + 1) % addresses.length];
      if (next === undefined) return;
      this.connect(next, { signal: AbortSignal.timeout(DIAL_MS) }).catch(() => this.#dialLater(retries + 1));
    };
    this.#timer = setTimeout(dial, backoffMs(retries, PAUSE_MS, PAUSE_MS_MAX));
  }
}
