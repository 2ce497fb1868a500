import type { Actor, VersionVector } from "@coppice/crdt";
import { NO_POINT } from "./member-reads.ts";
import type { PeerId } from "../../../transport.ts";
import type { AntiEntropy } from "../anti-entropy.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Group } from "../../directory/group.ts";
import { encodeMessage } from "../../wire/message-codec.ts";
import type { PointMessage, Vector } from "../../wire/messages.ts";
import { isActorOf } from "../../node-name.ts";
import type { Peer } from "../../peers/peer.ts";
import type { Topic } from "../../peers/relay.ts";
import { groupHash } from "../../group/digest.ts";

/** After this time without an answer the next peer is asked. */
const PATIENCE_MS = 1000;

/** A point in a group's history: these events of this epoch, and all that they depend on. */
export interface Point {
  readonly epoch: number;
  readonly vector: VersionVector;
}

/** In a point that names only a part of a long frontier, the entry of this actor is the number of all events. */
export const ALL_ACTORS = "0".repeat(32) as Actor;

/** Whether a group is at a point or beyond. A later epoch is beyond whatever an earlier one held. */
export function isReached(group: Group | undefined, { epoch, vector }: Point): boolean {
  if (group === undefined) return epoch <= 1 && vector.size === 0;
  if (group.epoch !== epoch) return group.epoch > epoch;
  const has = ([actor, seq]: [Actor, number]): boolean =>
    (actor === ALL_ACTORS ? group.vector.total() : group.vector.get(actor)) >= seq;
  return group.phase === "deleted" || (!group.hasJournalTail && [...vector].every(has));
}

interface Waiting {
  readonly point: Point;
  /** A peer that is known to have reached the point. */
  readonly source: PeerId | undefined;
  readonly done: () => void;
}

/** The requests that bring one group up to date: one at a time, however many readers wait. */
interface Chase {
  readonly topic: Topic;
  readonly waiting: Set<Waiting>;
  /** Peers that were asked in this round and did not have it all. */
  readonly tried: Set<PeerId>;
  asked: PeerId | undefined;
  askedAt: number;
  /** The number of the fence whose reply is awaited. */
  fence?: number | undefined;
}

/**
 * Brings groups up to a point that a reader must see. Instead of waiting for gossip it asks a peer that is known to
 * have reached the point, else the node that wrote the missing events, else any other, one after the other.
 *
 * Right after a write its event is mostly on its way, and a request would bring it twice. So a *fence* goes first: a
 * question whose reply follows all that the peer has sent. What is still missing then is requested.
 */
export class CatchUp {
  /** Set by a member, which has several peers to choose from. */
  declare choose: typeof choosePeer | undefined;
  readonly #core: CoreEnvironment;
  readonly #antiEntropy: AntiEntropy;
  readonly #chases = new Map<string, Chase>();
  #lastQuestion = 0;

  constructor(core: CoreEnvironment, antiEntropy: AntiEntropy) {
    this.#core = core;
    this.#antiEntropy = antiEntropy;
  }

  /** Calls `done` once the group is at the point, at once if it is. The group may be unknown here. Returns how to stop. */
  reach(topic: Topic, point: Point, done: () => void, source?: PeerId): () => void {
    const { key } = topic;
    if (isReached(this.#core.groups.get(key), point)) {
      done();
      return () => {};
    }
    const waiting = { point, source, done };
    const chase = this.#chases.get(key) ?? {
      topic,
      waiting: new Set(),
      tried: new Set(),
      asked: undefined,
      askedAt: 0,
    };
    this.#chases.set(key, chase);
    chase.waiting.add(waiting);
    if (chase.asked === undefined) {
      if (source === undefined && chase.tried.size === 0) this.#fence(chase);
      else this.#askNext(chase);
    }
    return () => {
      chase.waiting.delete(waiting);
      if (chase.waiting.size === 0 && this.#chases.get(key) === chase) this.#chases.delete(key);
    };
  }

  #fence(chase: Chase): void {
    const peer = this.#bestPeer(chase);
    chase.asked = peer?.id;
    chase.askedAt = this.#core.now();
    chase.fence = this.nextQuestion();
    peer?.post(encodeMessage({ ...NO_POINT, key: chase.topic.key, id: chase.fence }));
  }

