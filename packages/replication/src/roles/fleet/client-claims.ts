// The claims that let only the server of a client's newest link append its events.
import { type Actor, actorNode } from "@coppice/crdt";
import { StorageError } from "@coppice/storage";
import type { SharedClaim } from "@coppice/storage/fleet";
import type { Client } from "../../clients/serving/client.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import type { Link, PeerId } from "../../transport.ts";
import type { Claims } from "./claims.ts";
import type { FleetEnvironment } from "./environment.ts";

/** The journal removes a claim an hour after it has expired. */
const RENEW_MS = 10 * 60_000;
const RENEWED_MAX = 256;

export interface LinkClaim {
  readonly claim: SharedClaim;
  readonly link: Link;
  /** Whether the events of the link must not be appended any more. */
  isLost: boolean;
  /** Whether it was lost with an era, so that no other server is known to have judged its events. */
  hasEraEnded?: boolean;
}

/**
 * A link takes its claim once, before the client is allowed to send anything. If it claimed later or again, it could
 * take the claim back for events that have waited in its socket while the client went elsewhere.
 */
export class ClientClaims {
  readonly #environment: FleetEnvironment;
  readonly #claims: Claims;
  readonly #committed: () => Promise<unknown>;
  /** By node. A claim stays until its link has ended and its events are committed. */
  readonly #held = new Map<string, LinkClaim>();
  readonly #taken = new WeakMap<Client, Promise<void>>();
  #renewedAt = performance.now();

  /** `committed` resolves once all writes made so far are. */
  constructor(environment: FleetEnvironment, claims: Claims, committed: () => Promise<unknown>) {
    this.#environment = environment;
    this.#claims = claims;
    this.#committed = committed;
  }

  /** See `Fleet.claimClient`. */
  async take(peer: PeerId): Promise<void> {
    const client = this.#linked(peer);
    if (client === undefined) return;
    const taking = this.#taken.get(client) ?? this.#take(client);
    this.#taken.set(client, taking);
    try {
      await taking;
    } catch (error) {
      if (this.#taken.get(client) === taking) this.#taken.delete(client);
      throw error;
    }
  }

  async #take({ node, link }: Client): Promise<void> {
    // The events of its former link depend on the former claim.
    if (this.#held.has(node)) await this.#committed();
    if (this.clientOf({ link }) === undefined) return;
    const claim = await this.#claims.takeOver("client", node);
    if (this.clientOf({ link }) !== undefined) this.#held.set(node, { claim, link, isLost: false });
  }

  #linked(peer: PeerId): Client | undefined {
    return clientsOf(this.#environment.core)?.linked.get(peer);
  }

  /** Undefined once the link has ended. */
  clientOf({ link }: Pick<LinkClaim, "link">): Client | undefined {
    const client = this.#linked(link.peer);
    return client?.link === link ? client : undefined;
  }

  /** The claim on which the uncommitted events of an actor depend; undefined for this server's own. */
  of(actor: Actor): LinkClaim | undefined {
    return this.ofNode(actorNode(actor));
  }

  ofNode(node: string): LinkClaim | undefined {
    return this.#held.get(node);
  }

  /** A client that is still there connects again, and sends again what is not confirmed. */
  lose(held: LinkClaim): void {
    held.isLost = true;
    if (this.clientOf(held) !== undefined) clientsOf(this.#environment.core)?.drop(held.link.peer);
  }

  /** Ends a client's link, and keeps its uncommitted events out of the journal. */
  expel({ node, link }: Client): void {
    const held = this.#held.get(node);
    if (held?.link === link) this.lose(held);
  }

  /** The database may have lost that another server took a claim over. */
  loseAll(): void {
    for (const held of this.#held.values()) {
      held.hasEraEnded = true;
      this.lose(held);
    }
  }

  /** Renews the claims that this server still has, and loses the others. An append does not tell which claim has failed it. */
  async check(all: readonly LinkClaim[]): Promise<void> {
    const [first] = all;
    if (first === undefined) return;
    try {
      await this.#environment.journal.append({ claims: inLockOrder(all) });
    } catch (error) {
      if (!isLocked(error)) throw error;
      if (all.length === 1) return this.lose(first);
      await this.check(all.slice(0, all.length >> 1));
      await this.check(all.slice(all.length >> 1));
    }
  }

  /** Call before each poll. */
  begin(): void {
    if (performance.now() - this.#renewedAt < RENEW_MS) return;
    this.#renewedAt = performance.now();
    // Several more attempts follow before a claim is removed.
    this.#renew().catch(() => {});
  }

  async #renew(): Promise<void> {
    const ended = [...this.#held].filter(([, held]) => this.clientOf(held) === undefined);
    if (ended.length > 0) await this.#committed();
    for (const [node, held] of ended) if (this.#held.get(node) === held) this.#held.delete(node);
    const linked = [...this.#held.values()].filter((held) => this.clientOf(held) !== undefined);
    for (let at = 0; at < linked.length; at += RENEWED_MAX) await this.check(linked.slice(at, at + RENEWED_MAX));
  }
}

/** The journal locks claims in the order given, and a renewal may run beside an append. */
export function inLockOrder(all: readonly LinkClaim[]): SharedClaim[] {
  return all.map(({ claim }) => claim).sort((one, other) => (one.name < other.name ? -1 : 1));
}

export function isLocked(error: unknown): boolean {
  return error instanceof StorageError && error.code === "LOCKED";
}
