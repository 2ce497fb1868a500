import { decodeGroupKey, formatGroupId } from "@coppice/storage";
import { equals } from "uint8arrays/equals";
import type { PeerId } from "../../transport.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import type { Group } from "../directory/group.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { Presence as PresenceMessage } from "../wire/messages.ts";
import type { Peer } from "./peer.ts";
import { type Entry, ORIGINS_MAX, PresenceRoom } from "./presence-room.ts";
import { type Topic, relay, topicOf } from "./relay.ts";

/** How often a node repeats its own states, and how long one lives that is not repeated, in milliseconds. */
export const REPEAT_MS = 5000;
const EXPIRE_MS = 15_000;
/** How long the clock of a state that expired is remembered, so that a peer that still has it does not bring it back. */
const REMEMBER_MS = 60_000;
/** On a leased link: how often the server repeats states, and how long one lives. With the next sweep, it goes within 30 seconds. */
export const REFRESH_MS = 15_000;
const LEASE_MS = 27_000;
/** A leased client repeats its states with other messages after the first time, and by themselves after the second. */
const ALONG_MS = 8000;
const RENEW_MS = 17_000;
const NOTICE_MS = 60_000;

interface Own {
  readonly clock: number;
  /** Empty: the node has left. */
  readonly state: Uint8Array;
}

/** The only state that has changed, and its origin. An empty state has gone. */
export type PresenceChange = readonly [origin: PeerId, state: Uint8Array];

export interface PresenceTableEnvironment {
  readonly self: PeerId;
  /** The states of a group's nodes changed. */
  changed(group: Group, only?: PresenceChange): void;
  /** Something is to be sent. */
  wake(): void;
}

/**
 * Ephemeral state of each node and of its users in a group (a cursor, a selection): sent by the gossip rule
 * (`router.ts`), repeated periodically, removed when the repeats end, and never stored. A message that is dropped because of a full queue or a
 * limit is made up for by the next repeat. The highest clock of an origin wins. Clocks start at the wall clock, so that
 * a restarted node is not ignored.
 *
 * On a *leased* link between a client and its server, repeats are rare and share the packets of other messages. Each end repeats sooner
 * when something may have been dropped. See also `clients/serving/presence-leases.ts`.
 */
export class PresenceTable {
  readonly #core: CoreEnvironment;
  readonly #environment: PresenceTableEnvironment;
  /** By group key. */
  readonly received: Map<string, PresenceRoom> = new Map();
  /** By group key, and then by origin: this node, and its users. */
  readonly own: Map<string, { readonly group: Group; readonly states: Map<string, Own> }> = new Map();
  #clock = 0;
  #repeatedAt = 0;
  #tickedAt = 0;
  #noticeAt = 0;
  /** Of a server: an entry has changed without a message that was passed on. `lessee`: the link whose lease has run out. */
  declare onUnrelayed?: (topic: Topic, origin: PeerId, entry: Entry, lessee?: Peer) => void;
  /** Whether the node is stopping. */
  hasLeft = false;

  constructor(core: CoreEnvironment, environment: PresenceTableEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  /** The state of this node in a group, or of one of its users; undefined to leave. */
  set(group: Group, state: Uint8Array | undefined, user?: string): void {
    const { self } = this.#environment;
    this.#set(group, state, user === undefined ? self : `${self}${USER_MARK}${user}`);
  }

  #set(group: Group, state: Uint8Array | undefined, origin: string): void {
    const own = this.own.get(group.key)?.states ?? new Map<string, Own>();
    if (state === undefined ? !own.delete(origin) : this.hasLeft) return;
    if (state !== undefined || own.size > 0) this.own.set(group.key, { group, states: own });
    else this.own.delete(group.key);
    this.#say(group, origin, state ?? GONE);
    if (state === undefined) {
      // A client that has closed the group misses the message, and keeps the former state for this long.
      const now = this.#core.now();
      this.#room(group).put(origin, { clock: this.#clock, state: GONE, expiresAt: now + LEASE_MS }, now);
    }
    this.#environment.changed(group);
    this.#environment.wake();
  }

  /** The node stops: it leaves every group, and enters none any more. */
  leave(): void {
    this.hasLeft = true;
    for (const { group } of this.own.values()) this.leaveGroup(group);
  }

  /** This node leaves a group with all its users. */
  leaveGroup(group: Group): void {
    for (const origin of this.own.get(group.key)?.states.keys() ?? []) this.#set(group, undefined, origin);
  }

  /** The states of all nodes in a group and of their users, this one's included. */
  states(group: Group): Map<PeerId, Uint8Array> {
    const states = new Map<PeerId, Uint8Array>();
    for (const [origin, { state }] of this.own.get(group.key)?.states ?? []) states.set(origin, state);
    for (const [origin, { state }] of this.received.get(group.key)?.entries ?? [])
      if (state.length > 0) states.set(origin, state);
    return states;
  }

  /** A group was deleted: removes all states in it. */
  forget(group: Group): void {
    const hadOwn = this.own.delete(group.key);
    if (this.received.delete(group.key) || hadOwn) this.#environment.changed(group);
  }

