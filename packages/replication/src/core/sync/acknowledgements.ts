import { type Actor, type Dot, VersionVector } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import { type Group, refOf } from "../directory/group.ts";
import type { GroupEngine } from "../group/engine.ts";
import { spansRestore } from "../group/restored-epoch.ts";
import { HeldWrites, holdsWrite, seqUnder } from "../group/write-ids.ts";
import { deletedIn } from "../../client/rebase/write-notes.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { Ack, Events } from "../wire/messages.ts";
import type { Peer } from "../peers/peer.ts";
import type { Run } from "../events/run.ts";
import type { Responder } from "./responder.ts";

/** Which peers a write waits for. */
export interface PeerAckLevel {
  /** How many distinct peers must have it. */
  readonly replicas: number;
  /** Whether it must be on their stable storage. */
  readonly durable: boolean;
  /** The peers that count; undefined means all. */
  readonly among: ReadonlySet<PeerId> | undefined;
}

/** A write that waits for peers. */
interface Waiting extends PeerAckLevel {
  epoch: number;
  actor: Actor;
  seq: number;
  /** The write itself, once it waits for an event that stands for it. */
  origin?: Dot;
  /** Whether it has changed nothing, and so depends on all events up to this one. */
  readonly isPast?: boolean;
  /** Whether its own user has deleted the group. */
  isDeleted?: boolean | undefined;
  /** The group's vector in the epoch of the write. */
  readonly former: VersionVector;
  readonly answered: Set<PeerId>;
  /** Of a durable level: who has it, and cannot promise stable storage. */
  readonly undurable: Set<PeerId>;
  readonly done: (refusal?: Error) => void;
}

/**
 * A write that waits; `cancel` stops waiting, `answered` names who has answered so far, `undurable` who has the write but
 * cannot promise stable storage.
 */
export interface AckHandle {
  answered(): readonly PeerId[];
  undurable(): readonly PeerId[];
  cancel(): void;
}

/** A client's group before it was replaced, and the vector of the server's state that has replaced it. */
interface Former extends Pick<Group, "epoch" | "vector"> {
  readonly kept: VersionVector;
}

