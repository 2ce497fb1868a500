// Where a node keeps the texts of a key ring: in a secret with one on each line, and in the rings of its other tabs.
import { bytesToUtf8, utf8ToBytes } from "../bytes.ts";
import { type BaseNode, openRole } from "../node/base-node.ts";
import type { Driver } from "../node/driver.ts";
import { invalid } from "../option-checks.ts";
import { onPageCache, openChannel, takeLock } from "../tabs/browser.ts";
import { type ChangingKeys, DeviceKeys } from "./device-keys.ts";

/** The names in use on each node. Two rings under one name would overwrite each other's keys. */
const names = new WeakMap<Driver, Set<string>>();

export class KeyStore {
  readonly #driver: Driver;
  readonly #name: string;
  readonly #isStored: boolean;
  /** The name of the lock and the channel; undefined without tabs. */
  readonly #shared: string | undefined;
  readonly #life = new AbortController();
  /** Sends texts to the other tabs. */
  post: (texts: readonly string[]) => void = () => {};

  constructor(node: BaseNode, name: string, isStored: boolean) {
    const { driver } = openRole(node);
    const used = names.get(driver) ?? new Set();
    if (used.has(name)) throw invalid("this node has a key ring of that name already: use it, or give another name");
    names.set(driver, used.add(name));
    this.#driver = driver;
    this.#name = name;
    this.#isStored = isStored;
    this.#shared = "holder" in driver ? `coppice-${name} ${node.id}` : undefined;
    driver.onStop(() => this.close());
  }

  get isClosed(): boolean {
    return this.#life.signal.aborted;
  }

  /** `receive` gets the texts of other tabs, or none if this tab may have missed some. */
  start(ring: ChangingKeys, receive: (texts: readonly string[]) => Promise<unknown>): void {
    DeviceKeys.of(this.#driver).follow(ring);
    if (this.#shared === undefined) return;
    const take = (texts: readonly string[]): void =>
      void receive(texts).catch((error: unknown) => {
        if (!this.isClosed) this.#driver.notice("NO_KEY", `the keys of another tab were not added: ${String(error)}`);
      });
    this.post = openChannel(this.#shared, this.#life.signal, take);
    onPageCache("pageshow", this.#life.signal, () => take([]));
  }

  /** Replaces the stored texts, atomically among tabs. */
  async update(change: (stored: string[]) => string[]): Promise<string[]> {
    if (!this.#isStored) return change([]);
    this.#driver.checkOpen();
    const { storage } = this.#driver;
    const release = this.#shared === undefined ? undefined : await takeLock(this.#shared, this.#life.signal);
    try {
      const bytes = await storage.readSecret(this.#name).catch((error: unknown) => {
        throw release && error instanceof TypeError ? invalid("the leader tab cannot store keys: reload it") : error;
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
    names.get(this.#driver)?.delete(this.#name);
    this.#life.abort();
  }
}
