import {
  type Damage,
  type Domains,
  type Erasable,
  type GroupStoreOptions,
  type GroupStorage,
  StorageBackend,
  memoryStorage,
} from "@coppice/storage";
import { storageOf } from "@coppice/storage";
import type { StorageTarget } from "@coppice/storage/registry";
import { invalid } from "../basics/option-checks.ts";

export const STORAGE_CHOICES: string =
  'a storage such as levelStorage("./data"), or memoryStorage() if the data may end with the process';

/** The option `storage` of a node. A URI or an options object needs an import of `coppice/registry`. */
export type NodeStorage = StorageBackend | GroupStorage | StorageTarget | string;

/** The storages in memory that no program has chosen. */
const defaults = new WeakSet<object>();

/** The backend that a URI or options stand for; without any, memory. */
export async function resolveStorage(storage: NodeStorage | undefined): Promise<StorageBackend | GroupStorage> {
  if (storage !== undefined) return isText(storage) ? await storageOf(storage) : storage;
  const memory = memoryStorage();
  defaults.add(memory);
  return memory;
}

/** Throws `INVALID_OPTIONS` unless a program has chosen the storage. `who` begins the message. */
export function requireStorage(storage: unknown, who: string): void {
  if (storage === undefined || defaults.has(storage as object))
    throw invalid(`${who} needs the option storage: pass ${STORAGE_CHOICES}`);
  if ((storage as Partial<Domains> | null)?.lacksAdapter === true)
    throw invalid(`${who} needs the option adapter of createDomains: pass ${STORAGE_CHOICES}`);
}

/** Makes the store on a backend. */
export type StoreFactory<Store> = (backend: StorageBackend, options: GroupStoreOptions) => Store;

/** The store on a backend, or a ready group storage. Either reports its damage to `onDamage`. */
export function groupStorage<Store>(
  storage: StorageBackend | GroupStorage,
  createStore: StoreFactory<Store>,
  onDamage: (damage: Damage) => void,
  now?: () => number,
): Store | GroupStorage {
  if (storage instanceof StorageBackend) return createStore(storage, { onDamage, ...(now && { now }) });
  if (typeof storage === "object" && storage !== null && typeof storage.listGroups === "function") {
    storage.reportDamageTo?.(onDamage);
    return storage;
  }
  const message = 'storage must be a backend, such as memoryStorage() or levelStorage("./data")';
  throw invalid(`${message}; createNode also takes a URI such as "level:./data"`);
}

export function isErasable(storage: unknown): storage is Erasable {
  return typeof (storage as Partial<Erasable> | undefined)?.eraseOnClose === "function";
}

function isText(storage: NodeStorage): storage is StorageTarget | string {
  if (typeof storage === "string") return true;
  return typeof storage === "object" && storage !== null && "scheme" in storage && !("listGroups" in storage);
}

/** Stands for what a tab's storage lacks: what a node needs only to start on a store, or to run a transport. */
export function holderOnly(): never {
  throw new TypeError("only the tab that holds the store reads this");
}
