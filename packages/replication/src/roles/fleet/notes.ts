/**
 * Presence, broadcasts and rechecks between the servers of a fleet. A note holds messages of the ordinary protocol, each
 * behind its length. An empty note asks who is present in its group.
 */
import { Reader, Writer } from "@coppice/crdt";
import type { SharedChanges, SharedNote } from "@coppice/storage/fleet";
import { type Recheck, RecheckSet } from "../../clients/access/recheck-set.ts";
import { membersOf } from "../../core/member-protocol.ts";
import { Peer } from "../../core/peers/peer.ts";
import { PeerMeter } from "../../core/peers/peer-meter.ts";
import { decodeAnyMessage, encodeAnyMessage } from "../../core/wire/member-codec.ts";
import type { Broadcast, Message, Presence } from "../../core/wire/messages.ts";
import type { Link } from "../../transport.ts";
import { type FleetEnvironment, isFatal } from "./environment.ts";
import type { Follower } from "./follower.ts";

/** Broadcasts are dropped while this much waits. */
const WAITING_BYTES_MAX = 4 * 1024 * 1024;
/** As in `PresenceTable`. */
const PRESENCE_MS = 15_000;
const LINK: Link = { peer: "fleet", incarnation: "0".repeat(16), addresses: [] };
/** Each server has limited its own clients. */
const UNLIMITED = { eventsPerSecondMax: 2 ** 40, newActorsPerMinuteMax: 0 };

export class Notes {
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #afterRound: (fn: () => void) => void;
  /** Stands for the other servers where the core needs a sender. */
  readonly #others: Peer;
  /** The last state of each origin that is present on this server, by group key. */
  readonly #present = new Map<string, Map<string, { readonly message: Presence; readonly at: number }>>();
  /** What is to be sent, by group key. A newer state of an origin replaces the waiting one. */
  #waiting = new Map<string, Map<unknown, Message>>();
  #waitingBytes = 0;
  #questions = new Set<string>();
  /** Rechecks to send now, and to send again after a commit. */
  readonly #unsent = new RecheckSet();
  readonly #uncommitted = new RecheckSet();
  #awaitsCommit = false;
  /** Rechecks to repeat here after the next round, and after the one that has begun. */
  readonly #unread = new RecheckSet();
  readonly #inRound = new RecheckSet();
  #awaitsRound = false;
  #sending: Promise<void> | undefined;
  /** Why the last notes were not sent. */
  #failure: string | undefined;
  /** Whether the notes on their way have rechecks. */
  #sendsRechecks = false;
  #isRechecking = false;
  #expiredAt = 0;

  constructor(environment: FleetEnvironment, follower: Follower, afterRound: (fn: () => void) => void) {
    this.#afterRound = afterRound;
    this.#environment = environment;
    this.#follower = follower;
    this.#others = new Peer(LINK, environment.limits, new PeerMeter(UNLIMITED));
  }

  get isEmpty(): boolean {
    return this.#waiting.size + this.#questions.size === 0 && this.#unsent.isEmpty && this.#sending === undefined;
  }

  /** The core passes a message on. */
  relayed(said: Presence | Broadcast, from: Peer | undefined): void {
    if (from === this.#others) return;
    if (said.kind === "presence") {
      const message = { ...said, state: said.state.slice() };
      const present = this.#present.get(said.key) ?? new Map();
      if (said.state.length > 0)
        this.#present.set(said.key, present.set(said.origin, { message, at: performance.now() }));
      else if (present.delete(said.origin) && present.size === 0) this.#present.delete(said.key);
      this.#queue(message, said.origin);
    } else if (this.#waitingBytes < WAITING_BYTES_MAX) {
      this.#waitingBytes += said.message.length + 64;
      this.#queue({ ...said, message: said.message.slice() }, said);
    } else this.#environment.core.counts.broadcastsDropped++;
  }

  #queue(message: Presence | Broadcast, place: unknown): void {
    this.#waiting.set(message.key, (this.#waiting.get(message.key) ?? new Map<unknown, Message>()).set(place, message));
  }

  /** Asks who is present, once for as long as the group is followed. */
  ask(key: string): void {
    const followed = this.#follower.follow(key);
    if (!followed.hasAsked) this.#questions.add(key);
    followed.hasAsked = true;
  }

