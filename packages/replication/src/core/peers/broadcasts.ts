import type { PeerId } from "../../transport.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import type { Group } from "../directory/group.ts";
import type { Broadcast } from "../wire/messages.ts";
import type { Peer } from "./peer.ts";
import { Bucket, MESSAGE_OVERHEAD_BYTES } from "./peer-meter.ts";
import { type Topic, relay, topicOf } from "./relay.ts";

/** Bytes that this node broadcasts in a second, in all groups together. */
const BYTES_PER_SECOND_MAX = 4 * 1024 * 1024;
/** How long it is remembered how far an origin was heard. */
const REMEMBER_MS = 60_000;
/** Origins remembered in one group, and new ones in a heartbeat interval; what further ones say is dropped. */
const ORIGINS_MAX = 8192;
const NEW_ORIGINS_MAX = 256;

export interface BroadcastsEnvironment {
  readonly self: PeerId;
  /** A message of another node, once. */
  received(group: Group, message: Uint8Array, origin: PeerId): void;
  /** Something is to be sent. */
  wake(): void;
}

interface Heard {
  readonly clock: number;
  readonly expiresAt: number;
}

/**
 * Messages to all nodes of a group, neither stored nor repeated: each arrives at most once, and those of one node in
 * order. They are sent by the gossip rule (`router.ts`). A message is dropped when a queue is full or a limit is
 * exceeded.
 *
 * Clocks number the messages of a node and start at the wall clock, so that a restarted node is not ignored.
 */
export class Broadcasts {
  readonly #core: CoreEnvironment;
  readonly #environment: BroadcastsEnvironment;
  readonly #rate = new Bucket(BYTES_PER_SECOND_MAX / 1000, BYTES_PER_SECOND_MAX);
  /** How far each origin was heard, by the group's key. */
  readonly #heard = new Map<string, Map<PeerId, Heard>>();
  readonly #newOrigins = new Map<string, number>();
  #clock = 0;

  constructor(core: CoreEnvironment, environment: BroadcastsEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  /** Sends a message to the group. Returns false, and sends nothing, when this node exceeds its limit. */
  send(group: Group, message: Uint8Array, isRoutine?: boolean): boolean {
    const { counts } = this.#core;
    const now = this.#core.now();
    if (!this.#rate.take(message.length + MESSAGE_OVERHEAD_BYTES, now)) {
      counts.broadcastsDropped++;
      return false;
    }
    counts.broadcastsSent++;
    this.#clock = Math.max(this.#clock + 1, now);
    const { key } = group;
    this.#tell(group, {
      kind: "broadcast",
      key,
      origin: this.#environment.self,
      clock: this.#clock,
      message,
      delay: isRoutine ? "routine" : undefined,
    });
    this.#environment.wake();
    return true;
  }

  onBroadcast(from: Peer, broadcast: Broadcast): void {
    const { counts } = this.#core;
    const now = this.#core.now();
    const isTaken = from.meter?.takesMessage(broadcast.message.length, now) !== false;
    const topic = topicOf(this.#core, broadcast.key);
    if (topic === undefined || broadcast.origin === this.#environment.self) return;
    if (!isTaken || !this.#isRoomFor(broadcast)) {
      counts.broadcastsDropped++;
      return;
    }
    if (!this.#hear(broadcast, now)) return;
    counts.broadcastsReceived++;
    this.#tell(topic, broadcast, from);
    const group = this.#core.groups.get(topic.key);
    // A copy: it must not keep the whole frame alive.
    if (group !== undefined) this.#environment.received(group, broadcast.message.slice(), broadcast.origin);
  }

  /** Forgets origins that have not been heard for long. */
  tick(): void {
    const now = this.#core.now();
    this.#newOrigins.clear();
    for (const [key, origins] of this.#heard) {
      for (const [origin, { expiresAt }] of origins) if (expiresAt <= now) origins.delete(origin);
      if (origins.size === 0) this.#heard.delete(key);
    }
  }

  #isRoomFor({ key, origin }: Broadcast): boolean {
    const origins = this.#heard.get(key);
    if (origins?.has(origin) === true) return true;
    const count = (this.#newOrigins.get(key) ?? 0) + 1;
    this.#newOrigins.set(key, count);
    return count <= NEW_ORIGINS_MAX && (origins?.size ?? 0) < ORIGINS_MAX;
  }

  /** Whether the message is new here. */
  #hear({ key, origin, clock }: Broadcast, now: number): boolean {
    const origins = this.#heard.get(key) ?? new Map<PeerId, Heard>();
    if ((origins.get(origin)?.clock ?? -1) >= clock) return false;
    origins.set(origin, { clock, expiresAt: now + REMEMBER_MS });
    this.#heard.set(key, origins);
    return true;
  }

  #tell(group: Topic, broadcast: Broadcast, from?: Peer): void {
    this.#core.counts.broadcastsDropped += relay(this.#core, group, broadcast, from);
  }
}
