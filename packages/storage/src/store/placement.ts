// Keeps the record of where a node's domains have their groups, and compares the configuration with it.
import type { StorageBackend } from "../backend.ts";
import { hasGroups } from "./domain-contents.ts";
import { PLACEMENT_SECRET, encodePlacement } from "./formats/placement-record.ts";
import { isGone, placeOf, recordedPlaces } from "./places.ts";

/**
 * A secret in each recorded backend. It tells a backend that has no groups, as after a crash, from a missing one.
 *
 * @internal For the other packages of this project.
 */
export const PLACED_SECRET = "placed";

/**
 * A domain whose groups are not where it is configured.
 *
 * @internal For the other packages of this project.
 */
export interface Misplacement {
  /**
   * - `left-behind`: it has its own backend, and its groups are in the default one.
   * - `missing`: its backend is not the one in which it has stored groups, or that one is gone.
   * - `unconfigured`: it has stored groups in its own backend, and is not configured.
   */
  readonly kind: "left-behind" | "missing" | "unconfigured";
  /** Where its groups are, or were. */
  readonly place: string;
}

export interface PlacementEnvironment {
  readonly home: StorageBackend;
  configured(): readonly string[];
  configOf(domain: string): { readonly adapter: StorageBackend; readonly configured: boolean };
  /** Opens an adapter if it is closed, and returns the backend that has its current content. */
  open(adapter: StorageBackend): Promise<StorageBackend>;
}

/** @internal For the other packages of this project. */
export class Placement {
  readonly #environment: PlacementEnvironment;
  #places = new Map<string, string>();
  /** The adapter with which each domain is in the stored record. */
  readonly #recorded = new Map<string, StorageBackend>();
  /** Domains that may start without their former groups. */
  readonly #fresh = new Set<string>();
  #writing: Promise<void> = Promise.resolve();
  #isDirty = false;

  constructor(environment: PlacementEnvironment) {
    this.#environment = environment;
  }

  /** Reads the record, and returns the domains that are in it or configured. */
  async read(): Promise<readonly string[]> {
    const home = await this.#environment.open(this.#environment.home);
    this.#places = recordedPlaces(await home.readSecret(PLACEMENT_SECRET), placeOf(home));
    this.#recorded.clear();
    return [...new Set([...this.#places.keys(), ...this.#environment.configured()])];
  }

  setFresh(domain: string, isFresh: boolean): void {
    if (isFresh) this.#fresh.add(domain);
    else this.#fresh.delete(domain);
  }

  /** Changes nothing. A domain that is configured not to be durable expects no groups. */
  async check(domain: string): Promise<Misplacement | undefined> {
    const { home } = this.#environment;
    const { adapter, configured } = this.#environment.configOf(domain);
    if (this.#fresh.has(domain) || !adapter.capabilities.durable) return undefined;
    if (await this.#hasGroups(adapter, domain)) return undefined;
    const place = this.#places.get(domain);
    if (place === undefined) {
      const isLeftBehind = home.capabilities.durable && (await this.#hasGroups(home, domain));
      return isLeftBehind ? { kind: "left-behind", place: placeOf(home) } : undefined;
    }
    if (!configured) return { kind: isGone(place) ? "missing" : "unconfigured", place };
    return (await adapter.readSecret(PLACED_SECRET)) === undefined ? { kind: "missing", place } : undefined;
  }

  /** Records the domains that have groups already, or give up their former ones. The others follow with their first commit. */
  async adopt(domains: readonly string[]): Promise<void> {
    const settled: string[] = [];
    for (const domain of domains) {
      const { adapter } = this.#environment.configOf(domain);
      const givesUp =
        this.#fresh.has(domain) &&
        (this.#places.has(domain) || (await this.#hasGroups(this.#environment.home, domain)));
      if (givesUp || (await this.#hasGroups(adapter, domain))) settled.push(domain);
    }
    await this.tryToRecord(settled);
  }

  /** A node must also start on a full disk, and a stored commit must not fail. The domain's next snapshot tries again. */
  async tryToRecord(domains: Iterable<string>): Promise<void> {
    await this.record(domains).catch(() => undefined);
  }

  /** Records that these domains have their groups where they are configured. */
  async record(domains: Iterable<string>): Promise<void> {
    const { home } = this.#environment;
    if (!home.capabilities.durable) return;
    const changed = new Map<string, StorageBackend>();
    for (const domain of domains) {
      const { adapter } = this.#environment.configOf(domain);
      if (adapter === home) {
        this.#recorded.delete(domain);
        if (this.#places.delete(domain)) this.#isDirty = true;
      } else if (adapter.capabilities.durable && this.#recorded.get(domain) !== adapter) {
        await this.#place(domain, adapter);
        changed.set(domain, adapter);
      }
    }
    await (this.#writing = this.#writing.catch(() => undefined).then(() => this.#write()));
    for (const [domain, adapter] of changed) this.#recorded.set(domain, adapter);
  }

  async #place(domain: string, adapter: StorageBackend): Promise<void> {
    if ((await adapter.readSecret(PLACED_SECRET)) === undefined)
      await adapter.writeSecret(PLACED_SECRET, Uint8Array.of(1));
    if (this.#places.get(domain) !== placeOf(adapter)) this.#isDirty = true;
    this.#places.set(domain, placeOf(adapter));
  }

  async #write(): Promise<void> {
    if (!this.#isDirty) return;
    const home = await this.#environment.open(this.#environment.home);
    this.#isDirty = false;
    try {
      await home.writeSecret(PLACEMENT_SECRET, encodePlacement({ home: placeOf(home), domains: this.#places }));
    } catch (error) {
      this.#isDirty = true;
      throw error;
    }
  }

  async #hasGroups(adapter: StorageBackend, domain: string): Promise<boolean> {
    return await hasGroups(await this.#environment.open(adapter), domain);
  }
}
