// Keeps a node away from a domain until it has listed that domain's backend. It would take the stored groups for new ones.
import {
  type CatalogueRow,
  type Domains,
  type GroupId,
  type NodePlacement,
  domainOf,
  encodeDomainPrefixes,
} from "@coppice/storage";
import type { Driver } from "./driver.ts";

export class UnlistedDomains {
  readonly #driver: Driver;
  readonly #placement: NodePlacement;
  /** Each with its listing, while one runs. */
  readonly #unlisted = new Map<string, Promise<void> | undefined>();

  constructor(driver: Driver, storage: Domains) {
    this.#driver = driver;
    this.#placement = storage.attach({
      hasStored: (domain) => this.#hasStored(domain),
      configured: (domain, isMoved) => {
        if (isMoved || this.#unlisted.has(domain)) void this.#startListing(domain);
      },
      warn: (message) => driver.notice("STORAGE_MISSING", message),
    });
  }

  /** Lists the stored groups. Rejects with `INVALID_OPTIONS` if the configuration hides stored groups. */
  async start(signal: AbortSignal | undefined): Promise<void> {
    // Peers and clients offer such a group again.
    this.#driver.core.table.isUnlisted = (domain) => this.#unlisted.has(domain);
    for (const domain of await this.#placement.start()) this.#unlisted.set(domain, undefined);
    // A program may configure a domain while this runs, and both listings then find its groups.
    await this.#driver.list(signal, undefined, (row) => !this.#takeKnown(row));
  }

  /** Undefined if the domain of an id is listed. After a failure, the next call tries again. */
  listed(id: GroupId): Promise<void> | undefined {
    const domain = domainOf(id);
    return this.#unlisted.has(domain) ? (this.#unlisted.get(domain) ?? this.#startListing(domain)) : undefined;
  }

  /** Waits for the listings that are running. */
  async settled(): Promise<void> {
    await Promise.all([...this.#unlisted.values()].filter((listing) => listing !== undefined));
  }

  #startListing(domain: string): Promise<void> {
    const isLatest = (): boolean => this.#unlisted.get(domain) === listing;
    const listing: Promise<void> = this.#list(domain, this.#unlisted.get(domain)).then(
      () => (isLatest() ? void this.#unlisted.delete(domain) : undefined),
      (error: unknown) => {
        if (isLatest()) this.#unlisted.set(domain, undefined);
        throw error;
      },
    );
    this.#unlisted.set(domain, listing);
    // Nobody may be waiting, while peers' groups are turned away.
    listing.catch((error: unknown) => {
      if (!this.#driver.isClosing)
        this.#driver.notice("STORAGE_MISSING", `domain "${domain}" is unavailable: ${String(error)}`);
    });
    return listing;
  }

  async #list(domain: string, former: Promise<void> | undefined): Promise<void> {
    await former?.catch(() => undefined);
    await this.#placement.adopt(domain);
    const found: string[] = [];
    await this.#driver.list(undefined, domain, (row) => {
      if (domainOf(row.id) !== domain) return false;
      if (!this.#driver.core.groups.has(row.key)) found.push(row.key);
      return !this.#takeKnown(row);
    });
    for (const key of found) this.#driver.core.table.tellChanged(key);
  }

  /** Whether the node has an entry for a stored group. If that was only opened, and found empty, it now gets its content. */
  #takeKnown({ id, key, type, epoch }: CatalogueRow): boolean {
    const { table } = this.#driver.core;
    if (!table.groups.hasRow(key)) return false;
    const known = table.groups.get(key);
    if (known?.isBlank === true) table.released(known);
    if (table.groups.has(key)) return true;
    const group = table.groups.add(id, key, type, epoch);
    group.isStored = true;
    table.load(group);
    return true;
  }

  #hasStored(domain: string): boolean {
    const { groups } = this.#driver.core;
    for (const prefix of encodeDomainPrefixes(domain)) {
      for (let key = groups.nextKey(prefix, ""); key !== undefined; key = groups.nextKey(prefix, key)) {
        const group = groups.get(key);
        if (group?.isStored === true && group.phase !== "deleted") return true;
      }
    }
    return false;
  }
}
