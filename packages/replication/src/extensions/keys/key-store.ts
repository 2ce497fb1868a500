// Where a node keeps the texts of a key ring: in a secret with one on each line, and in the rings of its other tabs.
import { bytesToUtf8, utf8ToBytes } from "../../basics/bytes.ts";
import { type BaseNode, openRole } from "../../node/base-node.ts";
import type { Driver } from "../../node/driver.ts";
import { checkNames, invalid } from "../../basics/option-checks.ts";
import { type SecretName, writeSecret } from "../../basics/secrets.ts";
import { type ChangingKeys, DeviceKeys } from "./device-keys.ts";
import { listRing } from "./ring-list.ts";
import type { TabKeys, TabKeysEnvironment } from "./tab-keys.ts";

interface KeyStoreOptions {
  readonly store?: boolean;
  readonly name?: string;
  readonly tabs?: { readonly start?: (environment: TabKeysEnvironment) => TabKeys };
}

export class KeyStore {
  declare readonly ring: ChangingKeys;
  /** Undefined on a node without tabs. */
  declare readonly tabs: TabKeys | undefined;
  readonly #driver: Driver;
  /** The name of the secret; undefined if the keys are not stored. */
  readonly #secret: SecretName | undefined;
  readonly #life = new AbortController();

  constructor(node: BaseNode, options: KeyStoreOptions, ring: ChangingKeys, receive: TabKeysEnvironment["receive"]) {
    checkNames("attach", options, { store: true, name: true, tabs: true });
    const { store = false, name = "keys", tabs } = options;
    const { driver } = openRole(node);
    const device = DeviceKeys.of(driver);
    if (typeof store !== "boolean") throw invalid("store must be a boolean");
    if (store && driver.storage.losesSecrets) throw invalid("store needs a durable default adapter, and no fleet");
    // Two rings under one name would overwrite each other's keys.
    if (device.stores.get(name)?.isClosed === false)
      throw invalid("this node has a key ring already: give another name");
    if ("holder" in driver) {
      this.tabs = tabs?.start?.({ driver, name, signal: this.#life.signal, receive });
      if (this.tabs === undefined) throw invalid("attach needs the option tabs: sharedKeys()");
    }
    device.stores.set(name, this);
    this.ring = ring;
    device.follow(ring);
    device.changed();
    this.#driver = driver;
    if (store) this.#secret = `ring-${name}`;
    driver.onStop(() => this.close());
  }

  get isClosed(): boolean {
    return this.#life.signal.aborted;
  }

  /** Replaces the stored texts, atomically among tabs. */
  async update(change: (stored: string[]) => string[]): Promise<string[]> {
    const secret = this.#secret;
    if (!secret) return change([]);
    this.#driver.checkOpen();
    const { storage } = this.#driver;
    const read = (): Promise<string> => storage.readSecret(secret).then(bytesToUtf8);
    const replace = async (stored: string): Promise<string[]> => {
      const texts = change(stored.split("\n").filter(Boolean));
      if (texts.join("\n") !== stored) {
        await listRing(storage, secret);
        await writeSecret(storage, secret, utf8ToBytes(texts.join("\n")));
      }
      return texts;
    };
    return this.tabs?.alone(read, replace) ?? read().then(replace);
  }

  close(): void {
    this.#life.abort();
  }
}
