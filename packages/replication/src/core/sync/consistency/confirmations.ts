// Tells peers and clients what is stored here. A client is no replica, so only members load this.
import { VersionVector } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import type { Group } from "../../directory/group.ts";
import type { Run } from "../../events/run.ts";
import type { Membership } from "../../membership/membership.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import { encodeMessage } from "../../wire/message-codec.ts";
import type { Ack, PointMessage } from "../../wire/messages.ts";
import { ALL_ACTORS } from "./catch-up.ts";
import { NO_POINT } from "./member-reads.ts";

/** What confirmations need of their core. */
export interface Storing {
  readonly pipeline: {
    whenCommitted(ticket: number, resolve: () => void, reject: (reason: unknown) => void): void;
    ticketToSync(id: GroupId): number;
  };
  readonly active: ReadonlySet<Group>;
  durabilityOf(group: Group): string;
  requestSnapshot(group: Group): void;
  ticketOf(group: Group, sync: boolean): number;
}

export class Confirmations {
  readonly #membership: Membership;
  readonly #core: CoreEnvironment;
  readonly #storing: Storing;

  constructor(core: CoreEnvironment, storing: Storing, membership: Membership) {
    this.#membership = membership;
    this.#core = core;
    this.#storing = storing;
  }

  /** Acknowledges a run to a peer once it is committed here, and with `wantsDurable` once it is on stable storage. */
  answer(peer: Peer, group: Group, run: Pick<Run, "actor" | "lastSeq">, wantsDurable: boolean): void {
    if (group.vector.get(run.actor) < run.lastSeq) return;
    // A member that is ephemeral or leaving acknowledges nothing to members, so no version counts it.
    if (this.#membership.isTransient && this.#core.peers.members.has(peer.id)) return;
    const { epoch, key, engine } = group;
    const { actor, lastSeq: seq } = run;
    let isStored = false;
    let durable = wantsDurable ? undefined : false;
    const sendIfReady = (): void => {
      if (!isStored || durable === undefined) return;
      const stamp = this.#stampFor(peer, group);
      peer.reply(encodeMessage({ kind: "ack", key, epoch, actor, seq, durable, stamp }), key);
    };
    // A sync alone proves nothing: a group that is deleted or forgotten takes its events out of the next commit.
    this.#core.respond(group, () => {
      const isHeld = group.epoch === epoch && group.engine === engine;
      return () => {
        isStored = isHeld;
        sendIfReady();
      };
    });
    if (!wantsDurable) return;
    const synced = (isDurable: boolean): void => {
      durable = isDurable;
      sendIfReady();
    };
    // A member that names no event asks about the group's whole domain; see `Handover`.
    if (actor === ALL_ACTORS && this.#core.peers.members.has(peer.id)) this.#whenDomainSynced(group, synced);
    else this.#whenSynced(group, synced);
  }

  /** A peer asks again for an acknowledgement, without sending the write again. */
  onReminder(peer: Peer, { key, epoch, actor, seq, durable }: Ack): void {
    const known = this.#core.groups.get(key);
    if (known === undefined) return;
    this.#core.load(known, (group) => {
      if (group.epoch === epoch) this.answer(peer, group, { actor, lastSeq: seq }, durable);
    });
  }

  /** A peer asks what the group holds: see `MemberReads`. */
  onPoint(peer: Peer, { key, id }: PointMessage): void {
    const group = this.#core.groups.get(key);
    if (group === undefined)
      return peer.post(encodeMessage({ ...NO_POINT, key, id, isReply: true, stamp: this.#stampFor(peer, group) }));
    if (group.phase === "failed") return;
    if (group.hasJournalTail) {
      return this.#core.load(group, () => this.onPoint(peer, { ...NO_POINT, key, id }));
    }
    this.#core.respond(group, () => {
      const vector = new VersionVector();
      for (const actor of group.frontier) vector.set(actor, group.vector.get(actor));
      const stamp = this.#stampFor(peer, group);
      const reply = encodeMessage({ ...NO_POINT, key, epoch: group.epoch, id, isReply: true, vector, stamp });
      return () => peer.reply(reply, key);
    });
  }

  #stampFor(peer: Peer, group: Group | undefined): number | undefined {
    return this.#core.peers.members.get(peer.id) === peer ? this.#membership.votes?.stampFor(peer, group) : undefined;
  }

  /** Calls back once all that the group holds now is committed, and synced if its storage can promise that. */
  whenStored(group: Group, then: (isDurable: boolean) => void): void {
    const { epoch } = group;
    this.#whenSynced(group, (isDurable) =>
      this.#core.respond(group, () => (group.epoch === epoch ? () => then(isDurable) : () => {})),
    );
  }

  /** Calls back once everything the group holds now is synced; false when its storage cannot promise that. */
  #whenSynced(group: Group, then: (isDurable: boolean) => void): void {
    const storing = this.#storing;
    if (storing.durabilityOf(group) === "snapshot" || !this.#core.canSync(group.id)) return then(false);
    this.#afterCommit(storing.ticketOf(group, true), then);
  }

  /** The same for all groups of a group's domain, also those without a journal. */
  #whenDomainSynced({ id, domain }: Group, then: (isDurable: boolean) => void): void {
    const storing = this.#storing;
    const { storage } = this.#core;
    if (!this.#core.canSync(id)) return then(false);
    for (const group of storing.active)
      if (group.domain === domain && storing.durabilityOf(group) === "snapshot") storing.requestSnapshot(group);
    // The snapshots may take several commits.
    storage.whenSettled(() => {
      if (storage.failure === undefined) this.#afterCommit(storing.pipeline.ticketToSync(id), then);
    });
  }

  /** After a failure the peer gets no answer, and asks again. */
  #afterCommit(ticket: number, then: (isDurable: boolean) => void): void {
    this.#storing.pipeline.whenCommitted(
      ticket,
      () => then(true),
      () => {},
    );
  }
}
