// Follows the writes that wait for the server through rebases, deletions and restores. `Acknowledgements` counts the answers.
import type { Actor, Dot, VersionVector } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import type { Run } from "../../../core/events/run.ts";
import { spansRestore } from "../../../core/group/restored-epoch.ts";
import { HeldWrites, holdsWrite, seqUnder } from "../../common/write-ids.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { Acknowledgements, WaitRules, Waiting } from "../../../core/sync/consistency/acknowledgements.ts";
import { writeRefused } from "../../../error.ts";
import { deletedIn } from "../../rebase/write-notes.ts";
import type { ClientCore } from "../client-core.ts";
import type { OwnEpochs } from "./own-epochs.ts";

/** A group before it was replaced, and the vector of the server's state that has replaced it. */
interface Former extends Pick<Group, "epoch" | "vector"> {
  readonly kept: VersionVector;
}

export class AwaitedWrites implements WaitRules {
  readonly #core: ClientCore;
  readonly #acknowledgements: Acknowledgements;
  readonly #epochs: OwnEpochs;
  /** The write itself, once it waits for an event that stands for it. */
  readonly #origins = new WeakMap<Waiting, Dot>();
  /** The writes whose own user has deleted their group. */
  readonly #deleted = new WeakSet<Waiting>();

  constructor(core: ClientCore, acknowledgements: Acknowledgements, epochs: OwnEpochs) {
    this.#core = core;
    this.#acknowledgements = acknowledgements;
    this.#epochs = epochs;
  }

  /** A tab asks a new leader again. Its write may have been deleted or rebased since, or may not have arrived here yet. */
  began(group: Group, waiting: Waiting): void {
    const mayHaveEnded = group.epoch > 1 && !group.vector.covers(waiting.actor, waiting.seq);
    const ended = mayHaveEnded ? deletedIn(this.#core.notes.in(group), waiting) : undefined;
    if (ended !== undefined) {
      waiting.epoch = ended.epoch;
      if (!ended.isShared) this.#deleted.add(waiting);
    } else if (this.#isDeletedPart(group, waiting)) waiting.epoch = group.epoch - 1;
    if (!waiting.isPast) this.#follow(group, waiting);
  }

  review(group: Group): void {
    // The server may refuse the deletion, and have the writes before it.
    if (this.#epochs.owes(group)) return;
    for (const waiting of this.#acknowledgements.waitingIn(group)) {
      // The deletion stands for the write. If it is rolled back, `replaced` ends the wait.
      if (this.#followsDeletion(group, waiting)) {
        if (group.isCompared) this.#confirm(group, waiting);
      } else if (waiting.epoch < group.epoch) {
        const isSole = this.#core.peers.of(group).some((server) => server.isSole);
        this.#acknowledgements.followEpoch(group, waiting, "FORBIDDEN", isSole);
      }
    }
  }

  /** Moves the waits to their copies in a run, and returns what to ask of the server with it. */
  wantedFor(group: Group, run: Run): "applied" | "durable" {
    for (const waiting of this.#acknowledgements.waitingIn(group)) {
      const seq = seqUnder(run.actor, waiting);
      if (waiting.epoch !== group.epoch || seq < run.firstSeq || seq > run.lastSeq) continue;
      // A tab may have rebased the write before it came here.
      waiting.actor = run.actor;
      waiting.seq = seq;
    }
    return this.#acknowledgements.awaited(group, run) ?? "applied";
  }

  /** The server's vector acknowledges the events that it covers. */
  onVector(server: Peer, group: Group, vector: VersionVector): void {
    const { key, epoch } = group;
    const actors = new Set<Actor>();
    for (const { actor } of this.#acknowledgements.waitingIn(group)) actors.add(actor);
    const issuer = group.engine?.issued?.actor;
    if (issuer !== undefined) actors.add(issuer);
    for (const actor of actors)
      this.#acknowledgements.onAck(server, { kind: "ack", key, epoch, actor, seq: vector.get(actor), durable: false });
  }

  /** This client is about to delete a group that has only its user's unconfirmed writes. */
  deleting(group: Group): void {
    for (const waiting of this.#acknowledgements.waitingIn(group)) this.#deleted.add(waiting);
  }

  /**
   * The state was replaced. Each write that waits continues with its copy, or ends as its note says. One that the former state did
   * not have is still on its way from a tab.
   *
   * @param hasLost whether the former state had content that the new one lacks
   * @param reason of the first write that the server has refused
   */
  replaced(group: Group, former: Former, hasLost: boolean, reason?: string): void {
    const [had, held] = [new HeldWrites(former.vector), new HeldWrites(group.vector)];
    const last = group.engine?.ownRuns().at(-1);
    for (const waiting of this.#acknowledgements.waitingIn(group)) {
      const { epoch, actor, seq, isPast } = waiting;
      const isKept = former.kept.covers(actor, seq) && (seq > 0 || epoch === group.epoch);
      if (isKept) waiting.epoch = group.epoch;
      else if (this.#followsDeletion(group, waiting)) this.#confirm(group, waiting);
      else if (!isPast) {
        const isOnItsWay = epoch === former.epoch && had.find(waiting) === undefined;
        if (!isOnItsWay && !this.#follow(group, waiting, held)) this.#refuse(group, waiting);
      } else if (hasLost || epoch !== group.epoch) {
        // It is not known which of the earlier writes has made the value that an unchanged write has found.
        this.#refuse(group, waiting, reason);
      } else if (last !== undefined) [waiting.actor, waiting.seq] = [last.actor, last.lastSeq];
      else this.#confirm(group, waiting);
    }
  }

  /** Moves a write to the event that stands for it, or ends it if it was omitted. Returns false if the write is unknown. */
  #follow(group: Group, waiting: Waiting, held?: HeldWrites): boolean {
    const { notes } = this.#core;
    const origin = this.#origins.get(waiting) ?? { actor: waiting.actor, seq: waiting.seq };
    this.#origins.set(waiting, origin);
    const outcome = notes.outcomeOf(group, origin, held);
    if (outcome === undefined) {
      const isConfirmed = waiting.replicas === 1 && !waiting.durable && holdsWrite(notes.confirmed(group), waiting);
      if (isConfirmed) this.#confirm(group, waiting);
      return isConfirmed;
    }
    if ("actor" in outcome) [waiting.epoch, waiting.actor, waiting.seq] = [group.epoch, outcome.actor, outcome.seq];
    else if (outcome.omit === "void") this.#confirm(group, waiting);
    else this.#refuse(group, waiting, outcome.reason);
    return true;
  }

  /** Whether a write counts with a deletion: the other parts of its transaction do, or a move may have carried it on. */
  #followsDeletion(group: Group, waiting: Waiting): boolean {
    const { epoch } = waiting;
    const isEnded = this.#deleted.has(waiting) && epoch < group.epoch && !spansRestore(epoch, group.epoch);
    return (isEnded && this.#core.notes.hasTies(group)) || this.#isDeletedPart(group, waiting);
  }

  /** Whether a write is a part of a transaction, and this client has deleted its group. */
  #isDeletedPart(group: Group, write: Waiting): boolean {
    const note = this.#core.notes.of(group, write);
    return note?.isNeedless === true && !note.omit && !write.isPast && !group.vector.covers(write.actor, write.seq);
  }

  #confirm({ key }: Group, waiting: Waiting): void {
    this.#acknowledgements.end(key, waiting);
  }

  #refuse({ id, key }: Group, waiting: Waiting, reason?: string): void {
    this.#acknowledgements.end(key, waiting, writeRefused(id, reason));
  }
}
