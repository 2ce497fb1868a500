// Tells every member that rights have changed.
import type { PeerId } from "../../transport.ts";
import { encodeAnyMessage } from "../wire/member-codec.ts";
import type { Recheck } from "../wire/messages.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import type { Peer } from "./peer.ts";

/** By then the periodic recheck has made up for a lost message. */
const REMEMBER_MS = 300_000;
const REMEMBERED_MAX = 100_000;
/** The newest that a member is told when it links. */
const REPEATED_MAX = 256;

/** Floods `recheck` messages: each member passes one on once. They carry no rights; each member asks its own application. */
export class Rechecks {
  readonly #core: CoreEnvironment;
  readonly #self: PeerId;
  /** Rechecks on this member only. */
  declare readonly apply: (user: string, prefix: string) => void;
  /** By origin and clock, the oldest first. */
  readonly #seen = new Map<string, { readonly message: Uint8Array; readonly at: number }>();
  #clock = 0;

  constructor(core: CoreEnvironment, self: PeerId, apply: (user: string, prefix: string) => void) {
    this.#core = core;
    this.#self = self;
    this.apply = apply;
  }

  send(user: string, prefix: string): void {
    this.#clock = Math.max(this.#clock + 1, Math.floor(this.#core.now()) * 1000);
    this.onRecheck(undefined, { kind: "recheck", origin: this.#self, clock: this.#clock, user, prefix });
  }

  onRecheck(from: Peer | undefined, recheck: Recheck): void {
    const id = `${recheck.clock} ${recheck.origin}`;
    if (this.#seen.has(id)) return;
    this.#expire();
    const message = encodeAnyMessage(recheck);
    this.#seen.set(id, { message, at: this.#core.now() });
    for (const peer of this.#core.peers.members.values()) {
      if (peer !== from && peer.id !== recheck.origin && peer.hello !== undefined) peer.post(message);
    }
    this.apply(recheck.user, recheck.prefix);
  }

  /** A member that was cut off has gone on serving its clients. */
  greet(peer: Peer): void {
    this.#expire();
    for (const { message } of [...this.#seen.values()].slice(-REPEATED_MAX)) peer.post(message);
  }

  #expire(): void {
    for (const [id, { at }] of this.#seen) {
      if (this.#seen.size < REMEMBERED_MAX && this.#core.now() - at < REMEMBER_MS) return;
      this.#seen.delete(id);
    }
  }
}