  /** A number for a `point` question, of a fence or of a read. */
  nextQuestion(): number {
    return ++this.#lastQuestion;
  }

  /** A peer has replied to a `point` question, which may be a fence. */
  onPoint({ key, id }: PointMessage): void {
    const group = this.#core.groups.get(key);
    if (group !== undefined) this.moved(group);
    const chase = this.#chases.get(key);
    if (chase?.fence === id) this.#askNext(chase);
  }

  /** The group may have moved on. */
  moved(group: Group): void {
    const chase = this.#chases.get(group.key);
    if (chase === undefined) return;
    for (const waiting of chase.waiting) {
      if (!isReached(group, waiting.point)) continue;
      chase.waiting.delete(waiting);
      waiting.done();
    }
    if (chase.waiting.size === 0) this.#chases.delete(group.key);
  }

  /** A response is complete: what is still missing is requested from the next peer. */
  onVector(peer: Peer, { group: ref, intent }: Vector): void {
    if (this.#chases.size === 0) return;
    const group = this.#core.groups.get(ref.key);
    if (group === undefined) return;
    this.moved(group);
    const chase = this.#chases.get(group.key);
    if (intent === "answer" && chase?.asked === peer.id) this.#askNext(chase);
  }

  /** A new peer is linked: it may have what no other peer had. */
  greet(): void {
    for (const chase of this.#chases.values()) if (chase.asked === undefined) this.#askNext(chase);
  }

  /** Skips peers that do not answer, and starts again with the first one after all were asked. */
  tick(): void {
    for (const chase of this.#chases.values()) {
      const isWaiting = chase.asked !== undefined && this.#core.peers.members.has(chase.asked);
      if (isWaiting && this.#core.now() - chase.askedAt < PATIENCE_MS) continue;
      if (chase.asked === undefined) chase.tried.clear();
      // A peer that has not replied to a fence is skipped, too, if there is another.
      else if (this.#core.peers.of(chase.topic).length > 1) chase.tried.add(chase.asked);
      this.#askNext(chase);
    }
  }

  #askNext(chase: Chase): void {
    const peer = this.#bestPeer(chase);
    chase.asked = peer?.id;
    chase.fence = undefined;
    if (peer === undefined) return;
    chase.tried.add(peer.id);
    chase.askedAt = this.#core.now();
    const group = this.#core.groups.get(chase.topic.key);
    // A request names the group's type, which only the peer knows of an unknown group.
    if (group === undefined) peer.post(encodeMessage({ kind: "want", hashes: [groupHash(chase.topic.key)] }));
    else this.#antiEntropy.ask(peer, group);
  }

  #bestPeer({ topic, waiting, tried }: Chase): Peer | undefined {
    const peers = this.#core.peers.of(topic).filter((peer) => !tried.has(peer.id));
    return this.choose?.(this.#core.groups.get(topic.key), waiting, peers) ?? peers[0];
  }
}

/** A peer that is known to have reached what somebody waits for, else one that has written a missing event. */
export function choosePeer(
  group: Group | undefined,
  waiting: ReadonlySet<Waiting>,
  peers: readonly Peer[],
): Peer | undefined {
  for (const { source } of waiting) {
    const known = peers.find(({ id }) => id === source);
    if (known !== undefined) return known;
  }
  const points = Array.from(waiting, ({ point }) => point);
  return writerOf(group, points, peers);
}

/** A peer that has written an event which the group lacks of these points. */
function writerOf(group: Group | undefined, points: readonly Point[], peers: readonly Peer[]): Peer | undefined {
  for (const [actor, seq] of points.flatMap(({ vector }) => [...vector])) {
    const writer = (group?.vector.get(actor) ?? 0) < seq ? peers.find(({ id }) => isActorOf(actor, id)) : undefined;
    if (writer !== undefined) return writer;
  }
  return undefined;
}
