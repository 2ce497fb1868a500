// The presence states that a node has received in one group.
import type { PeerId } from "../../transport.ts";
import type { Peer } from "./peer.ts";
import type { Topic } from "./relay.ts";

/** States in one group, such as a cursor and a state of the program for each of 256 nodes; further ones are ignored. */
export const ORIGINS_MAX = 512;
const MARKS_MAX = 4096;
/** Copies of a message may still be travelling for so long. */
const TRAVEL_MS = 2000;

export interface Entry {
  clock: number;
  /** Empty in a *mark*, which keeps a late copy of a state from bringing back an origin that has left. */
  readonly state: Uint8Array;
  expiresAt: number;
  /** The leased link that brought the state. */
  readonly lessee?: Peer | undefined;
  /** Its message, which a server encodes once for all clients. */
  encoded?: Uint8Array | undefined;
}

/** Marks have a limit of their own, so that those who have left never take the place of those who are there. */
export class PresenceRoom {
  declare readonly topic: Topic;
  readonly entries: Map<PeerId, Entry> = new Map();
  /** When each mark was made, the oldest first. */
  #marks: Map<PeerId, number> | undefined;

  constructor(topic: Topic) {
    this.topic = topic;
  }

  get isFull(): boolean {
    return this.entries.size - (this.#marks?.size ?? 0) >= ORIGINS_MAX;
  }

  /** Whether marks are displaced while they are still needed. A state that was passed on could then circle between members. */
  isOverrun(now: number): boolean {
    if (this.#marks === undefined || this.#marks.size < MARKS_MAX) return false;
    const [oldest = 0] = this.#marks.values();
    return now - oldest < TRAVEL_MS;
  }

  put(origin: PeerId, entry: Entry, now: number): void {
    this.entries.set(origin, entry);
    this.#marks?.delete(origin);
    if (entry.state.length > 0 || (this.#marks ??= new Map()).set(origin, now).size <= MARKS_MAX) return;
    const [oldest = origin] = this.#marks.keys();
    this.delete(oldest);
  }

  delete(origin: PeerId): void {
    this.entries.delete(origin);
    this.#marks?.delete(origin);
  }
}
