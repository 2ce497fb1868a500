import type { Actor } from "@coppice/crdt";
import { ReplicationError } from "../../error.ts";

/** Rate limits of a peer. */
export interface Rates {
  readonly eventsPerSecondMax: number;
  readonly newActorsPerMinuteMax: number;
}

/** A peer counts as abusive once it has sent this many seconds' worth of ignored events. */
const PATIENCE_S = 60;
/**
 * Each event that is taken cancels this many ignored ones: a peer that sends up to this multiple of the rate is never
 * abusive.
 */
const FORGIVEN = 4;
/** Bytes added to each presence or broadcast message when it is counted. */
export const MESSAGE_OVERHEAD_BYTES = 64;
/** This many bytes of such messages count as one event. */
const BYTES_PER_EVENT = 16;
/** Actors remembered of one peer. */
const KNOWN_ACTORS_MAX = 100_000;

/**
 * Token buckets of one peer. Nothing is lost by ignoring events: their group is asked for again later, as after a lost
 * frame. A peer that keeps sending far more than it may is cut off.
 */
export class PeerMeter {
  readonly #rates: Rates;
  readonly #events: Bucket;
  readonly #actors: Bucket;
  readonly #known = new Set<Actor>();
  #ignored = 0;

  constructor(rates: Rates) {
    this.#rates = rates;
    this.#events = new Bucket(rates.eventsPerSecondMax / 1000, rates.eventsPerSecondMax);
    this.#actors = new Bucket(rates.newActorsPerMinuteMax / 60_000, rates.newActorsPerMinuteMax);
  }

  /**
   * Whether to take events, at a time in milliseconds that never goes back. `actor` is given when it is new in its group; it counts
   * against the rate only the first time, for one actor may well have written in very many groups. Throws `LIMIT_EXCEEDED` if the
   * link is to end.
   */
  takes(events: number, actor: Actor | undefined, now: number): boolean {
    if (actor !== undefined && !this.#known.has(actor)) {
      if (!this.#actors.take(1, now)) return false;
      if (this.#known.size >= KNOWN_ACTORS_MAX) this.#known.clear();
      this.#known.add(actor);
    }
    if (this.#events.take(events, now)) {
      // Only a part is cancelled at a time, because even of a flood some events are taken.
      this.#ignored = Math.max(0, this.#ignored - FORGIVEN * events);
      return true;
    }
    this.#ignored += events;
    if (this.#ignored <= PATIENCE_S * this.#rates.eventsPerSecondMax) return false;
    throw new ReplicationError("LIMIT_EXCEEDED", "it keeps sending more than it may (eventsPerSecondMax)");
  }

  /** The same for a message of so many bytes that nobody stores. */
  takesMessage(bytes: number, now: number): boolean {
    return this.takes(Math.ceil((bytes + MESSAGE_OVERHEAD_BYTES) / BYTES_PER_EVENT), undefined, now);
  }
}

/** A token bucket. Something larger than its capacity passes when it is full. */
export class Bucket {
  readonly #perMs: number;
  readonly #size: number;
  #level: number;
  #at: number | undefined;

  constructor(perMs: number, size: number) {
    this.#perMs = perMs;
    this.#size = size;
    this.#level = size;
  }

  /** Counts what has been done already; the bucket may go into debt. */
  charge(count: number): void {
    this.#level -= count;
  }

  take(count: number, now: number): boolean {
    this.#level = Math.min(this.#size, this.#level + (now - (this.#at ?? now)) * this.#perMs);
    this.#at = now;
    if (this.#level < Math.min(count, this.#size)) return false;
    this.#level -= count;
    return true;
  }
}
