// Decides which of several streams is the link with a peer, and keeps the links.
import type { Connection, Stream } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { ReplicationError } from "../../error.ts";
import type { Link, LinkEnd, PeerId, TransportEvents } from "../../transport.ts";
import type { Roll } from "./admission-types.ts";
import { addressesOfPeer, isLoopback, isOnThisMachine } from "./reach.ts";
import { Session, type SessionEvents } from "./session.ts";
import {
  ByeReason,
  CREDITS,
  decodeDecision,
  decodeHello,
  encodeDecision,
  encodeHello,
  FrameType,
  PASSES,
  QUIET,
  RejectReason,
  WireError,
} from "./wire.ts";

/** A new stream that is not the link within this time is given up. */
const HANDSHAKE_MS_MAX = 10_000;
/** How long a standing link may take to answer a probe before a newer stream takes its place. */
const PROBE_MS_MAX = 2_000;
/** How long a replaced process is listened to, to learn whether it is alive. */
const RETIRED_MS = 1_000;
/** Replaced incarnations remembered for each peer. */
const RETIRED_MAX = 8;
/** The one MEMBERS frame that is about links; see member-frames.ts. */
const COPIED = 4;

export interface LinkTableOptions {
  readonly self: PeerId;
  readonly incarnation: string;
  addresses(): readonly string[];
  readonly events: TransportEvents;
  readonly roll?: Roll | undefined;
  /** Before `events.linkUp`: what this call sends precedes all data on the link. */
  beforeUp(link: Link): void;
  /** The body of a MEMBERS frame, in order with the data. May throw `WireError`. */
  onMembers(link: Link, body: Uint8Array): void;
  /** After `events.linkUp` and `events.linkDown`, for whoever redials. */
  onUp(link: Link): void;
  onDown(link: Link, reason: LinkEnd): void;
}

/**
 * Which stream is the link with each peer. When both sides dial at once there are two candidates; the side with
 * the smaller peer id decides, one at a time, and numbers its decisions so that the other side can tell the latest.
 * A new stream of the same process takes over only when the standing link does not answer a probe, so that a race
 * ends in one link and not in a series; one of another process takes over at once, and so does a direct stream
 * from a relayed one.
 */
export class LinkTable {
  readonly #heard = new WeakMap<Link, { readonly heardAt: number }>();
  readonly #options: LinkTableOptions;
  readonly #sessions = new Set<Session>();
  readonly #up = new Map<PeerId, Session>();
  /** At most one stream a peer waits for the standing link's answer. */
  readonly #candidates = new Map<PeerId, Session>();
  /** Replaced by another process, oldest first. */
  readonly #retired = new Map<PeerId, string[]>();
  #decisions = 0;

  constructor(options: LinkTableOptions) {
    this.#options = options;
  }

  /** Takes a stream that the other side has opened. */
  accept(stream: Stream, connection: Connection): void {
    this.#begin(new Session(stream, connection, this.#sessionEvents, undefined));
  }

  /** Takes a stream opened here; resolves when it is the link. */
  open(stream: Stream, connection: Connection): Promise<Link> {
    return new Promise((resolve, reject) => {
      this.#begin(new Session(stream, connection, this.#sessionEvents, { resolve, reject }));
    });
  }

  get linkCount(): number {
    return this.#up.size;
  }

