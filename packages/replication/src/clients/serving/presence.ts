// Presence and broadcasts of clients, under names that they cannot choose.
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { SyncParts } from "../../core/sync/sync-parts.ts";
import type { Broadcast, Presence } from "../../core/wire/messages.ts";
import type { Client } from "./client.ts";
import type { WriteGuard } from "./write-guard.ts";
import { userOf } from "./writes.ts";

/** States of one client in one group, such as one for each tab. */
const STATES_MAX = 64;
/** A slash and the `user` of `Presence.set`. */
const SUFFIX_LENGTH_MAX = 65;
const GONE = new Uint8Array(0);

export class ClientPresence {
  readonly #core: CoreEnvironment;
  readonly #parts: SyncParts;
  readonly #guard: WriteGuard;
  #clock = 0;

  constructor(core: CoreEnvironment, parts: SyncParts, guard: WriteGuard) {
    this.#core = core;
    this.#parts = parts;
    this.#guard = guard;
  }

  /** Passes a message on as `USER/CLIENT`. Of the origin that the client gave, only what follows its own id is kept. */
  take(client: Client, message: Presence | Broadcast): void {
    // On a new link a client also passes on what it has heard of others.
    if (message.origin !== client.id && !message.origin.startsWith(`${client.id}/`)) return;
    const clock = this.#nextClock();
    if (message.kind === "broadcast") {
      return this.#parts.broadcasts.onBroadcast(client, { ...message, origin: client.origin, clock });
    }
    const suffix = message.origin.slice(client.id.length);
    if (suffix.length > SUFFIX_LENGTH_MAX) return;
    const origin = client.origin + suffix;
    const origins = client.present.get(message.key) ?? new Set();
    if (!origins.has(origin) && (origins.size >= STATES_MAX || message.state.length === 0)) return;
    if (message.state.length > 0) {
      const { key, state } = message;
      if (this.#guard.budgets?.mayBePresent(userOf(client, key), `${key} ${origin}`, state.length) === false) return;
    }
    if (message.state.length === 0) origins.delete(origin);
    else client.present.set(message.key, origins.add(origin));
    // A client that is notified of a drop repeats its states.
    if (!this.#parts.presence.onPresence(client, { ...message, origin, clock })) client.dropped ||= 1;
  }

  /** Removes a client from a group at once: it has lost its link or its right. */
  leave(client: Client, key: string): void {
    const origins = client.present.get(key) ?? [];
    client.present.delete(key);
    for (const origin of origins) {
      // It has expired, or the client has moved to another server.
      if (this.#parts.presence.received.get(key)?.entries.get(origin)?.lessee !== client) continue;
      this.#parts.presence.accept(client, { kind: "presence", key, origin, clock: this.#nextClock(), state: GONE });
    }
  }

  /** The clock of a repeat on a client's behalf. The step is small, so that the client's next server overrules it. */
  clockAfter(clock: number): number {
    this.#clock = Math.max(this.#clock, clock + 1);
    return clock + 1;
  }

  #nextClock(): number {
    // A thousand steps a millisecond: a busy member must not run ahead of the one that a client goes to next.
    return (this.#clock = Math.max(this.#clock + 1, Math.floor(this.#core.now()) * 1000));
  }
}
