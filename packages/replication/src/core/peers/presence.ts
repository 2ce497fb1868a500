import { equals } from "uint8arrays/equals";
import type { PeerId } from "../../transport.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import type { Group } from "../directory/group.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { Presence as PresenceMessage } from "../wire/messages.ts";
import type { Peer } from "./peer.ts";
import { type Topic, relay, topicOf } from "./relay.ts";

/** How often a node repeats its own states, and how long one lives that is not repeated, in milliseconds. */
const REPEAT_MS = 5000;
const EXPIRE_MS = 15_000;
/** How long the clock of a state that expired is remembered, so that a peer that still has it does not bring it back. */
const REMEMBER_MS = 60_000;
/** States in one group, such as a cursor and a state of the program for each of 256 nodes; further ones are ignored. */
const ORIGINS_MAX = 512;

interface Own {
  readonly clock: number;
  /** Empty: the node has left. */
  readonly state: Uint8Array;
}

interface Entry extends Own {
  readonly expiresAt: number;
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
 */
export class PresenceTable {
  readonly #core: CoreEnvironment;
  readonly #environment: PresenceTableEnvironment;
  /** By group key. */
  readonly received: Map<string, { readonly topic: Topic; readonly entries: Map<PeerId, Entry> }> = new Map();
  /** By origin: this node, and its users. */
  readonly own: Map<Group, Map<string, Own>> = new Map();
  #clock = 0;
  #nextRepeatAt = 0;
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
    const own = this.own.get(group) ?? new Map<string, Own>();
    if (state === undefined ? !own.delete(origin) : this.hasLeft) return;
    if (state !== undefined || own.size > 0) this.own.set(group, own);
    else this.own.delete(group);
    this.#say(group, origin, state ?? GONE);
    if (state === undefined) {
      // A client that has closed the group misses the message, and keeps the former state for this long.
      const entries = this.received.get(group.key)?.entries ?? new Map<PeerId, Entry>();
      if (entries.size < ORIGINS_MAX)
        entries.set(origin, { clock: this.#clock, state: GONE, expiresAt: this.#core.now() + EXPIRE_MS });
      this.received.set(group.key, { topic: group, entries });
    }
    this.#environment.changed(group);
    this.#environment.wake();
  }

  /** The node stops: it leaves every group, and enters none any more. */
  leave(): void {
    this.hasLeft = true;
    for (const group of this.own.keys()) this.leaveGroup(group);
  }

  /** This node leaves a group with all its users. */
  leaveGroup(group: Group): void {
    for (const origin of this.own.get(group)?.keys() ?? []) this.#set(group, undefined, origin);
  }

  /** The states of all nodes in a group and of their users, this one's included. */
  states(group: Group): Map<PeerId, Uint8Array> {
    const states = new Map<PeerId, Uint8Array>();
    for (const [origin, { state }] of this.own.get(group) ?? []) states.set(origin, state);
    for (const [origin, { state }] of this.received.get(group.key)?.entries ?? [])
      if (state.length > 0) states.set(origin, state);
    return states;
  }

  /** A group was deleted: removes all states in it. */
  forget(group: Group): void {
    const hadOwn = this.own.delete(group);
    if (this.received.delete(group.key) || hadOwn) this.#environment.changed(group);
  }

  #say(group: Group, origin: string, state: Uint8Array, isRepeat?: boolean): void {
    this.#clock = Math.max(this.#clock + 1, this.#core.now());
    if (state.length > 0) this.own.get(group)?.set(origin, { clock: this.#clock, state });
    relay(this.#core, group, message(group, origin, this.#clock, state), undefined, isRepeat);
  }

  onPresence(from: Peer, said: PresenceMessage): void {
    if (from.meter?.takesMessage(said.state.length, this.#core.now()) !== false) this.accept(from, said);
  }

  /** Takes a state and passes it on, without counting it against the peer's rate. */
  accept(from: Peer, said: PresenceMessage): void {
    const now = this.#core.now();
    const group = this.#core.groups.get(said.key);
    const topic = topicOf(this.#core, said.key) ?? this.received.get(said.key)?.topic;
    if (topic === undefined || group?.phase === "deleted") return;
    if (said.origin.split(USER_MARK, 1)[0] === this.#environment.self) return;
    const entries = this.received.get(said.key)?.entries ?? new Map<PeerId, Entry>();
    const known = entries.get(said.origin);
    if (known === undefined ? isFull(entries) : known.clock >= said.clock) return;
    const isRepeat = known !== undefined && equals(known.state, said.state);
    // An unchanged state stays the same object, which readers recognize without comparing its bytes.
    const state = isRepeat ? known.state : said.state.slice();
    entries.set(said.origin, { clock: said.clock, state, expiresAt: now + EXPIRE_MS });
    this.received.set(said.key, { topic, entries });
    relay(this.#core, topic, said, from, isRepeat);
    if (group !== undefined && !isRepeat) this.#environment.changed(group, [said.origin, state]);
  }

  /** Sends all known states to a new peer. */
  greet(peer: Peer): void {
    const tell = (group: Topic, origin: PeerId, { clock, state }: Own): void => {
      if (peer.replicates(group)) peer.postIfRoom(encodeMessage(message(group, origin, clock, state)));
    };
    for (const { topic, entries } of this.received.values())
      for (const [origin, entry] of entries) tell(topic, origin, entry);
    for (const [group, all] of this.own) for (const [origin, own] of all) tell(group, origin, own);
  }

  tick(): void {
    const now = this.#core.now();
    for (const [key, { entries }] of this.received) {
      for (const [origin, { clock, state, expiresAt }] of entries) {
        if (expiresAt > now) continue;
        entries.delete(origin);
        if (state.length === 0) continue;
        entries.set(origin, { clock, state: GONE, expiresAt: now + REMEMBER_MS });
        const group = this.#core.groups.get(key);
        if (group !== undefined) this.#environment.changed(group);
      }
      if (entries.size === 0) this.received.delete(key);
    }
    if (now < this.#nextRepeatAt) return;
    this.#nextRepeatAt = now + REPEAT_MS;
    for (const [group, all] of this.own) for (const [origin, { state }] of all) this.#say(group, origin, state, true);
  }
}

/** Between a node and its user in an origin; no id of a node has it. */
const USER_MARK = "/";
const GONE = new Uint8Array(0);

function message({ key }: Pick<Group, "key">, origin: PeerId, clock: number, state: Uint8Array): PresenceMessage {
  return { kind: "presence", key, origin, clock, state };
}

/** Whether the group has too many nodes with a state. Those that have left count half. */
function isFull(entries: ReadonlyMap<PeerId, Entry>): boolean {
  if (entries.size < ORIGINS_MAX) return false;
  const living = [...entries.values()].filter(({ state }) => state.length > 0).length;
  return living >= ORIGINS_MAX || entries.size >= 2 * ORIGINS_MAX;
}