  /** `Node.recheckAccess` was called here. */
  rechecked(user: string, prefix: string): void {
    if (this.#isRechecking) return;
    const recheck = { user, prefix, taken: this.#follower.taken };
    this.#queueRechecks([recheck]);
    this.#repeatOnceRead(user, prefix);
    this.#uncommitted.add(recheck);
    this.#awaitCommit();
  }

  #queueRechecks(rechecks: readonly Recheck[]): void {
    this.#unsent.add(...rechecks);
    this.#environment.wake();
  }

  /**
   * A note may overtake the write that has changed the permissions, so it is sent again after the commit. `isLate` is for
   * rechecks that came during a former wait: their writes may have been committed since their notes left.
   */
  #awaitCommit(isLate = false): void {
    if (this.#awaitsCommit || this.#uncommitted.isEmpty) return;
    this.#awaitsCommit = true;
    const { core, ended } = this.#environment;
    // The caller may be a watcher of that write.
    queueMicrotask(() => {
      if (ended.aborted) return;
      core.flush();
      const [rechecks, mustRepeat] = [this.#uncommitted.take(), isLate || !core.pipeline.isIdle];
      core.pipeline.whenSettled(() => {
        if (mustRepeat) this.#queueRechecks(rechecks);
        this.#awaitsCommit = false;
        this.#awaitCommit(true);
      });
    });
  }

  /** Rechecks rights on this server only. */
  recheckHere(user: string, prefix: string): void {
    this.#isRechecking = true;
    membersOf(this.#environment.core)?.rechecks.send(user, prefix);
    this.#isRechecking = false;
  }

  /** Rechecks before later writes are read, and again afterwards, because the permissions may be in an unread group. */
  #heardRecheck(user: string, prefix: string): void {
    this.recheckHere(user, prefix);
    this.#repeatOnceRead(user, prefix);
  }

  #repeatOnceRead(user: string, prefix: string): void {
    this.#unread.add({ user, prefix, taken: this.#follower.taken });
    this.#awaitRound();
  }

  /** One waiter serves all rechecks, because an outage may last for any number of them. */
  #awaitRound(): void {
    if (this.#awaitsRound || this.#unread.isEmpty) return;
    this.#awaitsRound = true;
    this.#afterRound(() => {
      this.#awaitsRound = false;
      for (const { user, prefix, taken } of this.#inRound.take())
        if (this.#follower.taken !== taken) this.recheckHere(user, prefix);
      // A round does not wait for unavailable groups. One recheck of everything stands for all that they miss.
      for (const followed of this.#follower.failed) followed.onRecovered = () => this.#repeatOnceRead("", "");
      this.#awaitRound();
    });
  }

  /** Call before each round. */
  begin(): void {
    // The application may have read a permission from a write that the database has refused since.
    for (const followed of this.#follower.failed)
      if (followed.discarded !== undefined && (this.#environment.core.groups.get(followed.key)?.handles ?? 0) > 0)
        followed.onRecovered = () => this.#repeatOnceRead("", "");
    if (!this.#unread.isEmpty) this.#inRound.add(...this.#unread.take());
    void this.send();
  }

  /** Sends what waits, unless the former notes are still on their way. Never rejects. */
  send(): Promise<void> {
    if (this.#sending === undefined && !this.isEmpty)
      this.#sending = this.#send().finally(() => (this.#sending = undefined));
    return this.#sending ?? Promise.resolve();
  }

  /** Resolves once the journal has the rechecks that were requested so far. */
  async sendRechecks(): Promise<void> {
    if (this.#unsent.isEmpty && !this.#sendsRechecks) return;
    await this.#sending;
    if (this.#unsent.isEmpty && !this.#sendsRechecks) return;
    await this.send();
    if (this.#failure !== undefined) throw new Error(`a recheck was not sent: ${this.#failure}`);
  }

  async #send(): Promise<void> {
    const rechecks = this.#unsent.take();
    this.#sendsRechecks = rechecks.length > 0;
    const notes = [...this.#waiting].map(([key, messages]) => noteOf(key, messages.values()));
    for (const key of this.#questions) notes.push(noteOf(key, []));
    if (rechecks.length > 0) notes.push(noteOf("", rechecks.map(messageOf)));
    [this.#waiting, this.#waitingBytes, this.#questions] = [new Map(), 0, new Set()];
    try {
      await this.#environment.journal.append({ notes });
      this.#failure = undefined;
    } catch (error) {
      this.#failure = String(error);
      if (isFatal(error)) this.#environment.lose(error);
      // Presence is repeated anyway, and a broadcast arrives at most once.
      this.#unsent.add(...rechecks);
    }
    this.#sendsRechecks = false;
  }

  /** Nobody says goodbye in a group that was deleted. */
  #expire(now: number): void {
    this.#expiredAt = now;
    for (const [key, origins] of this.#present) {
      for (const [origin, { at }] of origins) if (now - at >= PRESENCE_MS) origins.delete(origin);
      if (origins.size === 0) this.#present.delete(key);
    }
  }

  hear({ notes, hasGap }: SharedChanges): void {
    const { core } = this.#environment;
    if (performance.now() - this.#expiredAt >= PRESENCE_MS) this.#expire(performance.now());
    if (notes.length === 0 && !hasGap) return;
    if (hasGap) this.#heardRecheck("", "");
    for (const note of notes) {
      try {
        if (note.key === "" || this.#follower.get(note.key) !== undefined) this.#take(note);
      } catch (error) {
        this.#environment.notice("MALFORMED_FRAME", `a note of another server was skipped: ${String(error)}`);
      }
    }
    core.flush();
  }

  #take({ key, body }: SharedNote): void {
    const { core } = this.#environment;
    if (body.length === 0) {
      for (const { message, at } of this.#present.get(key)?.values() ?? [])
        if (performance.now() - at < PRESENCE_MS) this.#queue(message, message.origin);
    }
    for (const reader = new Reader(body); reader.left > 0;) {
      const message = decodeAnyMessage(reader.bytes());
      if (message?.kind === "presence") core.presence.accept(this.#others, message);
      else if (message?.kind === "broadcast") core.broadcasts.onBroadcast(this.#others, message);
      else if (message?.kind === "recheck") this.#heardRecheck(message.user, message.prefix);
    }
  }
}

function messageOf({ user, prefix }: Recheck): Message {
  return { kind: "recheck", origin: LINK.peer, clock: 0, user, prefix };
}

function noteOf(key: string, messages: Iterable<Message>): SharedNote {
  const writer = new Writer();
  for (const message of messages) writer.bytes(encodeAnyMessage(message));
  return { key, body: writer.take() };
}
