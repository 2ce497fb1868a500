// The options of a running node, checked and with their defaults.
import type { AnyCrdtType } from "@coppice/crdt";
import { type GroupId, domainOf, encodeGroupId, groupKeyPrefixes } from "@coppice/storage";
import type { Access, CredentialSource } from "../clients/access/access-options.ts";
import type { Durability, Publish } from "../core/lifecycle/commit-pipeline.ts";
import type { Limits } from "../core/limits.ts";
import { ReplicationError } from "../error.ts";
import type { Logger } from "../basics/logger.ts";
import type { PeerId, Transport } from "../transport.ts";

/** A report of a background event, for operators. */
export interface Notice {
  /** Stable, upper case; listed in `docs/reference/errors.md`. */
  readonly code: string;
  readonly message: string;
  readonly peer?: PeerId;
  readonly group?: GroupId;
  /** Of `WRITE_REFUSED`: only the reason, such as the string that a check has returned. */
  readonly reason?: string;
  /** Of `WRITE_REFUSED` on a client, which can cover several writes: up to 20 distinct reasons. `reason` is the latest. */
  readonly reasons?: readonly string[];
}

/** `DomainPolicy` with every default filled in. */
export interface ResolvedPolicy {
  readonly durability: Durability | undefined;
  readonly publish: Publish;
  readonly snapshotIntervalMs: number | undefined;
  readonly expireAfterMs?: number | undefined;
  readonly historyMs?: number | undefined;
  /** Only of a `GroupPolicy`. */
  readonly syncIntervalMs?: number | undefined;
}

/** `NodeOptions` with every default filled in. */
export interface ResolvedNodeOptions {
  readonly types: readonly AnyCrdtType[];
  /** The backend or group storage of the option. Undefined in a tab. */
  readonly storage?: unknown;
  readonly transport: Transport | undefined;
  readonly access?: Access | undefined;
  readonly clients?: Transport | undefined;
  readonly credential: CredentialSource | undefined;
  readonly user: string | undefined;
  /** Of domains that have none of their own. */
  readonly policy: ResolvedPolicy;
  readonly policies: ReadonlyMap<string, ResolvedPolicy>;
  /** By selection (`selections.ts`). */
  readonly groupPolicies: ReadonlyMap<string, ResolvedPolicy>;
  readonly domains: readonly string[] | undefined;
  /** What is selected from the start (`selections.ts`); undefined for all groups of the domains. */
  readonly replicate: readonly string[] | undefined;
  readonly rosters: ReadonlyMap<string, readonly PeerId[]>;
  readonly collectClientRows?: boolean | undefined;
  readonly soleMember?: boolean | undefined;
  readonly ephemeral?: boolean | undefined;
  /** Default true. */
  readonly redialKnownPeers?: boolean | undefined;
  /** Default true. */
  readonly peerExchange?: boolean | undefined;
  readonly syncIntervalMs: number;
  readonly idleGraceMs: number;
  readonly servedBytesMax?: number | undefined;
  readonly replaysAfter?: Promise<unknown> | undefined;
  readonly heartbeatMs: number;
  readonly limits: Limits;
  readonly logger: Logger;
  readonly onNotice: (notice: Notice) => void;
  readonly now: () => number;
}

/** Throws `TypeError` for what is no CRDT type. */
export function checkType(type: unknown): void {
  if (!isType(type)) throw new TypeError("not a CRDT type: pass one such as gCounter or lwwMap()");
}

export function isType(type: unknown): boolean {
  const { name, create, mutator } = (type ?? {}) as Partial<AnyCrdtType>;
  return typeof name === "string" && typeof create === "function" && typeof mutator === "function";
}

export type Policies = Pick<ResolvedNodeOptions, "policy" | "policies" | "groupPolicies">;

/** How the group of a key is kept. */
export function policyOf(options: Policies, domain: string, key: string): ResolvedPolicy {
  if (options.groupPolicies.size > 0) {
    for (const selection of groupKeyPrefixes(key).toReversed()) {
      const own = options.groupPolicies.get(selection);
      if (own !== undefined) return own;
    }
  }
  return options.policies.get(domain) ?? options.policy;
}

/** Whether the keys of a group expire. */
export function hasLifetime(options: Policies, id: GroupId): boolean {
  return policyOf(options, domainOf(id), encodeGroupId(id)).expireAfterMs !== undefined;
}

/** The members of a domain. */
export interface Roster {
  /** All of them but this node. */
  readonly others: readonly PeerId[];
  /** How many there are in all. */
  readonly size: number;
}

/** Throws `NO_MEMBERSHIP` where a domain has no roster. */
export function rosterOf(options: ResolvedNodeOptions, domain: string, self: PeerId): Roster {
  const ids = options.rosters.get(domain);
  if (ids !== undefined) return { others: ids.filter((id) => id !== self), size: ids.length };
  const remedy =
    options.credential === undefined
      ? "give every node the option rosters, or every daemon the domain's setting roster"
      : "a client reaches only its server, so use the number 1";
  throw new ReplicationError("NO_MEMBERSHIP", `domain ${JSON.stringify(domain)} has no roster; ${remedy}`);
}
