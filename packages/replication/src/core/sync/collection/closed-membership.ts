import { type Actor, VersionVector, actorNode } from "@coppice/crdt";
import { type GroupId, decodeGroupKey, domainOf, formatGroupId } from "@coppice/storage";
import { groupHash } from "../../group/digest.ts";
import { nodeDigits } from "../../node-name.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import { Run } from "../../events/run.ts";
import type { GroupRef, Message, Vector } from "../../wire/messages.ts";
import { LISTED_MAX } from "../missing-groups.ts";

/** For each domain that has one, its roster: the ids of all nodes that write in it. */
export type Rosters = ReadonlyMap<string, readonly string[]>;

/**
 * Holds peers to the rosters. Members are believed whatever they pass on: they may have taken something before they had the
 * roster, and what they know must be the same on all of them. Of a peer that the roster does not name only events of
 * members count. It opens and closes no epoch, since nobody can tell who did that, and brings no state that holds writes of
 * others.
 */
export class ClosedMembership {
  readonly #core: CoreEnvironment;
  readonly #rosters: Rosters;
  /** What the nodes of each roster are called in their actors. */
  readonly #writers: ReadonlyMap<string, ReadonlySet<string>>;
  /** The domains in which a peer may not write. */
  readonly #barred = new WeakMap<Peer, ReadonlySet<string>>();
  readonly #told = new Set<string>();

  constructor(core: CoreEnvironment, rosters: Rosters) {
    this.#core = core;
    this.#rosters = rosters;
    this.#writers = new Map([...rosters].map(([domain, ids]) => [domain, writersOf(ids)]));
  }

  /** What counts of a message; undefined for nothing. */
  admit(peer: Peer, message: Message): Message | undefined {
    if (message.kind !== "events" && message.kind !== "state" && message.kind !== "vector") return message;
    const barred = this.#barredOf(peer);
    if (barred.size === 0) return message;
    const id = decodeGroupKey(message.group.key);
    const domain = domainOf(id);
    const writers = barred.has(domain) ? this.#writers.get(domain) : undefined;
    if (writers === undefined) return message;
    if (message.kind === "vector") return this.#admitVector(message, writers);
    const actors = message.kind === "events" ? runActors(message.run) : message.vector;
    const isRefused = this.#isNewEpoch(message.group) || !this.#covers(message.group.key, actors, writers);
    if (!isRefused) return message;
    this.#refuse(peer, id, message.group.key);
    return undefined;
  }

  #barredOf(peer: Peer): ReadonlySet<string> {
    let barred = this.#barred.get(peer);
    if (barred === undefined) {
      barred = new Set([...this.#rosters].filter(([, ids]) => !ids.includes(peer.id)).map(([domain]) => domain));
      this.#barred.set(peer, barred);
    }
    return barred;
  }

  /** Whether the peer would take a group that is known here into another epoch, or brings a tombstone. */
  #isNewEpoch({ key, epoch }: GroupRef): boolean {
    const known = this.#core.groups.get(key)?.epoch;
    return known === undefined ? epoch % 2 === 0 && epoch > 0 : epoch > known;
  }

  /** Whether all that is new here was written by members. */
  #covers(key: string, events: Iterable<readonly [Actor, number]>, writers: ReadonlySet<string>): boolean {
    const known = this.#core.groups.get(key)?.vector;
    for (const [actor, seq] of events) {
      if (!writers.has(actorNode(actor)) && seq > (known?.get(actor) ?? 0)) return false;
    }
    return true;
  }

  /** What others than members wrote is as if the peer did not have it: nobody asks for it. */
  #admitVector(message: Vector, writers: ReadonlySet<string>): Vector | undefined {
    const { group, intent } = message;
    const known = this.#core.groups.get(group.key);
    if (this.#isNewEpoch(group)) {
      // An answer to this would be told of the epoch again, and so on.
      if (intent === "tell" && known !== undefined) return undefined;
      return { ...message, group: { ...group, epoch: 0 }, vector: new VersionVector() };
    }
    const vector = new VersionVector();
    for (const [actor, seq] of message.vector) {
      const counts = writers.has(actorNode(actor)) ? seq : Math.min(seq, known?.vector.get(actor) ?? 0);
      if (counts > 0) vector.set(actor, counts);
    }
    return { ...message, vector };
  }

  #refuse(peer: Peer, id: GroupId, key: string): void {
    const { refused } = peer.requests;
    if (!this.#core.groups.has(key) && refused.size < LISTED_MAX) refused.add(groupHash(key));
    const domain = domainOf(id);
    const about = `${domain} ${peer.id}`;
    if (this.#told.has(about)) return;
    this.#told.add(about);
    const message = `refused what ${peer.id} has of group ${formatGroupId(id)}: the roster of domain ${JSON.stringify(domain)} does not include all its writers; add that node to the roster on every node, or stop it from writing there`;
    this.#core.notice("NO_MEMBERSHIP", message, { peer: peer.id, group: id });
  }
}

/** What nodes are called in their actors. */
function writersOf(ids: readonly string[]): ReadonlySet<string> {
  return new Set(ids.map(nodeDigits));
}

/** The actors of a vector that belong to one of these nodes. */
export function actorsOf(vector: VersionVector, ids: readonly string[]): readonly Actor[] {
  const writers = writersOf(ids);
  return [...vector].map(([actor]) => actor).filter((actor) => writers.has(actorNode(actor)));
}

function runActors(bytes: Uint8Array): readonly (readonly [Actor, number])[] {
  const { actor, lastSeq } = Run.decode(bytes);
  return [[actor, lastSeq]];
}
