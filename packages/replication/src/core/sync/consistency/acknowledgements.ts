import { type Actor, type Dot, VersionVector } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import { ReplicationError, type ReplicationErrorCode, writeRefused } from "../../../error.ts";
import type { PeerId } from "../../../transport.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import { type Group, refOf } from "../../directory/group.ts";
import type { GroupEngine } from "../../group/engine.ts";
import { spansRestore } from "../../group/restored-epoch.ts";
import { encodeMessage } from "../../wire/message-codec.ts";
import type { Ack, Events } from "../../wire/messages.ts";
import type { Peer } from "../../peers/peer.ts";
import type { Run } from "../../events/run.ts";
import type { Responder } from "../responder.ts";
import type { Quorum } from "../../peers/quorum.ts";

/** Which peers a write waits for. */
export interface PeerAckLevel extends Quorum {
  /** Whether it must be on their stable storage. */
  readonly durable: boolean;
}

/** A write that waits for peers. */
export interface Waiting extends PeerAckLevel {
  epoch: number;
  actor: Actor;
  seq: number;
  /** Whether it has changed nothing, and so depends on all events up to this one. */
  readonly isPast?: boolean;
  /** The group's vector in the epoch of the write. */
  readonly former: VersionVector;
  readonly answered: Set<PeerId>;
  /** Of a durable level: who has it, and cannot promise stable storage. */
  readonly undurable: Set<PeerId>;
  readonly done: (refusal?: Error) => void;
  /** Stops following the voters. */
  unfollow?: (() => void) | undefined;
}

/**
 * A write that waits; `cancel` stops waiting, `answered` names who has answered so far, `undurable` who has the write but
 * cannot promise stable storage.
 */
export interface AckHandle {
  answered(): readonly PeerId[];
  undurable(): readonly PeerId[];
  cancel(): void;
  /** Waits for the next event of the same run too. Returns false if the wait has ended, or must stay with its own event. */
  extend?(event: Dot): boolean;
}

/** Decides about waits whose event may have left its group. */
export interface WaitRules {
  /** A write has begun to wait. */
  began?(group: Group, waiting: Waiting): void;
  /** Called in each heartbeat interval for a group with waits. It may have entered another epoch. */
  review(group: Group): void;
}

