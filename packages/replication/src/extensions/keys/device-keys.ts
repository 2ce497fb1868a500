// The keys that a node was given, and the groups that use them. Only `coppice/sealed` loads this folder.
import { type AnyCrdtType, sealedLog } from "@coppice/crdt";
import { equals } from "uint8arrays/equals";
import { retrySoon } from "../../clients/protocol/writes/group-writes.ts";
import type { Group } from "../../core/directory/group.ts";
import type { Driver } from "../../node/driver.ts";
import { ReadableCopies } from "./readable-copies.ts";

/** A key ring, as a node sees it. */
export interface ChangingKeys {
  /** The newest first. Each change makes a new list. */
  list: readonly Uint8Array[];
  /** The encrypted types that use it, by the name of their inner type. */
  readonly types: Map<string, AnyCrdtType>;
  /** The running nodes that use it. */
  readonly devices: Set<DeviceKeys>;
}

interface Use {
  /** `usesLast`: with the ring or list that the key function returned last, instead of calling it. */
  type(usesLast?: boolean): AnyCrdtType;
  readonly ring: ChangingKeys | undefined;
}

const devices = new WeakMap<object, DeviceKeys>();

export class DeviceKeys {
  /** Those of the attached rings, by name. */
  readonly stores: Map<string, { readonly isClosed: boolean; readonly ring: ChangingKeys }> = new Map();
  readonly #driver: Driver;
  readonly #copies: ReadableCopies;
  readonly #rings = new Set<ChangingKeys>();
  /** By group key. An entry outlasts the handles, because a closed group may still receive checkpoints. */
  readonly #uses = new Map<string, Use>();
  readonly #stale = new WeakSet<Group>();

  static of(driver: object): DeviceKeys {
    return devices.get(driver) ?? new DeviceKeys(driver as Driver);
  }

  private constructor(driver: Driver) {
    devices.set(driver, this);
    this.#driver = driver;
    driver.core.register(sealedLog);
    this.#copies = new ReadableCopies(driver, {
      readers: (key) => this.#readers(key),
      hasRing: () => this.#rings.size > 0,
    });
    for (const group of driver.core.active) this.#copies.guard(group);
    driver.core.extensions.push({
      loaded: (group) => {
        this.#copies.guard(group);
        if (this.#stale.delete(group)) this.#tryRefresh(group.key);
      },
    });
    driver.onStop(() => {
      for (const ring of this.#rings) ring.devices.delete(this);
    });
  }

  follow(ring: ChangingKeys): void {
    this.#rings.add(ring);
    ring.devices.add(this);
  }

  /** A group is about to be opened, or is open now. */
  use(key: string, use: Use, isOpen: boolean, keys: readonly Uint8Array[]): void {
    const known = this.#uses.get(key);
    const group = this.#driver.core.groups.get(key);
    // A further handle with a list must not stop the group from following its ring.
    if (!known || (isOpen && (use.ring || !known.ring || group?.handles === 1))) this.#uses.set(key, use);
    if (!isOpen || !group) return;
    // A ring overrules the order of a list, and may have changed while the group was loaded.
    if (this.#rings.size > (use.ring?.list === keys ? 1 : 0)) this.refresh(key);
    else this.#unlocked(group);
  }

  /** An attached ring that has the first key of a list, or of a ring that is not attached, knows better which key is the newest. */
  order(list: readonly [Uint8Array, ...Uint8Array[]]): readonly Uint8Array[] {
    const attached = [...this.stores.values()].map(({ ring }) => ring.list);
    const better = attached.find((keys) => keys.some((key) => equals(key, list[0])));
    return better && !attached.includes(list) ? [...better, ...list] : list;
  }

  /** See `Encryption.recall`. */
  recall(key: string): Promise<void> | undefined {
    const group = this.#driver.core.groups.get(key);
    return group && this.#copies.recall(group);
  }

  hasRing(key: string): boolean {
    return !!this.#uses.get(key)?.ring;
  }

  /** Gives an open group the keys that its type has now. */
  refresh(key: string, usesLast?: boolean): void {
    const { groups, table } = this.#driver.core;
    const group = groups.get(key);
    const type = group?.handles && this.#uses.get(key)?.type(usesLast).forGroup?.(key);
    if (!type) return;
    // A group that is deleted under its handles gets the keys when it is loaded again.
    if (group.engine?.typeName !== type.name) return void this.#stale.add(group);
    table.unlock(group, type, true);
    this.#unlocked(group);
  }

  changed(): void {
    for (const key of this.#uses.keys()) this.#tryRefresh(key);
  }

  #tryRefresh(key: string): void {
    this.#driver.subscriptions.guard("a key function", () => {
      try {
        this.refresh(key);
      } catch (error) {
        // The group stays writable, and must not go on with a key that its ring has retired.
        this.refresh(key, true);
        throw error;
      }
    });
  }

  #unlocked(group: Group): void {
    retrySoon(this.#driver.serverLink?.writes.records, group);
    this.#copies.dropNeedless(group);
  }

  #readers(key: string): AnyCrdtType[] | undefined {
    const rings = [...this.#rings];
    const used = this.#uses.get(key)?.type();
    if (!used && rings.some(({ list }) => list.length === 0)) return undefined;
    const types = new Set([used, ...this.#driver.options.types, ...rings.flatMap((ring) => [...ring.types.values()])]);
    return [...types].flatMap((type) => {
      try {
        return (type?.encryption && type.forGroup?.(key)) ?? [];
      } catch {
        // It has no key for this group.
        return [];
      }
    });
  }
}