  /** Whether a peer without a link has a stream that is about to become one, whichever side has dialled. */
  get isGreeting(): boolean {
    return [...this.#sessions].some(({ peer, link }) => link === undefined && !this.#up.has(peer));
  }

  /** The linked peers. */
  peers(): readonly PeerId[] {
    return [...this.#up.keys()];
  }

  linkTo(peer: PeerId): Link | undefined {
    return this.#up.get(peer)?.link;
  }

  connectionTo(peer: PeerId): Connection | undefined {
    return this.#up.get(peer)?.connection;
  }

  /** The session that carries this very link, if it stands. */
  sessionOf(link: Link): Session | undefined {
    const session = this.#up.get(link.peer);
    return session?.link === link ? session : undefined;
  }

  /** Returns whether an answer on a relayed link is overdue. */
  beat(): boolean {
    for (const session of this.#up.values()) session.channel.beat();
    return [...this.#up.values()].some(({ channel, isRelayed }) => isRelayed && channel.keepAlive.isOverdue);
  }

  /** Ends whatever there is with a peer. */
  async disconnect(peer: PeerId): Promise<void> {
    const sessions = [...this.#sessions].filter((session) => session.peer === peer);
    await Promise.all(sessions.map((session) => this.#leave(session, "closed")));
  }

  /** Call before `stop`, while the node can still send; see `Channel.openWindow`. */
  openWindows(): void {
    for (const { channel } of this.#sessions) channel.openWindow();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#sessions].map((session) => this.#leave(session, "stopped")));
  }

  /** When a link, which may have ended, last carried something from its peer. */
  heardAt(link: Link): number | undefined {
    return this.#heard.get(link)?.heardAt;
  }

  readonly #sessionEvents: SessionEvents = {
    data: (session, body) => {
      if (session.state !== "up" || session.link === undefined) {
        if (session.state === "retired") return;
        throw new WireError("data on a stream that is not the link");
      }
      this.#options.events.frame(session.link, body);
    },
    delivered: () => this.#options.events.delivered?.(),
    control: (session, type, body) => this.#onControl(session, type, body),
    arriving: ({ state, link }) => {
      if (state === "up" && link !== undefined) this.#options.events.arriving?.(link);
    },
    credited: ({ state, link }, pendingBytes) => {
      if (state === "up" && link !== undefined) this.#options.events.credited?.(link, pendingBytes);
    },
    drained: (session) => {
      if (session.state === "up" && session.link !== undefined) this.#options.events.drained(session.link);
    },
    ended: (session, problem) => this.#onEnded(session, problem),
  };

  #begin(session: Session): void {
    const { incarnation } = this.#options;
    const own = this.#options.addresses();
    // Loopback stays on its machine: elsewhere it leads to something else.
    const told = isOnThisMachine(session.remoteAddress, own) ? own : own.filter((address) => !isLoopback(address));
    this.#sessions.add(session);
    session.after(HANDSHAKE_MS_MAX, () => session.channel.abort(new Error("the other side did not finish its hello")));
    const passes = this.#options.roll?.passes;
    const marks = [...(session.isRelayed ? [QUIET] : []), ...(passes === undefined ? [] : [PASSES + passes])];
    session.channel.send(FrameType.hello, encodeHello(incarnation, [CREDITS, ...marks, ...told]));
  }

  #isFormerCopy({ peer, hello }: Session): boolean {
    const passes = hello?.addresses.find((text) => text.startsWith(PASSES))?.slice(PASSES.length);
    return hello !== undefined && this.#options.roll?.isFormerCopy?.(peer, passes) === true;
  }

  /** Ends the streams whose passes the roll has ceased to accept. */
  dropFormerCopies(): void {
    for (const session of this.#sessions) if (this.#isFormerCopy(session)) void this.#leave(session, "closed");
  }

  #onControl(session: Session, type: FrameType, body: Uint8Array): void {
    if (session.state === "retired") {
      // Something a dead process cannot have sent: an answer to what it was told when it was replaced.
      if (type === FrameType.alive) this.#noticeDuplicateIdentity(session.peer);
      return;
    }
    switch (type) {
      case FrameType.hello:
        return this.#onHello(session, body);
      case FrameType.accept:
        return this.#onAccept(session, decodeDecision(body));
      case FrameType.reject:
        return this.#onReject(session, body[0]);
      case FrameType.probe:
        return void session.channel.send(FrameType.alive);
      case FrameType.alive:
        return this.#onAlive(session);
      case FrameType.bye:
        return this.#onBye(session, body[0]);
      case FrameType.members:
        if (!session.carriesMembers || session.link === undefined) throw new WireError("an unexpected MEMBERS frame");
        if (body[0] === COPIED) return void this.#noticeDuplicateIdentity(this.#options.self);
        return this.#options.onMembers(session.link, body);
      case FrameType.data:
      case FrameType.part:
      case FrameType.credit:
        return;
    }
  }

  #onHello(session: Session, body: Uint8Array): void {
    if (session.state !== "greeting") throw new WireError("a second hello");
    const hello = decodeHello(body);
    session.hello = hello;
    session.channel.keepAlive.isQuiet = session.isRelayed && hello.addresses.includes(QUIET);
    if (hello.addresses.includes(CREDITS)) session.channel.useCredits();
    session.state = "waiting";
    if (hello.incarnation === undefined) return this.#reject(session, RejectReason.version);
    if (this.#isFormerCopy(session)) return this.#reject(session, RejectReason.formerCopy);
    const standing = this.#up.get(session.peer);
    const retired = this.#retired.get(session.peer) ?? [];
    if (standing !== undefined && standing.hello?.incarnation !== hello.incarnation) {
      if (retired.includes(hello.incarnation)) return this.#reject(session, RejectReason.duplicateIdentity);
    }
    if (this.#decides(session.peer)) this.#decide(session, standing);
  }

  #decides(peer: PeerId): boolean {
    return this.#options.self < peer;
  }

  #decide(session: Session, standing: Session | undefined): void {
    const known = standing?.hello?.incarnation;
    if (standing === undefined || known !== session.hello?.incarnation) return this.#choose(session);
    const earlier = this.#candidates.get(session.peer);
    this.#candidates.set(session.peer, session);
    if (earlier !== undefined) this.#reject(earlier, RejectReason.duplicateLink);
    if (standing.isRelayed && !session.isRelayed) return this.#choose(session);
    standing.channel.send(FrameType.probe);
    session.after(PROBE_MS_MAX, () => this.#choose(session));
  }

  #choose(session: Session): void {
    session.decision = ++this.#decisions;
    session.channel.send(FrameType.accept, encodeDecision(session.decision));
    this.#raise(session);
  }

  #onAccept(session: Session, decision: number): void {
    if (session.state !== "waiting" || this.#decides(session.peer)) throw new WireError("an acceptance out of turn");
    session.decision = decision;
    const standing = this.#up.get(session.peer);
    const isLate = standing?.hello?.incarnation === session.hello?.incarnation && decision < (standing?.decision ?? 0);
    // The decider has chosen another stream since; this one is about to end.
    if (isLate) this.#give(session, new ReplicationError("DIAL_FAILED", "another link stands"));
    else this.#raise(session);
  }

  #raise(session: Session): void {
    const { peer, hello } = session;
    if (hello?.incarnation === undefined) throw new TypeError("a session comes up after its hello");
    if (this.#candidates.get(peer) === session) this.#candidates.delete(peer);
    const standing = this.#up.get(peer);
    if (standing !== undefined) this.#supersede(standing, hello.incarnation);
    clearTimeout(session.timer);
    const link = this.#linkOf(session, hello.incarnation, dialable(hello.addresses, peer));
    session.link = link;
    this.#heard.set(link, session.channel.keepAlive);
    session.state = "up";
    this.#up.set(peer, session);
    this.#options.beforeUp(link);
    this.#options.events.linkUp(link);
    session.outcome?.resolve(link);
    this.#options.onUp(link);
  }

  #linkOf({ peer, remoteAddress, outcome, isRelayed }: Session, incarnation: string, told: readonly string[]): Link {
    const reach = addressesOfPeer(told, remoteAddress, this.#options.addresses());
    const isUntold = outcome !== undefined && !reach.addresses.includes(remoteAddress);
    return {
      peer,
      incarnation,
      ...reach,
      ...(outcome !== undefined && { isDialled: true }),
      ...(isUntold && { dialledAt: remoteAddress }),
      ...(isRelayed && { isRelayed }),
    };
  }

  #supersede(standing: Session, incarnation: string): void {
    const known = standing.hello?.incarnation;
    this.#lower(standing, "superseded");
    if (known === undefined || known === incarnation) return this.#give(standing, undefined);
    const retired = this.#retired.get(standing.peer) ?? [];
    this.#retired.set(standing.peer, [...retired.filter((other) => other !== known), known].slice(-RETIRED_MAX));
    standing.state = "retired";
    standing.channel.resume();
    standing.channel.send(FrameType.bye, Uint8Array.of(ByeReason.otherIncarnation));
    standing.after(RETIRED_MS, () => this.#give(standing, undefined));
  }

  /** Takes the link down, and leaves the stream to the caller. */
  #lower(session: Session, reason: LinkEnd): void {
    const { link } = session;
    if (link === undefined || this.#up.get(session.peer) !== session) return;
    this.#up.delete(session.peer);
    this.#options.events.linkDown(link, reason);
    this.#options.onDown(link, reason);
  }

  /** Gives a stream up without a word. */
  #give(session: Session, error: Error | undefined): void {
    this.#forget(session);
    session.channel.drop();
    session.outcome?.reject(error ?? new ReplicationError("DIAL_FAILED", "the stream was given up"));
  }

  #forget(session: Session): void {
    session.end();
    this.#sessions.delete(session);
    if (this.#candidates.get(session.peer) === session) this.#candidates.delete(session.peer);
  }

  #reject(session: Session, reason: number): void {
    session.channel.send(FrameType.reject, Uint8Array.of(reason));
    this.#forget(session);
    this.#explain(session, reason, session.peer);
    void session.channel.close();
  }

  #onReject(session: Session, reason: number | undefined): void {
    this.#forget(session);
    session.channel.drop();
    this.#lower(session, "rejected");
    this.#explain(session, reason ?? 0, this.#options.self);
  }

  /** Settles the dial and raises the notice that belong to a rejection, whichever side spoke it. */
  #explain({ peer, outcome }: Session, reason: number, rejected: PeerId): void {
    if (reason === RejectReason.duplicateLink) {
      outcome?.reject(new DuplicateLinkError(peer));
      return;
    }
    if (reason === RejectReason.duplicateIdentity) {
      const message = this.#noticeDuplicateIdentity(rejected);
      return outcome?.reject(new ReplicationError("DIAL_FAILED", message));
    }
    if (reason === RejectReason.formerCopy) {
      const message = `this copy of ${rejected} was removed, and another copy of its storage has been paired since`;
      return outcome?.reject(new ReplicationError(rejected === peer ? "DIAL_FAILED" : "NOT_ADMITTED", message));
    }
    if (reason === RejectReason.version) {
      this.#options.events.notice("VERSION_MISMATCH", `${peer} speaks another protocol version: upgrade one`, peer);
    }
    outcome?.reject(new ReplicationError("DIAL_FAILED", `${peer} and this node do not agree on a link (${reason})`));
  }

