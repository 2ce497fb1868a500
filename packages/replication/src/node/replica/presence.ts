import { type MessageCipher, Reader, type Value, Writer, readValue, writeValue } from "@coppice/crdt";
import type { PresenceChange } from "../../core/peers/presence.ts";
import { PRESENCE_BYTES_MAX } from "../../core/wire/messages.ts";
import { checkFunction } from "../../error.ts";
import { checkNames } from "../../basics/option-checks.ts";
import type { PeerId } from "../../transport.ts";

/** What a presence handle needs of its group. */
export interface PresenceEnvironment {
  set(state: Uint8Array | undefined, user?: string): void;
  states(): ReadonlyMap<PeerId, Uint8Array>;
  watch(fn: (only?: PresenceChange) => void): () => void;
}

export interface PresenceOptions {
  /** One of several users at this node, of 1 to 64 characters. Default: the node itself. */
  readonly user?: string;
}

const USER_LENGTH_MAX = 64;

function userOf(options: PresenceOptions): string | undefined {
  checkNames("presence", options, { user: true });
  const { user } = options;
  if (user === undefined || (typeof user === "string" && user !== "" && user.length <= USER_LENGTH_MAX)) return user;
  throw new RangeError(`a user of presence has 1 to ${USER_LENGTH_MAX} characters`);
}

/**
 * A small, temporary state for each node in a group, such as a cursor or a name. It is sent immediately and never
 * stored. It needs no updates to stay, and is removed when its node leaves. If a node fails silently, that takes up to 15 seconds
 * for a member, and 30 for a client.
 */
export class Presence {
  readonly #environment: PresenceEnvironment;
  readonly #cipher: MessageCipher | undefined;

  constructor(environment: PresenceEnvironment, cipher?: MessageCipher) {
    this.#cipher = cipher;
    this.#environment = environment;
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "Presence";
  }

  /**
   * Sets this node's state, of at most 4 KiB encoded (`RangeError`). With `user`, it sets the state of one user at this
   * node, which `states()` lists as `NODE/USER`. Encryption takes 40 bytes of the limit.
   */
  set(state: Value, options: PresenceOptions = {}): void {
    const user = userOf(options);
    const writer = new Writer();
    writeValue(writer, state);
    const bytes = this.#cipher?.seal(writer.peek(), "presence") ?? writer.take();
    if (bytes.length > PRESENCE_BYTES_MAX) {
      throw new RangeError(`a presence state of ${bytes.length} bytes is above ${PRESENCE_BYTES_MAX}`);
    }
    this.#environment.set(bytes, user);
  }

  /** Removes the state of this node, or of one of its users. */
  clear(options: PresenceOptions = {}): void {
    this.#environment.set(undefined, userOf(options));
  }

  /** Returns the states of all nodes and their users, including this node's. */
  states(): ReadonlyMap<PeerId, Value> {
    const states = new Map<PeerId, Value>();
    for (const [peer, bytes] of this.#environment.states()) {
      try {
        const plain = this.#cipher === undefined ? bytes : this.#cipher.open(bytes, "presence");
        if (plain !== undefined) states.set(peer, readValue(new Reader(plain)));
      } catch {
        // A state that cannot be read is as good as none: it is replaced or forgotten within seconds.
      }
    }
    return states;
  }

  /** Calls `fn` after each change until the replica closes, and returns a function that unsubscribes. */
  subscribe(fn: (states: ReadonlyMap<PeerId, Value>) => void): () => void {
    checkFunction(fn, "subscribe");
    return this.#environment.watch(() => fn(this.states()));
  }
}
