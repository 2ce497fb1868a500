// Holds back a level that forbids unconfirmed writes while it is in doubt, so that editors stay open; see `doubts.ts`.
import type { Group } from "../../../core/directory/group.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import { encodeMessage } from "../../../core/wire/message-codec.ts";
import type { Doubts } from "./doubts.ts";

export class DoubtedLevels {
  readonly #doubts: Doubts;
  /** By key. `isStale`: the server has yet to confirm that it has forgotten its decision, so a level may repeat that. */
  readonly #held = new Map<string, { readonly group: Group; isStale: boolean }>();

  constructor(doubts: Doubts) {
    this.#doubts = doubts;
  }

  has(key: string): boolean {
    return this.#held.has(key);
  }

  /** See `Doubts.restart`. Returns the keys whose levels were held. */
  restart(): string[] {
    const keys = [...this.#held.keys()];
    this.#held.clear();
    this.#doubts.restart();
    return keys;
  }

  /** Returns whether the level is held. `accept` is then called if it becomes final. */
  hold(group: Group, accept: () => void): boolean {
    if (this.#held.get(group.key)?.isStale === true) return true;
    const held = { group, isStale: false };
    const isHeld = this.#doubts.forbidden(group, {
      askAgain: (server) => {
        held.isStale = true;
        reselect(server, group.key);
      },
      accept,
    });
    if (isHeld) this.#held.set(group.key, held);
    return isHeld;
  }

  /** Holds a level while the group's journal is read. The result tells whether that level is still the last answer. */
  defer(group: Group): () => boolean {
    const held = { group, isStale: false };
    this.#held.set(group.key, held);
    return () => this.#held.get(group.key) === held;
  }

  /** The level of a group counts, or is no longer needed. */
  release(key: string): void {
    const held = this.#held.get(key);
    if (held !== undefined) this.#doubts.end(held.group);
    this.#held.delete(key);
  }

  /** The server has answered `unselected`. */
  forgotten(key: string): void {
    const held = this.#held.get(key);
    if (held !== undefined) held.isStale = false;
  }

  /** Repeats the questions that may be lost. */
  tick(server: Peer): void {
    if (!server.isBlocked) for (const [key, { isStale }] of this.#held) if (isStale) reselect(server, key);
  }
}

/** A server keeps a decision for as long as the group is selected. */
function reselect(server: Peer, selection: string): void {
  for (const isSelected of [false, true]) server.post(encodeMessage({ kind: "select", isSelected, selection }));
}
