/**
 * The server's end of leased links; see `core/peers/presence.ts`.
 *
 * A client gets the unchanged states of its groups only in a *refresh*, which shares the packet of a heartbeat. Members and the
 * other servers of a fleet need more repeats than a client sends, so the server makes them.
 */
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { Entry } from "../../core/peers/presence-room.ts";
import { type PresenceTable, REFRESH_MS, REPEAT_MS } from "../../core/peers/presence.ts";
import { type Topic, relay } from "../../core/peers/relay.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import type { Client } from "./client.ts";
import type { ClientPresence } from "./presence.ts";

/** A refresh of so many states costs about as much as a write to a socket. */
const FEW_STATES_MAX = 16;

export class PresenceLeases {
  readonly #core: CoreEnvironment;
  readonly #table: PresenceTable;
  readonly #presence: ClientPresence;
  /** The rest of each refresh that waits for room in a queue. */
  readonly #refreshes = new Map<Client, Iterator<Uint8Array>>();
  #repeatAt = 0;

  constructor(core: CoreEnvironment, table: PresenceTable, presence: ClientPresence) {
    this.#core = core;
    this.#table = table;
    this.#presence = presence;
    table.onUnrelayed = (topic, origin, entry, lessee) => {
      if (lessee !== undefined) return this.#repeat(topic, origin, entry, false);
      for (const peer of core.peers.audience(topic))
        if (peer.isClientLink && peer.isOriginOf?.(origin) === false)
          peer.postIfRoom(encoded(topic.key, origin, entry));
    };
  }

  /** Call at every heartbeat. */
  tick(now: number): void {
    if (now < this.#repeatAt) return;
    this.#repeatAt = now + REPEAT_MS;
    const { members, onRelay } = this.#core.peers;
    if (members.size === 0 && onRelay === undefined) return;
    for (const { topic, entries } of this.#table.received.values())
      for (const [origin, entry] of entries) if (entry.lessee !== undefined) this.#repeat(topic, origin, entry, true);
  }

  #repeat(topic: Topic, origin: string, entry: Entry, isUnchanged: boolean): void {
    const clock = (entry.clock = this.#presence.clockAfter(entry.clock));
    entry.encoded = undefined;
    relay(
      this.#core,
      topic,
      { kind: "presence", key: topic.key, origin, clock, state: entry.state },
      undefined,
      isUnchanged,
    );
  }

  /** Begins a refresh if one is due, or the client's queue has dropped something. */
  review(client: Client, now: number, hasHeartbeat: boolean): void {
    const dueAt = client.refreshedAt + (hasHeartbeat ? REPEAT_MS : REFRESH_MS);
    if ((now < dueAt && !client.hasMissed) || this.#refreshes.has(client)) return;
    const rest = this.#states(client, client.hasMissed);
    client.refreshedAt = now;
    client.hasMissed = false;
    if (!this.#advance(client, rest)) this.#refreshes.set(client, rest);
  }

  /** Whether an additional refresh would cost more than the packet that an early heartbeat saves. */
  isInCrowd(client: Client): boolean {
    let states = 0;
    for (const key of client.present.keys()) {
      states += this.#table.received.get(key)?.entries.size ?? 0;
      if (states > FEW_STATES_MAX) return true;
    }
    return false;
  }

  /** Call several times a second. */
  pace(): void {
    for (const [client, rest] of this.#refreshes) if (this.#advance(client, rest)) this.forget(client);
  }

  forget(client: Client): void {
    this.#refreshes.delete(client);
  }

  /** Returns whether the refresh is complete. It leaves half of the queue to writes. */
  #advance(client: Client, rest: Iterator<Uint8Array>): boolean {
    while (client.queueBytes < this.#core.limits.clientQueueBytesMax / 2) {
      const next = rest.next();
      if (next.done === true) return true;
      client.post(next.value);
    }
    return false;
  }

  *#states(client: Client, withMarks: boolean): Generator<Uint8Array> {
    const { own, received } = this.#table;
    // The level is checked for each state, because it can change while the refresh waits.
    for (const key of (received.size < client.levels.size ? received : client.levels).keys()) {
      for (const [origin, entry] of received.get(key)?.entries ?? []) {
        if (!reads(client, key)) break;
        if ((withMarks || entry.state.length > 0) && !client.isOriginOf(origin)) yield encoded(key, origin, entry);
      }
    }
    for (const key of (own.size < client.levels.size ? own : client.levels).keys()) {
      for (const [origin, entry] of own.get(key)?.states ?? [])
        if (reads(client, key)) yield encoded(key, origin, entry);
    }
  }
}

function reads({ levels }: Client, key: string): boolean {
  return (levels.get(key) ?? "none") !== "none";
}

function encoded(key: string, origin: string, entry: Omit<Entry, "expiresAt">): Uint8Array {
  return (entry.encoded ??= encodeMessage({ kind: "presence", key, origin, clock: entry.clock, state: entry.state }));
}
