// Has a peer put the domains that it has confirmed on stable storage.
import type { Group } from "../../directory/group.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import { encodeMessage } from "../../wire/message-codec.ts";
import type { Ack } from "../../wire/messages.ts";
import { ALL_ACTORS } from "./catch-up.ts";

/** A question is repeated after so long. */
const ASK_AGAIN_MS = 2000;

/**
 * The question is a reminder that names one group of the domain and no event, and wants a durable acknowledgement. So a domain costs
 * the peer one sync and one loaded group, however many groups it has. A peer of 0.6.0 syncs the storage of that group, too.
 */
export class DomainSyncs {
  readonly #core: CoreEnvironment;
  /** For each domain without an answer, the keys of the groups that a question can name. The next one is last. */
  readonly #open = new Map<string, string[]>();
  /** The domains that this node has on stable storage, and that the peer cannot keep there. */
  readonly volatile: Set<string> = new Set();
  #askedAt = -Infinity;

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  get awaited(): string | undefined {
    const [domain] = this.#open.keys();
    return domain;
  }

  /** Call it for each group before `advance`. */
  add({ key, domain }: Group): void {
    if (!this.#open.has(domain)) this.#open.set(domain, []);
    this.#open.get(domain)?.push(key);
  }

  /** Call it regularly, once the peer has confirmed all groups. */
  advance(peer: Peer): void {
    if (this.#core.now() - this.#askedAt < ASK_AGAIN_MS) return;
    this.#askedAt = this.#core.now();
    for (const [domain, keys] of this.#open) {
      const group = this.#take(keys);
      // Only deletions are left, which every peer syncs.
      if (group === undefined) this.#open.delete(domain);
      else {
        const { key, epoch } = group;
        peer.post(encodeMessage({ kind: "remind", key, epoch, actor: ALL_ACTORS, seq: 0, durable: true }));
      }
    }
  }

  /** Each repetition names another group, because the peer may have deleted one, or be unable to load it. */
  #take(keys: string[]): Pick<Group, "key" | "epoch"> | undefined {
    for (let key = keys.pop(); key !== undefined; key = keys.pop()) {
      const group = this.#core.groups.view(key);
      if (group === undefined || group.phase === "deleted") continue;
      keys.unshift(key);
      return group;
    }
    return undefined;
  }

  onAck({ key, actor, durable }: Ack): void {
    if (actor !== ALL_ACTORS || this.#askedAt === -Infinity) return;
    const domain = this.#core.groups.view(key)?.domain;
    if (domain === undefined || !this.#open.delete(domain)) return;
    // A node that is itself in memory risks no more than before with a peer that is, too.
    if (!durable && this.#core.canSync([domain])) this.volatile.add(domain);
  }
}
