import { decodeGroupKey, domainOf } from "@coppice/storage";
import type { CoreEnvironment } from "./core-environment.ts";

/** Peers can name any group, and each costs memory for its presence. */
export const TOPICS_MAX = 1024;
/** As long as presence and broadcasts remember an origin. */
const REMEMBER_MS = 75_000;

/** The groups without events whose presence and broadcasts a member passes on. Only nodes that have one open know it. */
export class UnknownTopics {
  readonly #core: CoreEnvironment;
  /** By key, the least recent first. */
  readonly #usedAt = new Map<string, number>();

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  takes(key: string): boolean {
    const { peers } = this.#core;
    if (peers.selectors?.isSelected(key) === true) return true;
    if (peers.members.size < 2 || !this.#isReplicated(key)) return false;
    const now = this.#core.now();
    for (const [oldest, usedAt] of this.#usedAt) {
      if (now - usedAt < REMEMBER_MS) break;
      this.#usedAt.delete(oldest);
    }
    if (!this.#usedAt.delete(key) && this.#usedAt.size >= TOPICS_MAX) return false;
    this.#usedAt.set(key, now);
    return true;
  }

  #isReplicated(key: string): boolean {
    try {
      return !this.#core.selection.isPartial && this.#core.groups.isInterestedIn(domainOf(decodeGroupKey(key)));
    } catch {
      // It is not the key of a group.
      return false;
    }
  }
}