  #say(group: Group, origin: string, state: Uint8Array, isRepeat?: boolean): void {
    this.#clock = Math.max(this.#clock + 1, this.#core.now());
    if (state.length > 0) this.own.get(group.key)?.states.set(origin, { clock: this.#clock, state });
    relay(this.#core, group, message(group, origin, this.#clock, state), undefined, isRepeat);
  }

  #room(topic: Topic): PresenceRoom {
    const room = this.received.get(topic.key) ?? new PresenceRoom(topic);
    this.received.set(topic.key, room);
    return room;
  }

  /** Returns false if the peer has exceeded its rate. */
  onPresence(from: Peer, said: PresenceMessage): boolean {
    const now = this.#core.now();
    const known = this.received.get(said.key)?.entries.get(said.origin);
    if (known?.lessee === from && equals(known.state, said.state)) {
      known.expiresAt = now + LEASE_MS;
      return true;
    }
    // The state has paid for its removal, which is not repeated.
    const isRemoval = said.state.length === 0 && !!known?.state.length;
    if (!isRemoval && from.meter?.takesMessage(said.state.length, now) === false) return false;
    this.accept(from, said);
    return true;
  }

  /** Takes a state and passes it on, without counting it against the peer's rate. */
  accept(from: Peer, said: PresenceMessage): void {
    const now = this.#core.now();
    const group = this.#core.groups.get(said.key);
    const topic = topicOf(this.#core, said.key) ?? this.received.get(said.key)?.topic;
    if (topic === undefined || group?.phase === "deleted" || this.#isOwn(said.origin)) return;
    const room = this.#room(topic);
    const known = room.entries.get(said.origin);
    // A server repeats a state, and reports its expiry, under the same clock.
    if (known !== undefined && known.clock >= said.clock + Number(from.isClientLink)) return;
    const isThere = said.state.length > 0;
    if (isThere && !known?.state.length && room.isFull) return this.#noticeFull(said.key, now);
    const isRepeat = known !== undefined && equals(known.state, said.state);
    const isLocal = known === undefined && room.isOverrun(now);
    // An unchanged state stays the same object, which readers recognize without comparing its bytes.
    const state = isRepeat ? known.state : said.state.slice();
    const expiresAt = now + (from.isClientLink || !isThere ? LEASE_MS : EXPIRE_MS);
    const entry = { clock: said.clock, state, expiresAt, lessee: from.isClientLink && isThere ? from : undefined };
    room.put(said.origin, entry, now);
    if (isLocal) this.onUnrelayed?.(topic, said.origin, entry);
    else relay(this.#core, topic, said, from, isRepeat);
    if (group !== undefined && !isRepeat) this.#environment.changed(group, [said.origin, state]);
  }

  #isOwn(origin: string): boolean {
    return origin.split(USER_MARK, 1)[0] === this.#environment.self;
  }

  #noticeFull(key: string, now: number): void {
    if (now < this.#noticeAt) return;
    this.#noticeAt = now + NOTICE_MS;
    const group = decodeGroupKey(key);
    const message = `group ${formatGroupId(group)} has ${ORIGINS_MAX} presence states, so further ones are ignored; spread them over several groups`;
    this.#core.notice("LIMIT_EXCEEDED", message, { group });
  }

  /** Sends all known states to a new peer. */
  greet(peer: Peer): void {
    const tell = (group: Topic, origin: PeerId, { clock, state }: Own): void => {
      if (peer.replicates(group)) peer.postIfRoom(encodeMessage(message(group, origin, clock, state)));
    };
    for (const { topic, entries } of this.received.values())
      for (const [origin, entry] of entries) tell(topic, origin, entry);
    for (const { group, states } of this.own.values()) for (const [origin, own] of states) tell(group, origin, own);
  }

  tick(): void {
    const now = (this.#tickedAt = this.#core.now());
    for (const room of this.received.values()) {
      room.entries.forEach((entry, origin) => entry.expiresAt > now || this.#expire(room, origin, entry, now));
      if (room.entries.size === 0) this.received.delete(room.topic.key);
    }
    const [peer] = this.#core.peers.members.values();
    if (peer?.isClientLink !== true) this.#repeatAfter(REPEAT_MS);
    else if (!peer.hasMissed) this.#repeatAfter(RENEW_MS);
    else if (now >= this.#repeatedAt + REPEAT_MS) this.#makeUp(peer);
  }

  #expire(room: PresenceRoom, origin: PeerId, { clock, state, lessee }: Entry, now: number): void {
    if (state.length === 0) return room.delete(origin);
    const mark = { clock, state: GONE, expiresAt: now + REMEMBER_MS };
    room.put(origin, mark, now);
    this.onUnrelayed?.(room.topic, origin, mark, lessee);
    const group = this.#core.groups.get(room.topic.key);
    if (group !== undefined) this.#environment.changed(group);
  }

  /** Sends the own removals and states again. */
  #makeUp(server: Peer): void {
    server.hasMissed = false;
    for (const [key, { topic, entries }] of this.received) {
      // The server removes the states of a group that is not selected.
      for (const [origin, { clock }] of this.#core.selection.selections.has(key) ? entries : [])
        if (this.#isOwn(origin) && !this.own.get(key)?.states.has(origin))
          relay(this.#core, topic, message(topic, origin, clock, GONE));
    }
    this.#repeatAfter(0);
  }

  /** Call at the end of a leased client's ticks. The timers of a hidden page hardly run, so it answers the server's heartbeats. */
  renew(server: Peer): void {
    if (this.own.size === 0) return;
    if (!server.queue.isEmpty || this.#core.now() - this.#tickedAt > REPEAT_MS) this.#repeatAfter(ALONG_MS);
  }

  #repeatAfter(ms: number): void {
    const now = this.#core.now();
    if (now < this.#repeatedAt + ms) return;
    this.#repeatedAt = now;
    for (const { group, states } of this.own.values())
      for (const [origin, { state }] of states) this.#say(group, origin, state, true);
  }
}

/** Between a node and its user in an origin; no id of a node has it. */
const USER_MARK = "/";
const GONE = new Uint8Array(0);

function message({ key }: Pick<Group, "key">, origin: PeerId, clock: number, state: Uint8Array): PresenceMessage {
  return { kind: "presence", key, origin, clock, state };
}