/** Acknowledgements by direct peers: the writer asks for one in the events message, the receiver answers once (`Confirmations`). */
export class Acknowledgements {
  readonly #core: CoreEnvironment;
  readonly #responder: () => Responder | undefined;
  readonly #waiting = new Map<string, Set<Waiting>>();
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
    const mayHaveEnded = group.epoch > 1 && !group.vector.covers(write.actor, write.seq);
    const ended = mayHaveEnded ? deletedIn(this.#core.notes.in(group), write) : undefined;
    const waiting: Waiting = {
      ...write,
      // A tab asks a new leader again, also about a write whose group was deleted since.
      epoch: ended?.epoch ?? group.epoch - Number(this.#isDeletedPart(group, write)),
      isDeleted: ended && !ended.isShared,
      former: group.vector,
      answered: new Set(),
      undurable: new Set(),
      done,
    };
    const others = this.#waiting.get(group.key) ?? new Set();
    others.add(waiting);
    this.#waiting.set(group.key, others);
    // A tab may ask about a write that was rebased since, or that has not arrived here yet.
    if (this.#core.selection.isOfClient && !write.isPast) this.#follow(group, waiting);
    return {
      waiting,
      answered: () => [...waiting.answered],
      undurable: () => [...waiting.undurable],
      cancel: () => this.#remove(group.key, waiting),
    };
  }

  /**
   * The same for an event of any writer, which may have been published long ago, and for all events before it.
   *
   * @param isAtServer on a client: whether its server has the event
   */
  expectPast(
    group: Group,
    write: PeerAckLevel & Dot,
    done: (refusal?: Error) => void,
    isAtServer: boolean | undefined,
  ): AckHandle {
    const handle = this.expect(group, { ...write, isPast: true }, done);
    const { waiting } = handle;
    // A tab may ask about a state that was replaced since.
    if (!group.vector.covers(write.actor, write.seq)) this.#end(group.key, waiting, refusal(group));
    else if (isAtServer === true && write.replicas === 1 && !write.durable) this.#end(group.key, waiting);
    // A server may have lost what it has confirmed.
    else if (isAtServer !== false) for (const answer of this.#answersOf(group).values()) this.#take(waiting, ...answer);
    if (this.#waiting.get(group.key)?.has(waiting) === true)
      for (const peer of this.#core.peers.of(group)) this.#askAgain(peer, group, waiting, write.durable, true);
    return handle;
  }

  #answersOf({ engine }: Group): Map<string, readonly [PeerId, Ack]> {
    const answers = (engine && this.#answers.get(engine)) ?? new Map<string, readonly [PeerId, Ack]>();
    if (engine !== undefined) this.#answers.set(engine, answers);
    return answers;
  }

  /**
   * A client's state was replaced. Each write that waits continues with its copy, or ends as its note says. One that the former
   * state did not have is still on its way from a tab.
   *
   * @param hasDropped whether the former state had writes that do not count
   * @param reason of the first write that the server has refused
   */
  replaced(group: Group, former: Former, hasDropped: boolean, reason?: string): void {
    const [had, held] = [new HeldWrites(former.vector), new HeldWrites(group.vector)];
    const last = group.engine?.ownRuns().at(-1);
    for (const waiting of this.#waiting.get(group.key) ?? []) {
      const { epoch, actor, seq, isPast } = waiting;
      const isKept = former.kept.covers(actor, seq) && (seq > 0 || epoch === group.epoch);
      if (isKept) waiting.epoch = group.epoch;
      else if (this.#followsDeletion(group, waiting)) this.#end(group.key, waiting);
      else if (!isPast) {
        const isOnItsWay = epoch === former.epoch && had.find(waiting) === undefined;
        if (!isOnItsWay && !this.#follow(group, waiting, held)) this.#end(group.key, waiting, refusal(group));
        // It is not known which of the earlier writes has made the value that an unchanged write has found.
      } else if (hasDropped || epoch !== group.epoch) this.#end(group.key, waiting, refusal(group, reason));
      else if (last !== undefined) [waiting.actor, waiting.seq] = [last.actor, last.lastSeq];
      else this.#end(group.key, waiting);
    }
  }

  /** Moves a write to the event that stands for it, or ends it if it was omitted. Returns false if the write is unknown. */
  #follow(group: Group, waiting: Waiting, held?: HeldWrites): boolean {
    const outcome = this.#core.notes.outcomeOf(
      group,
      (waiting.origin ??= { actor: waiting.actor, seq: waiting.seq }),
      held,
    );
    if (outcome === undefined) {
      const isConfirmed =
        waiting.replicas === 1 && !waiting.durable && holdsWrite(this.#core.notes.confirmed(group), waiting);
      if (isConfirmed) this.#end(group.key, waiting);
      return isConfirmed;
    }
    if ("actor" in outcome) [waiting.epoch, waiting.actor, waiting.seq] = [group.epoch, outcome.actor, outcome.seq];
    else this.#end(group.key, waiting, outcome.omit === "void" ? undefined : refusal(group, outcome.reason));
    return true;
  }

  /** A write of an earlier epoch goes on waiting if the present one has it, and fails once it is known not to. */
  #followEpoch(group: Group): void {
    const { isOfClient } = this.#core.selection;
    // The server may refuse the deletion, and have the writes before it.
    if (this.#core.selection.owesEpoch(group)) return;
    for (const waiting of this.#waiting.get(group.key) ?? []) {
      const isRestore = spansRestore(waiting.epoch, group.epoch);
      // The deletion stands for the write. If it is rolled back, `replaced` ends the wait.
      if (this.#followsDeletion(group, waiting)) {
        if (group.isCompared) this.#end(group.key, waiting);
        continue;
      }
      if (waiting.epoch >= group.epoch) continue;
      // Members may still confirm a write that was deleted since.
      if (!isOfClient && !isRestore && group.vector.get(waiting.actor) === 0) continue;
      // A peer that is not sole may itself be fetching the restored state. Only that state has actors of earlier epochs.
      const hasState =
        !isRestore ||
        (isOfClient && this.#core.peers.of(group).some(({ features }) => features.has("sole"))) ||
        [...waiting.former].some(([actor]) => group.vector.get(actor) > 0);
      if (group.vector.covers(waiting.actor, waiting.seq)) {
        waiting.epoch = group.epoch;
        waiting.answered.clear();
      } else if ((group.isCompared && hasState) || (isRestore && group.phase === "deleted")) {
        const message = `group ${formatGroupId(group.id)} was deleted or restored without the write; see node.superseded()`;
        this.#end(group.key, waiting, new ReplicationError(isOfClient ? "FORBIDDEN" : "GROUP_DELETED", message));
      }
    }
  }

  /** Whether a write counts with a deletion: the other parts of its transaction do, or a move may have carried it on. */
  #followsDeletion(group: Group, waiting: Waiting): boolean {
    const { isDeleted, epoch } = waiting;
    const isEnded = isDeleted && epoch < group.epoch && !spansRestore(epoch, group.epoch);
    return (isEnded && this.#core.notes.hasTies(group)) || this.#isDeletedPart(group, waiting);
  }

  /** Whether a write is a part of a transaction, and this client has deleted its group. */
  #isDeletedPart(group: Group, write: Dot & Pick<Waiting, "isPast">): boolean {
    const note = this.#core.notes.of(group, write);
    return note?.isNeedless === true && !note.omit && !write.isPast && !group.vector.covers(write.actor, write.seq);
  }

  /** What the writes in this run wait for, if any does. */
  awaited(group: Group, run: Run): "applied" | "durable" | undefined {
    const { isOfClient } = this.#core.selection;
    let wants: "applied" | "durable" | undefined;
    for (const waiting of this.#waiting.get(group.key) ?? []) {
      if (waiting.epoch !== group.epoch || (waiting.actor !== run.actor && !isOfClient)) continue;
      const seq = seqUnder(run.actor, waiting);
      if (seq < run.firstSeq || seq > run.lastSeq) continue;
      // A tab may have rebased the write before it came here.
      waiting.actor = run.actor;
      waiting.seq = seq;
      if (wants !== "durable") wants = waiting.durable ? "durable" : "applied";
    }
    return wants;
  }

  /** This client is about to delete a group that has only its user's unconfirmed writes. */
  deleting({ key }: Group): void {
    for (const waiting of this.#waiting.get(key) ?? []) waiting.isDeleted = true;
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
      if (group !== undefined) this.#followEpoch(group);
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
    // A client repeats its runs and its deletions itself, and has no responder.
    const message =
      this.#responder()?.repeat(peer, group, write, durable, omitsRun) ??
      encodeMessage({ kind: "remind", key, epoch, actor: write.actor, seq: write.seq, durable });
    this.#core.respond(group, () => () => peer.post(message, key));
  }

  /** A server's vector acknowledges the events that it covers. */
  onVector(peer: Peer, group: Group, vector: VersionVector): void {
    const { key, epoch } = group;
    const actors = new Set(Array.from(this.#waiting.get(key) ?? [], ({ actor }) => actor));
    const issuer = group.engine?.issued?.actor;
    for (const actor of issuer === undefined ? actors : actors.add(issuer))
      this.onAck(peer, { kind: "ack", key, epoch, actor, seq: vector.get(actor), durable: false });
  }

  onAck(peer: Peer, ack: Ack): void {
    const group = this.#core.groups.get(ack.key);
    if (group?.epoch === ack.epoch) {
      if (group.engine?.incarnation.issuer === ack.actor) this.#core.unseen.acknowledged(group, ack.seq);
      this.#core.selection.heard(peer, group, new VersionVector([[ack.actor, ack.seq]]));
      this.#answersOf(group).set(peer.id + ack.actor + ack.durable, [peer.id, ack]);
    }
    for (const waiting of this.#waiting.get(ack.key) ?? []) this.#take(waiting, peer.id, ack);
  }

  #take(waiting: Waiting, peer: PeerId, ack: Ack): void {
    // An actor restarts the numbers of its events in each epoch.
    if (waiting.epoch !== ack.epoch || waiting.actor !== ack.actor || ack.seq < waiting.seq) return;
    if (waiting.among?.has(peer) === false) return;
    if (waiting.durable && !ack.durable) waiting.undurable.add(peer);
    else if (waiting.answered.add(peer).size >= waiting.replicas) this.#end(ack.key, waiting);
  }

  #end(key: string, waiting: Waiting, failure?: Error): void {
    if (this.#waiting.get(key)?.has(waiting) !== true) return;
    this.#remove(key, waiting);
    if (failure === undefined) waiting.done();
    // Until the omission of the write is stored, a crash would bring the write back, and it could still count.
    else this.#core.storage.whenSettled(() => waiting.done(failure));
  }

  #remove(key: string, waiting: Waiting): void {
    const others = this.#waiting.get(key);
    others?.delete(waiting);
    if (others?.size === 0) this.#waiting.delete(key);
  }
}

export function refusal({ id }: Group, reason?: string): ReplicationError {
  const message = `the server has refused the write to group ${formatGroupId(id)}; see node.superseded()`;
  return new ReplicationError(reason === undefined ? "FORBIDDEN" : "WRITE_REFUSED", reason ?? message);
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
