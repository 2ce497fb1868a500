// What a program's node does when its domains are not configured as their groups are stored.
import type { StorageBackend } from "../backend.ts";
import { StorageError } from "../error.ts";
import { domainOf } from "../group-id.ts";
import type { Misplacement, Placement } from "./placement.ts";
import type { GroupCommit } from "./storage-types.ts";

/** The node that runs on a `Domains`. */
export interface DomainsUser {
  /** Whether it knows stored groups of a domain. */
  hasStored(domain: string): boolean;
  /** A domain was configured or reset. `isMoved`: its backend may have groups that the node has not listed. */
  configured(domain: string, isMoved: boolean): void;
  warn(message: string): void;
}

/** @internal For the other packages of this project. */
export class NodePlacement {
  readonly #placement: Placement;
  readonly #user: DomainsUser;
  /** The domains that have been configured in this run. The node knows their groups from their own backends. */
  readonly #configured: Set<string>;

  constructor(placement: Placement, user: DomainsUser, configured: readonly string[]) {
    this.#placement = placement;
    this.#user = user;
    this.#configured = new Set(configured);
  }

  /** Returns the domains that must be configured before they are used. Rejects with `INVALID_OPTIONS`. */
  async start(): Promise<readonly string[]> {
    const domains = await this.#placement.read();
    const awaited: string[] = [];
    for (const domain of domains) {
      const found = await this.#placement.check(domain);
      if (found?.kind === "unconfigured") awaited.push(domain);
      else if (found !== undefined) await this.#report(domain, found);
    }
    await this.#placement.adopt(domains);
    return awaited;
  }

  /** To be called before the running node lists a domain. Rejects with `INVALID_OPTIONS`. */
  async adopt(domain: string): Promise<void> {
    const found = await this.#placement.check(domain);
    // After `checkMove`, only deleted groups can be left behind.
    if (found !== undefined && found.kind !== "left-behind") await this.#report(domain, found);
    await this.#placement.adopt([domain]);
  }

  /** Throws `IN_USE` if journals would go on in a backend that lacks their beginning, which fails every commit of the node. */
  checkMove(domain: string, from: StorageBackend, to: StorageBackend): void {
    const isDurableMove = from !== to && from.capabilities.durable && to.capabilities.durable;
    if (!isDurableMove || this.#configured.has(domain) || !this.#user.hasStored(domain)) return;
    const remedy =
      'close the node and move them with "coppice migrate --domain", or configure the domain before createNode';
    throw new StorageError("IN_USE", `domain ${JSON.stringify(domain)} has groups in ${from.name}: ${remedy}`);
  }

  configured(domain: string, from: StorageBackend, to: StorageBackend): void {
    this.#configured.add(domain);
    this.#user.configured(domain, from !== to);
  }

  reset(domain: string): void {
    this.#user.configured(domain, false);
  }

  /** The record names a domain before its first write is acknowledged, so a backup after a crash finds that write. */
  async committed({ created = [], snapshots = [], deletions = [] }: GroupCommit): Promise<void> {
    if (created.length + snapshots.length + deletions.length === 0) return;
    const domains = new Set([...created, ...snapshots, ...deletions].map(({ id }) => domainOf(id)));
    await this.#placement.tryToRecord(domains);
  }

  async #report(domain: string, { kind, place }: Misplacement): Promise<void> {
    const about = `domain ${JSON.stringify(domain)} has stored its groups in ${place}`;
    if (kind !== "missing") throw new StorageError("INVALID_OPTIONS", `${about}: ${REMEDIES[kind]}`);
    // Programs delete the directory of a cache or a former tenant on purpose, so this is no error.
    this.#user.warn(
      `${about}, and now starts without them. Unless that is intended, stop the node, and mount or configure that storage`,
    );
    if (!this.#configured.has(domain)) await this.#placement.tryToRecord([domain]);
  }
}

const REMEDIES = {
  "left-behind": 'move them with "coppice migrate --domain", or configure it with fresh: true to start without them',
  unconfigured: "call configureDomain with that backend first, or resetDomain to go on without them",
} as const;
