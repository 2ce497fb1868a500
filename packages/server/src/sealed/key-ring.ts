// The keys of a device, in the order of their generations.
import type { BaseNode } from "@coppice/replication";
import { type ChangingKeys, KeyStore } from "@coppice/replication/internal";
import { checkNames } from "@coppice/storage/basics";
import { KEY_BYTES } from "./cipher.ts";
import { type RingKey, inOrder, parseKey, ringKey } from "./key-text.ts";

/** What identifies a key. It is not secret. */
export interface KeyInfo {
  /** The last 8 characters of the key's text, which are its checksum. */
  readonly id: string;
  /** 1 for the first key, and one more with each rotation. A key that was added as bytes has 0. */
  readonly generation: number;
}

/** Options of {@link KeyRing.attach}. */
export interface KeyRingOptions {
  /** Whether to keep the keys among the node's secrets, where anyone who reads its storage finds them. Default false. */
  readonly store?: boolean;
  /** Distinguishes several rings of one node: 1 to 32 lower-case letters, digits and hyphens. Default: none. */
  readonly name?: string;
}

/** The keys of a device. The newest encrypts, and all decrypt. Open groups and tables follow every change. */
export interface KeyRing {
  /**
   * Makes this the ring of a node: loads the stored keys, and shares all keys with the node's other tabs. Rejects with
   * `TypeError` if the ring is attached to a running node, and with `INVALID_OPTIONS` if the node has a ring of that name.
   */
  attach(node: BaseNode, options?: KeyRingOptions): Promise<void>;
  /** Adds a random key of the next generation, and resolves to its text. With `store`, it is stored before it is used. */
  rotate(): Promise<string>;
  /**
   * Adds keys, in any order: texts of `export` or `rotate`, or bytes of `createKey`. Rejects with `TypeError`, and adds none, if
   * a text is mistyped. Bytes have no order, so several of them need a rotated key beside them.
   */
  add(...keys: readonly (string | Uint8Array)[]): Promise<void>;
  /** Lists the keys, the newest first. */
  keys(): KeyInfo[];
  /** Returns the secret texts of all keys, the newest first, for another device or a backup. */
  export(): string[];
  /** Calls `fn` after keys were added, also by another tab, and returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void;
}

/** What nodes see of a ring: by the ring, and by each list of keys that it has had. */
export const rings: WeakMap<object, ChangingKeys> = new WeakMap();

/** Returns an empty key ring, for `sealed(type, ring)`. It needs no node yet, so its types can be in the option `types`. */
export function createKeyRing(): KeyRing {
  return new Ring();
}

class Ring implements KeyRing {
  readonly #shared: ChangingKeys = { list: [], types: new Map(), devices: new Set() };
  readonly #subscribers = new Set<() => void>();
  #keys: RingKey[] = [];
  #store: KeyStore | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  constructor() {
    rings.set(this, this.#shared);
    // The tag keeps Vue from wrapping this object in a proxy. A getter would keep bundlers from dropping the class.
    Object.defineProperty(this, Symbol.toStringTag, { value: "KeyRing" });
  }

  async attach(node: BaseNode, options: KeyRingOptions = {}): Promise<void> {
    checkNames("attach", options, { store: true, name: true });
    const { store: isStored = false, name } = options;
    if (typeof isStored !== "boolean" || (name !== undefined && !/^[a-z\d-]{1,32}$/.test(name)))
      throw new TypeError("store is a boolean, and name has 1 to 32 lower-case letters, digits and hyphens");
    if (this.#store?.isClosed === false)
      throw new TypeError("this key ring is attached already: create one for each node");
    const store = (this.#store = new KeyStore(node, name === undefined ? "keys" : `keys-${name}`, isStored));
    store.start(this.#shared, (texts) => this.#extend(() => texts.map((text) => parseKey(text)), texts.length));
    try {
      await this.#extend(() => []);
    } catch (error) {
      store.close();
      throw error;
    }
  }

  async rotate(): Promise<string> {
    const bytes = crypto.getRandomValues(new Uint8Array(KEY_BYTES));
    const [text] = await this.#extend(([newest]) => [ringKey((newest?.generation ?? 0) + 1, bytes)]);
    return text as string;
  }

  async add(...keys: readonly (string | Uint8Array)[]): Promise<void> {
    const added = keys.map((key, index) => parseKey(key, `key ${index} of add`));
    await this.#extend((known) => {
      const [newest, second] = inOrder([...known, ...added]);
      if (newest?.generation !== 0 || second === undefined) return added;
      throw new TypeError("keys of generation 0 have no order: first call rotate(), or add a rotated key");
    });
  }

  keys(): KeyInfo[] {
    return this.#keys.map(({ id, generation }) => ({ id, generation }));
  }

  export(): string[] {
    return this.#keys.map(({ text }) => text);
  }

  subscribe(fn: () => void): () => void {
    if (typeof fn !== "function") throw new TypeError("subscribe takes a function");
    const call = (): void => void (this.#subscribers.has(call) && fn());
    this.#subscribers.add(call);
    return () => void this.#subscribers.delete(call);
  }

  /** Stores keys and then uses them, one change at a time. `told`: how many keys the tab has that has sent them. */
  #extend(more: (known: RingKey[]) => RingKey[], told: number = -1): Promise<string[]> {
    const change = (stored: string[]): string[] => {
      const known = inOrder([...this.#keys, ...stored.map((text) => parseKey(text))]);
      return inOrder([...known, ...more(known)]).map(({ text }) => text);
    };
    const done = this.#queue.then(async () => {
      const texts = (await this.#store?.update(change)) ?? change([]);
      if (texts.length > this.#keys.length) this.#use(texts.map((text) => parseKey(text)));
      if (texts.length > told) this.#store?.post(texts);
      return texts;
    });
    this.#queue = done.catch(() => {});
    return done;
  }

  #use(keys: RingKey[]): void {
    const shared = this.#shared;
    this.#keys = keys;
    rings.set((shared.list = keys.map(({ bytes }) => bytes)), shared);
    for (const device of shared.devices) device.changed(shared);
    for (const subscriber of this.#subscribers) queueMicrotask(subscriber);
  }
}
