// Knows without a read that a name has no receipt. Nearly all names are new, and a read costs a trip to the engine's thread.
import type { StorageBackend } from "../backend.ts";
import { placeSeed } from "../checksum.ts";
import { GroupFilter } from "./group-filter.ts";

/** About 4 MB. A busier day has no filter: its requests come together, and share their reads. */
const NAMES_MAX = 500_000;

interface Day {
  /** Once it is complete, it has every name that may be stored under the day's prefix. Undefined once it was given up. */
  filter: GroupFilter | undefined;
  names: number;
}

export class ReceiptFilters {
  readonly #backend: StorageBackend;
  /** By prefix. An entry is never removed, because a second scan could miss a receipt whose commit is under way. */
  readonly #days = new Map<string, Day>();

  constructor(backend: StorageBackend) {
    this.#backend = backend;
  }

  /** Call it before a receipt is written. */
  add(prefix: string, name: string): void {
    count(this.#dayOf(prefix), name);
  }

  /** The keys below these prefixes that may hold a receipt of that name. */
  keysToRead(prefixes: readonly string[], name: string): string[] {
    const hash = placeSeed(name);
    return prefixes.filter((prefix) => this.#dayOf(prefix).filter?.lacks(hash) !== true).map((prefix) => prefix + name);
  }

  /** Frees the filters of expired days. */
  dropBelow(prefix: string): void {
    for (const [other, day] of this.#days) if (other < prefix) day.filter = undefined;
  }

  #dayOf(prefix: string): Day {
    const known = this.#days.get(prefix);
    if (known !== undefined) return known;
    const day: Day = { filter: new GroupFilter(), names: 0 };
    this.#days.set(prefix, day);
    this.#fill(day, prefix).catch(() => (day.filter = undefined));
    return day;
  }

  async #fill(day: Day, prefix: string): Promise<void> {
    for await (const page of this.#backend.scan({ prefix, values: false })) {
      for (const { key } of page) count(day, key.slice(prefix.length));
      if (day.filter === undefined) return;
    }
    day.filter?.complete();
  }
}

function count(day: Day, name: string): void {
  if (++day.names > NAMES_MAX) day.filter = undefined;
  day.filter?.add(placeSeed(name));
}