  #onAlive(session: Session): void {
    const candidate = this.#candidates.get(session.peer);
    if (candidate !== undefined && this.#up.get(session.peer) === session) {
      this.#reject(candidate, RejectReason.duplicateLink);
    }
  }

  #onBye(session: Session, reason: number | undefined): void {
    const isReplaced = reason === ByeReason.otherIncarnation;
    this.#forget(session);
    if (isReplaced) {
      // The answer tells the other side that two processes live under this identity.
      session.channel.send(FrameType.alive);
      void session.channel.close();
      this.#noticeDuplicateIdentity(this.#options.self);
    } else session.channel.drop();
    this.#lower(session, isReplaced ? "superseded" : "closed");
    session.outcome?.reject(new ReplicationError("DIAL_FAILED", `${session.peer} has ended the link`));
    this.#promote(session.peer);
  }

  #onEnded(session: Session, problem: Error | undefined): void {
    const { peer } = session;
    const greeted = session.hello !== undefined;
    this.#forget(session);
    if (problem instanceof WireError) {
      this.#options.events.notice("MALFORMED_FRAME", `reset the link with ${peer}: it sent ${problem.message}`, peer);
    }
    this.#lower(session, "reset");
    // A lent node refuses a peer by resetting the stream, which can happen before the hello is written.
    const hasHungUp = !greeted && (problem === undefined || problem.name === "StreamStateError");
    session.outcome?.reject(hasHungUp ? new Error("it closed the connection") : endedError(peer, problem));
    this.#promote(peer);
  }

  /** The standing link has ended: a stream that waited for its answer takes over. */
  #promote(peer: PeerId): void {
    const candidate = this.#candidates.get(peer);
    if (candidate !== undefined && !this.#up.has(peer)) this.#choose(candidate);
  }

  async #leave(session: Session, reason: LinkEnd): Promise<void> {
    this.#forget(session);
    this.#lower(session, reason);
    session.outcome?.reject(new ReplicationError("CLOSED", "the transport ends the link"));
    session.channel.send(FrameType.bye, Uint8Array.of(ByeReason.closed));
    await session.channel.close();
  }

  /** Also tells the copy that has the link, which cannot see the other one. Returns the message. */
  #noticeDuplicateIdentity(peer: PeerId): string {
    const who = peer === this.#options.self ? "this node" : peer;
    const advice = "its data directory was copied; stop one of them, or give it an identity of its own";
    const message = `two live processes use the identity of ${who}: ${advice}`;
    this.#options.events.notice("DUPLICATE_IDENTITY", message, peer);
    const standing = this.#up.get(peer);
    if (standing?.carriesMembers === true) standing.channel.send(FrameType.members, Uint8Array.of(COPIED));
    return message;
  }
}

/** This stream is not needed, because another link with the peer stands or is about to. */
export class DuplicateLinkError extends Error {
  override readonly name = "DuplicateLinkError";
  declare readonly peer: PeerId;

  constructor(peer: PeerId) {
    super(`another link with ${peer} stands`);
    this.peer = peer;
  }
}

function endedError(peer: PeerId, cause: Error | undefined): ReplicationError {
  return new ReplicationError("DIAL_FAILED", `the connection with ${peer} ended during the handshake`, { cause });
}

/** Only addresses that parse and name that very peer: what a peer says is passed on to others. */
function dialable(addresses: readonly string[], peer: PeerId): string[] {
  return addresses.filter((address) => {
    try {
      return multiaddr(address).toString().endsWith(`/p2p/${peer}`);
    } catch {
      return false;
    }
  });
}
