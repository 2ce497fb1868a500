// Where a node keeps the texts of a key ring: in a secret with one on each line, and in the rings of its other tabs.
import { bytesToUtf8, utf8ToBytes } from "../bytes.ts";
import { type BaseNode, openRole } from "../node/base-node.ts";
import type { Driver } from "../node/driver.ts";
import { checkNames, invalid } from "../option-checks.ts";
import { onPageCache, openChannel, takeLock } from "../tabs/browser.ts";
import { type ChangingKeys, DeviceKeys } from "./device-keys.ts";

export class KeyStore {
  declare readonly ring: ChangingKeys;
  readonly #driver: Driver;
  readonly #name: string;
  readonly #isStored: boolean;
  /** The name of the lock and the channel; undefined without tabs. */
  readonly #shared: string | undefined;
  readonly #life = new AbortController();
  /** Sends texts to the other tabs. */
  declare readonly post?: (texts: readonly string[]) => void;

  /** `receive` gets the texts of other tabs, or none if this tab may have missed some. */
  constructor(
    node: BaseNode,
    options: { readonly store?: boolean; readonly name?: string },
    ring: ChangingKeys,
    receive: (texts: readonly string[]) => Promise<unknown>,
  ) {
    checkNames("attach", options, { store: true, name: true });
    const { store = false, name = "keys" } = options;
    const { driver } = openRole(node);
    const device = DeviceKeys.of(driver);
    if (typeof store !== "boolean") throw invalid("store must be a boolean");
    // Two rings under one name would overwrite each other's keys.
    if (device.stores.get(name)?.isClosed === false)
      throw invalid("this node has a key ring already: give another name");
    device.stores.set(name, this);
    this.ring = ring;
    device.follow(ring);
    device.changed();
    this.#driver = driver;
    this.#name = `ring-${name}`;
    this.#isStored = store;
    this.#shared = "holder" in driver ? `coppice-${this.#name} ${node.id}` : undefined;
    driver.onStop(() => this.close());
    if (this.#shared === undefined) return;
    const take = (texts: readonly string[]): void =>
      void receive(texts).catch((error: unknown) => {
        if (!this.isClosed) this.#driver.notice("NO_KEY", `the keys of another tab were not added: ${String(error)}`);
      });
    this.post = openChannel(this.#shared, this.#life.signal, take);
    onPageCache("pageshow", this.#life.signal, () => take([]));
  }

  get isClosed(): boolean {
    return this.#life.signal.aborted;
  }

  /** Replaces the stored texts, atomically among tabs. */
  async update(change: (stored: string[]) => string[]): Promise<string[]> {
    if (!this.#isStored) return change([]);
    this.#driver.checkOpen();
    const { storage } = this.#driver;
    const release = this.#shared === undefined ? undefined : await takeLock(this.#shared, this.#life.signal);
    try {
      const bytes = await storage.readSecret(this.#name).catch((error: unknown) => {
        // A leader of release 0.2.0 lacks the call.
        throw error instanceof TypeError
          ? invalid(`${error.message}; check the name, or reload the other tabs`)
          : error;
      });
      const stored = bytesToUtf8(bytes).split("\n").filter(Boolean);
      const texts = change(stored);
      if (texts.join() !== stored.join()) await storage.writeSecret(this.#name, utf8ToBytes(texts.join("\n")));
      return texts;
    } finally {
      release?.();
    }
  }

  close(): void {
    this.#life.abort();
  }
}
