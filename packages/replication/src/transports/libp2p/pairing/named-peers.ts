// The members that have no entry in the roll, such as the founder of a cluster. A node that came by an invite learns them from others.
import { isPeerId } from "./entry.ts";

/** A peer that a member has named in its introductions. */
export interface NamedPeer {
  readonly peer: string;
  /** The member that has named it first. */
  readonly by: string;
  /** Present while that member does not name it. */
  readonly isWithdrawn?: true;
}

const NAMED_MAX = 1000;

/**
 * Only the member that has named a peer first can withdraw it, or name it again. Nodes pass names on, so they would otherwise keep
 * bringing a withdrawn one back to each other.
 */
export class NamedPeers {
  readonly #names: Map<string, NamedPeer>;

  constructor(stored: readonly NamedPeer[] = []) {
    this.#names = new Map(stored.map((name) => [name.peer, name]));
  }

  /** The member on whose word a peer is admitted. */
  namerOf(peer: string): string | undefined {
    const name = this.#names.get(peer);
    return name?.isWithdrawn === true ? undefined : name?.by;
  }

  /** Without the withdrawn ones. */
  current(): NamedPeer[] {
    return this.toStore().filter(({ isWithdrawn }) => isWithdrawn !== true);
  }

  toStore(): NamedPeer[] {
    return [...this.#names.values()];
  }

  /** Takes the list of a member, and returns whether that has changed anything. A whole list withdraws what it omits. */
  take(by: string, peers: readonly string[], isWhole: boolean): boolean {
    const told = new Set(peers.filter(isPeerId));
    const omitted = isWhole ? this.current().filter((name) => name.by === by && !told.has(name.peer)) : [];
    for (const name of omitted) this.#names.set(name.peer, { ...name, isWithdrawn: true });
    let hasChanged = omitted.length > 0;
    for (const peer of told) {
      const known = this.#names.get(peer);
      const name = known === undefined || known.by === by ? { peer, by } : known;
      hasChanged ||= known === undefined || known.isWithdrawn !== name.isWithdrawn;
      remember(this.#names, peer, name);
    }
    return hasChanged;
  }

  /**
   * Makes this node the first namer of peers that it admits by itself, so that the echo of its own list never admits them. Returns whether
   * that has changed anything.
   */
  reserve(self: string, peers: readonly string[]): boolean {
    const unknown = peers.filter((peer) => !this.#names.has(peer));
    for (const peer of unknown) remember(this.#names, peer, { peer, by: self, isWithdrawn: true });
    return unknown.length > 0;
  }

  delete(peer: string): void {
    this.#names.delete(peer);
  }

  clear(): void {
    this.#names.clear();
  }
}

/** Members are named again and again, so the names that make room are those of peers that are gone. */
export function remember<Value>(names: Map<string, Value>, peer: string, value: Value): void {
  names.delete(peer);
  names.set(peer, value);
  const [oldest = ""] = names.keys();
  if (names.size > NAMED_MAX) names.delete(oldest);
}