/** Acknowledgements by direct peers: the writer asks for one in the events message, the receiver answers once (`Confirmations`). */
export class Acknowledgements {
  /** A role may bring its own. */
  rules: WaitRules = { review: (group) => this.#review(group) };
  readonly #core: CoreEnvironment;
  readonly #responder: () => Responder | undefined;
  readonly #waiting = new Map<string, Set<Waiting>>();
  readonly #watchers = new Set<(peer: Peer, ack: Ack) => void>();
  /** Of each loaded group: the last answer of each peer about each actor, so that nobody is asked twice. */
  readonly #answers = new WeakMap<GroupEngine, Map<string, readonly [PeerId, Ack]>>();

  constructor(core: CoreEnvironment, responder: () => Responder | undefined) {
    this.#core = core;
    this.#responder = responder;
  }

  /** Waits until `replicas` distinct peers have event `seq` of `actor`. Call it before the event is published. */
  expect(
    group: Group,
    write: PeerAckLevel & Dot & Pick<Waiting, "isPast">,
    done: (refusal?: Error) => void,
  ): AckHandle & { readonly waiting: Waiting } {
    // In V8, an object that begins with a spread and then gains fields is many times slower to build and to read.
    const waiting: Waiting = {
      former: group.vector,
      ...write,
      epoch: group.epoch,
      answered: new Set(),
      undurable: new Set(),
      done,
    };
    const others = this.#waiting.get(group.key) ?? new Set();
    others.add(waiting);
    this.#waiting.set(group.key, others);
    this.rules.began?.(group, waiting);
    this.#follow(group, waiting);
    return {
      waiting,
      answered: () => [...waiting.answered],
      undurable: () => [...waiting.undurable],
      cancel: () => this.#remove(group.key, waiting),
      extend: ({ actor, seq }) => {
        const follows = actor === waiting.actor && seq === waiting.seq + 1 && group.epoch === waiting.epoch;
        // A role with rules for single waits, such as a client, may lose one event of a run and keep the next.
        if (!follows || waiting.isPast === true || this.rules.began !== undefined || !others.has(waiting)) return false;
        waiting.seq = seq;
        return true;
      },
    };
  }

  #follow(group: Group, waiting: Waiting): void {
    waiting.unfollow = waiting.voters?.follow((next) => {
      waiting.unfollow?.();
      Object.assign(waiting, next).answered.clear();
      if (next.replicas === 0) return this.end(group.key, waiting);
      this.#follow(group, waiting);
      for (const peer of this.#core.peers.of(group))
        if (waiting.epoch === group.epoch && isOpen(waiting, peer.id))
          this.#askAgain(peer, group, waiting, waiting.durable, true);
    });
  }

  /**
   * The same for an event of any writer, which may have been published long ago, and for all events before it.
   *
   * @param isConfirmed see `CoreRole.isConfirmed`
   */
  expectPast(
    group: Group,
    write: PeerAckLevel & Dot,
    done: (refusal?: Error) => void,
    isConfirmed: boolean | undefined,
  ): AckHandle {
    const handle = this.expect(group, { ...write, isPast: true }, done);
    const { waiting } = handle;
    // The state that the caller has seen may have been replaced since.
    if (!group.vector.covers(write.actor, write.seq)) this.end(group.key, waiting, writeRefused(group.id));
    else if (isConfirmed === true && write.replicas === 1 && !write.durable) this.end(group.key, waiting);
    // A peer may have lost what it has confirmed.
    else if (isConfirmed !== false && write.voters === undefined)
      for (const answer of this.#answersOf(group).values()) this.#take(waiting, ...answer);
    if (this.#waiting.get(group.key)?.has(waiting) === true)
      for (const peer of this.#core.peers.of(group)) this.#askAgain(peer, group, waiting, write.durable, true);
    return handle;
  }

  #answersOf({ engine }: Group): Map<string, readonly [PeerId, Ack]> {
    const answers = (engine && this.#answers.get(engine)) ?? new Map<string, readonly [PeerId, Ack]>();
    if (engine !== undefined) this.#answers.set(engine, answers);
    return answers;
  }

  #review(group: Group): void {
    for (const waiting of this.waitingIn(group)) {
      if (waiting.epoch >= group.epoch) continue;
      // Members may still confirm a write that was deleted since.
      if (!spansRestore(waiting.epoch, group.epoch) && group.vector.get(waiting.actor) === 0) continue;
      this.followEpoch(group, waiting, "GROUP_DELETED");
    }
  }

  /**
   * A write of an earlier epoch goes on waiting if the present one has it, and fails with `code` once it is known not to.
   *
   * @param isPeerSole whether the peer is the only member, which has a restored state from the start
   */
  followEpoch(group: Group, waiting: Waiting, code: ReplicationErrorCode, isPeerSole: boolean = false): void {
    const isRestore = spansRestore(waiting.epoch, group.epoch);
    // A peer may itself be fetching the restored state. Only that state has actors of earlier epochs.
    const hasState = !isRestore || isPeerSole || [...waiting.former].some(([actor]) => group.vector.get(actor) > 0);
    if (group.vector.covers(waiting.actor, waiting.seq)) {
      waiting.epoch = group.epoch;
      waiting.answered.clear();
    } else if ((group.isCompared && hasState) || (isRestore && group.phase === "deleted")) {
      const message = `group ${formatGroupId(group.id)} was deleted or restored without the write; see node.listSetAside()`;
      this.end(group.key, waiting, new ReplicationError(code, message));
    }
  }

  /** What the writes in this run wait for, if any does. */
  awaited(group: Group, run: Run): "applied" | "durable" | undefined {
    let wants: "applied" | "durable" | undefined;
    for (const waiting of this.waitingIn(group)) {
      if (waiting.epoch !== group.epoch || waiting.actor !== run.actor) continue;
      if (waiting.seq < run.firstSeq || waiting.seq > run.lastSeq) continue;
      if (wants !== "durable") wants = waiting.durable ? "durable" : "applied";
    }
    return wants;
  }

  waitingIn({ key }: Pick<Group, "key">): Iterable<Waiting> {
    return this.#waiting.get(key) ?? [];
  }

  /** Whether any write of the group waits for peers. */
  isWaiting({ key }: Pick<Group, "key">): boolean {
    return this.#waiting.has(key);
  }

  /**
   * Resends only the newest unacknowledged write of each actor to peers that have not answered: a peer that misses
   * earlier ones requests them. So a slow or silent peer costs the same however many writes wait.
   */
  resend(): void {
    for (const [key, writes] of this.#waiting) {
      const group = this.#core.groups.get(key);
      if (group !== undefined) this.rules.review(group);
      if (group?.engine === undefined) continue;
      for (const peer of this.#core.peers.of(group)) {
        const open = [...writes].filter((write) => write.epoch === group.epoch && isOpen(write, peer.id));
        for (const last of lastOfEachActor(open)) {
          const durable = open.some((write) => write.actor === last.actor && write.durable);
          // On a slow link, a large run would be repeated before it has arrived.
          this.#askAgain(peer, group, last, durable, peer.isBlocked);
        }
      }
    }
  }

  #askAgain(peer: Peer, group: Group, write: Dot, durable: boolean, omitsRun: boolean): void {
    const { key, epoch } = group;
    // A role without a responder repeats its runs and its deletions itself.
    const message =
      this.#responder()?.repeat(peer, group, write, durable, omitsRun) ??
      encodeMessage({ kind: "remind", key, epoch, actor: write.actor, seq: write.seq, durable });
    this.#core.respond(group, () => () => peer.post(message, key));
  }

  watch(watcher: (peer: Peer, ack: Ack) => void): () => void {
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  onAck(peer: Peer, ack: Ack): void {
    const group = this.#core.groups.get(ack.key);
    if (group?.epoch === ack.epoch) {
      this.#core.unseen.acknowledged(peer, group, ack);
      this.#core.selection.heard(peer, group, new VersionVector([[ack.actor, ack.seq]]));
      this.#answersOf(group).set(peer.id + ack.actor + ack.durable, [peer.id, ack]);
    }
    for (const waiting of this.#waiting.get(ack.key) ?? []) this.#take(waiting, peer.id, ack);
    for (const watcher of this.#watchers) watcher(peer, ack);
  }

  #take(waiting: Waiting, peer: PeerId, ack: Ack): void {
    // An actor restarts the numbers of its events in each epoch.
    if (waiting.epoch !== ack.epoch || waiting.actor !== ack.actor || ack.seq < waiting.seq) return;
    if (waiting.among?.has(peer) === false || (waiting.voters && waiting.voters.stamp !== ack.stamp)) return;
    if (waiting.durable && !ack.durable) waiting.undurable.add(peer);
    else if (waiting.answered.add(peer).size >= waiting.replicas) this.end(ack.key, waiting);
  }

  /** Ends a wait, unless it has ended. */
  end(key: string, waiting: Waiting, failure?: Error): void {
    if (this.#waiting.get(key)?.has(waiting) !== true) return;
    this.#remove(key, waiting);
    if (failure === undefined) waiting.done();
    // Until the omission of the write is stored, a crash would bring the write back, and it could still count.
    else this.#core.storage.whenSettled(() => waiting.done(failure));
  }

  #remove(key: string, waiting: Waiting): void {
    const others = this.#waiting.get(key);
    waiting.unfollow?.();
    others?.delete(waiting);
    if (others?.size === 0) this.#waiting.delete(key);
  }
}

/** Whether a write waits for an answer of this peer. */
function isOpen({ answered, among }: Waiting, peer: PeerId): boolean {
  return !answered.has(peer) && among?.has(peer) !== false;
}

/** The last write of each actor: a node may have changed its actor meanwhile. */
function lastOfEachActor(writes: readonly Waiting[]): Iterable<Waiting> {
  const last = new Map<Actor, Waiting>();
  for (const write of writes) if (write.seq > (last.get(write.actor)?.seq ?? -1)) last.set(write.actor, write);
  return last.values();
}

/** A run as a message. */
export function encodeEvents(
  group: Group,
  run: Run,
  repaired: boolean,
  wants: Events["wants"],
  via?: PeerId,
): Uint8Array {
  return encodeMessage({ kind: "events", group: refOf(group), repaired, wants, run: run.bytes, via });
}

/** What a member asks of the peers that get this run. */
export function wantedFor(acknowledgements: Acknowledgements, group: Group, run: Run): Events["wants"] {
  return acknowledgements.awaited(group, run) ?? (isUnacknowledged(group, run) ? "applied" : "nothing");
}

function isUnacknowledged({ engine }: Group, { actor, lastSeq }: Run): boolean {
  // Mostly it is the newest.
  return engine?.unacknowledged.runs.findLast((run) => run.actor === actor && run.lastSeq === lastSeq) !== undefined;
}
