// Keeps an ephemeral server from confirming a client's writes before a lasting member has them.
import { VersionVector, actorNode } from "@coppice/crdt";
import type { Group } from "../../core/directory/group.ts";
import type { MemberProtocol } from "../../core/member-protocol.ts";
import type { Peer } from "../../core/peers/peer.ts";
import type { Point } from "../../core/sync/consistency/catch-up.ts";
import type { Vector } from "../../core/wire/messages.ts";
import type { Driver } from "../../node/driver.ts";
import type { Client } from "../../clients/serving/client.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import type { Link, Transport } from "../../transport.ts";

/** How often the lasting members are asked again, and about how many groups at most. */
const ASK_MS = 100;
const ASKED_MAX = 1024;

interface Held {
  readonly frames: Uint8Array[];
  /** What a lasting member must have before they leave. */
  readonly needs: Map<Group, Point>;
}

/**
 * A client takes not only an acknowledgement as a confirmation, but also a version vector, a state or an equal sum. So whole frames
 * wait, which needs nothing of the client. A client without such writes is served at once.
 */
export class HeldFrames {
  readonly #driver: Driver;
  readonly #members: MemberProtocol;
  readonly #transport: Transport;
  /** The keys of the groups that may hold something that no lasting member has. */
  readonly #unconfirmed: Set<string>;
  /** What lasting members have reported. */
  readonly #confirmed = new WeakMap<Group, Point>();
  readonly #held = new Map<Link, Held>();
  #askedAt = 0;

  constructor(driver: Driver, members: MemberProtocol, transport: Transport) {
    this.#driver = driver;
    this.#members = members;
    this.#transport = transport;
    this.#unconfirmed = new Set(driver.core.groups.keys());
    driver.core.table.changeListeners.add((key) => this.#review(key));
    driver.subscriptions.ticks.add(() => this.#tick());
    members.onVector((peer, vector) => this.#onVector(peer, vector));
  }

  /** As `Transport.send`. */
  send(link: Link, frame: Uint8Array): boolean {
    const client = clientsOf(this.#driver.core)?.linked.get(link.peer);
    const held: Held = this.#held.get(link) ?? { frames: [], needs: new Map() };
    for (const [group, point] of client === undefined ? [] : this.#writesOf(client)) {
      held.needs.set(group, point);
      this.#ask(group);
    }
    if (held.needs.size + held.frames.length === 0) return this.#transport.send(link, frame);
    held.frames.push(frame);
    this.#held.set(link, held);
    return false;
  }

  /** Its events count wherever they came from, because it may have sent them to another ephemeral server. */
  *#writesOf(client: Client): Generator<[Group, Point]> {
    for (const key of this.#unconfirmed) {
      const group = client.selections.covers(key) ? this.#driver.core.groups.get(key) : undefined;
      if (group === undefined) continue;
      const vector = new VersionVector([...group.vector].filter(([actor]) => actorNode(actor) === client.node));
      const point = { epoch: group.epoch, vector };
      const mayHaveDeleted = group.epoch > 1 && client.levels.get(key) === "delete";
      if ((vector.size > 0 || mayHaveDeleted) && !this.#isConfirmed(group, point)) yield [group, point];
    }
  }

  #isConfirmed(group: Group, { epoch, vector }: Point): boolean {
    const theirs = this.#confirmed.get(group);
    if (theirs === undefined) return epoch === 1 && vector.size === 0;
    return theirs.epoch > epoch || (theirs.epoch === epoch && theirs.vector.includes(vector));
  }

  #review(key: string): void {
    const group = this.#driver.core.groups.get(key);
    if (group === undefined || (!group.hasJournalTail && this.#isConfirmed(group, group)))
      this.#unconfirmed.delete(key);
    else this.#unconfirmed.add(key);
  }

  #onVector(peer: Peer, { group: { key, epoch }, vector }: Vector): void {
    const group = this.#driver.core.groups.get(key);
    if (group === undefined || !peer.isLasting) return;
    const former = this.#confirmed.get(group);
    if (former?.epoch === epoch) former.vector.merge(vector);
    else if (epoch > (former?.epoch ?? 0)) this.#confirmed.set(group, { epoch, vector: vector.clone() });
    this.#review(key);
  }

  #ask(group: Group): void {
    for (const peer of this.#driver.core.peersOf(group))
      if (peer.isLasting && !peer.isBlocked) this.#members.askVector(peer, group);
  }

  #tick(): void {
    const { core } = this.#driver;
    for (const [link, held] of this.#held) this.#release(link, held);
    if (performance.now() - this.#askedAt < ASK_MS) return;
    this.#askedAt = performance.now();
    for (const key of [...this.#unconfirmed].slice(0, ASKED_MAX)) {
      // It goes to the end, so that the others get their turn.
      this.#unconfirmed.delete(key);
      this.#review(key);
      const group = core.groups.get(key);
      if (group !== undefined && this.#unconfirmed.has(key)) this.#ask(group);
    }
  }

  #release(link: Link, { frames, needs }: Held): void {
    const clients = clientsOf(this.#driver.core);
    if (clients?.linked.get(link.peer)?.link !== link) return void this.#held.delete(link);
    for (const [group, point] of needs)
      if (!this.#unconfirmed.has(group.key) || this.#isConfirmed(group, point)) needs.delete(group);
    if (needs.size > 0) return;
    this.#held.delete(link);
    if (frames.map((frame) => this.#transport.send(link, frame)).every(Boolean)) clients.drained(link);
  }
}
