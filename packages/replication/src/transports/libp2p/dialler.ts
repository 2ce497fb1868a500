// Dials addresses and dials them again, for wanted links and for hints.
import type { Connection, Stream } from "@libp2p/interface";
import { backoffMs, onAbort } from "@coppice/storage/basics";
import { abortQuietly } from "./abort-quietly.ts";
import type { Multiaddr } from "@multiformats/multiaddr";
import { unref } from "#platform";
import { ReplicationError } from "../../error.ts";
import type { Link, PeerId } from "../../transport.ts";
import { endpointOf, parseHint, peerOf, relayLimited, withoutPeer } from "./address.ts";
import { dialWithAlias, isOtherPeer } from "./alias.ts";
import { DialProgress, type OnDialEvent } from "./dial-progress.ts";
import { DuplicateLinkError } from "./link-table.ts";
import { isRelayed } from "./reach.ts";

const REDIAL_MS_FIRST = 200;
/** Short pauses at first, because most lost peers are restarting. */
const REDIAL_MS_MAX = 5_000;
const REDIAL_MS_MAX_LATER = 30_000;
/** For a direct address while a relay carries the link. A device that moves gets a new link, which is followed by a dial. */
const REDIAL_MS_MAX_RELAYED = 600_000;
/** For a peer that has confirmed this node's removal. An operator may still undo that without this node. */
const REDIAL_MS_MAX_REMOVED = 600_000;
/** A peer of the last run may refuse a few dials until it hears of a pairing. */
const QUIET_REFUSALS = 4;
const QUICK_FAILURES = 16;
/** Failures before a link that still count after it, until it has settled. */
const FAILURES_MAX_AFTER_LINK = 3;
/** For a dial with its handshake. */
const DIAL_MS_MAX = 15_000;
/** Failures in a row after which a hint is forgotten: one that never led anywhere, and one that did. */
const HINT_FAILURES_MAX = 10;
const HINT_FAILURES_MAX_ONCE_LINKED = 40;
/** Addresses above which no further one of an origin is accepted. Each has one dial at a time, so this bounds the sockets. */
const TARGETS_MAX = { hint: 256, lasting: 512 };
/** The head start of each running dial of a peer over the next one, which usually saves the second handshake. */
const STAGGER_MS = 50;
const STAGGER_MS_MAX = 250;
/** A link that lasted less does not reset the pauses between redials. */
const SETTLED_MS = 5_000;

export interface DiallerOptions {
  readonly self: PeerId;
  /** The addresses of the relays at which this node reserves a place. */
  readonly relays?: readonly string[] | undefined;
  /** See `Admission.advice`. */
  readonly advice?: string | undefined;
  /** See `alias.ts`. Never among members, since one could outlast its removal under another id. */
  readonly acceptsAliases?: boolean | undefined;
  /** Makes an encrypted connection of its own for each call. */
  dial(address: Multiaddr, signal: AbortSignal, onProgress: OnDialEvent): Promise<Connection>;
  openStream(connection: Connection, signal: AbortSignal): Promise<Stream>;
  /** Resolves when the stream is the link. */
  open(stream: Stream, connection: Connection): Promise<Link>;
  linkTo(peer: PeerId): Link | undefined;
  /** Whether that address has got as far as encryption since the last call for it. */
  wasEncrypted(address: string): boolean;
  /** The peer has been dialled on purpose and may dial back. */
  admit(peer: PeerId): void;
  /** The peer has answered at a lasting address. */
  reached?(peer: PeerId): void;
  /** Called for each refusal. Whether it may pass without any action, and so gets no notice. */
  isEarlyRefusal?(peer: PeerId): boolean;
  /** Whether a peer may be dialled at an address that is not wanted. */
  admits(peer: PeerId): boolean;
  /** Such a peer is not dialled; its addresses are kept for when it is admitted again. */
  isBanned(peer: PeerId): boolean;
  /** A peer has hung up after learning who dialled it. */
  refused?(peer: PeerId, address: string): void;
  /** See `Attachment.isRefusedBy`. */
  isRefusedBy?(peer: PeerId): boolean;
  notice(code: string, message: string, peer: PeerId | undefined): void;
}

interface Waiter {
  resolve(link: Link): void;
  reject(error: unknown): void;
}

/**
 * Why an address is dialled.
 *
 * - `wanted`: the options or a call of `connect` name it
 * - `lasting`: it belongs to a paired peer or one of the last run, and is dialled for as long as that peer is admitted
 * - `hint`: another node has reported it, and it is dropped after some failures
 */
type Origin = "wanted" | "lasting" | "hint";

interface Target {
  readonly address: Multiaddr;
  origin: Origin;
  /** Whether the address came in a hello of its peer, so that a later hello can withdraw it. */
  isTold: boolean;
  /** Known from the address, or from the first connection. */
  peer: PeerId | undefined;
  /** Whether a dial has led to this node. */
  isOwn?: boolean;
  readonly waiters: Set<Waiter>;
  /** Dialled whenever there is no link: configured, or reached once. */
  kept: boolean;
  attempt: AbortController | undefined;
  /** Of the latest attempt. */
  progress?: DialProgress;
  timer: NodeJS.Timeout | undefined;
  /** Attempts and lost links, which make the pauses longer. */
  failures: number;
  /** Dials that failed since one led to a link, and whether one ever did. */
  missed: number;
  hasLed: boolean;
  /** Dials in a row on which the peer has hung up. */
  refusals: number;
  dialsSinceRemoval: number;
  linkedAtMs: number;
  noticed: string | undefined;
}

/** Dials addresses: hints only for a while, the others until they are removed. */
export class Dialler {
  readonly #options: DiallerOptions;
  readonly #targets = new Map<string, Target>();
  #stopped = false;

  constructor(options: DiallerOptions) {
    this.#options = options;
  }

  /** Whether a dial of a peer without a link is making progress. */
  get isAdvancing(): boolean {
    for (const { attempt, progress, peer, missed, refusals } of this.#targets.values()) {
      if (attempt === undefined || progress?.isAdvancing !== true) continue;
      if (peer !== undefined && this.#options.linkTo(peer) !== undefined) continue;
      // A relay answers every redial of a peer that is offline, so after a failure only the peer's own answer counts.
      if (missed === 0 || (progress.hasConnected && refusals === 0)) return true;
    }
    return false;
  }

  /** Who has answered at an address last. That may be this node. */
  peerAt(address: Multiaddr): PeerId | undefined {
    const target = this.#targets.get(address.toString());
    return target?.isOwn === true ? this.#options.self : target?.peer;
  }

  /** Dials an address from now on, whatever comes of the first attempt. */
  keep(address: Multiaddr): void {
    const target = this.#target(address, "wanted");
    target.kept = true;
    this.#attempt(target);
  }

  /** Dials an address of a peer that has no link or only a relayed one, without notices until it has worked once. */
  follow(address: Multiaddr, origin: "lasting" | "hint"): void {
    const peer = peerOf(address);
    if (peer === undefined || (origin === "hint" && this.#linkAsGoodAs(peer, address) !== undefined)) return;
    const isNew = !this.#targets.has(address.toString());
    if (isNew && this.#targets.size >= TARGETS_MAX[origin]) return;
    const target = this.#target(address, origin);
    // A peer that has just been paired again must not wait for the backoff of earlier refusals.
    if (!isNew && origin === "hint") return;
    target.kept = true;
    this.#attempt(target);
  }

  /** Keeps addresses from the hello of a peer, to dial them when its link is lost. */
  adopt(addresses: readonly string[], origin: "lasting" | "hint"): void {
    for (const text of addresses) {
      const address = parseHint(text);
      const isNew = !this.#targets.has(text);
      if (address === undefined || (isNew && this.#targets.size >= TARGETS_MAX[origin])) continue;
      const target = this.#target(address, origin);
      if (isNew) target.kept = target.isTold = true;
    }
  }

  /**
   * Dials a peer through this node's own relays, for as long as it is admitted. Devices usually share their relays, so this
   * reaches a peer whose addresses are unknown or outdated.
   */
  followThroughRelays(peer: PeerId): void {
    const { self, relays = [] } = this.#options;
    for (const relay of relays) {
      if (peer === self || relay.endsWith(`/${peer}`)) continue;
      const text = `${relay}/p2p-circuit/p2p/${peer}`;
      const known = this.#targets.get(text);
      const address = known === undefined || known.origin === "hint" ? parseHint(text) : undefined;
      if (address !== undefined) this.follow(address, "lasting");
    }
  }

  /** See `Transport.forgetPeer`. */
  forgetPeer(peer: PeerId): void {
    for (const target of this.#targetsOf(peer)) if (target.origin !== "wanted") this.#drop(target);
  }

  /** See `Transport.connect`. */
  connect(address: Multiaddr, signal: AbortSignal | undefined): Promise<Link> {
    const target = this.#target(address, "wanted");
    const standing = target.peer === undefined ? undefined : this.#options.linkTo(target.peer);
    if (standing !== undefined) {
      target.kept = true;
      this.#attempt(target);
      return Promise.resolve(standing);
    }
    return new Promise<Link>((resolve, reject) => {
      const forget = (): void => {
        target.waiters.delete(waiter);
        stopListening();
      };
      const waiter: Waiter = {
        resolve: (link) => (forget(), resolve(link)),
        reject: (error) => (forget(), reject(error)),
      };
      const stopListening = onAbort(signal, () => {
        waiter.reject(signal?.reason);
        if (!target.kept && target.waiters.size === 0) this.#drop(target);
      });
      target.waiters.add(waiter);
      this.#attempt(target);
    });
  }

  onUp(link: Link): void {
    const addresses = new Set(link.addresses);
    const targets = this.#targetsOf(link.peer);
    let hasMoved = false;
    for (const target of targets) {
      const isStale =
        target.missed > 0 && addresses.size > 0 && !addresses.has(`${withoutPeer(target.address)}/p2p/${link.peer}`);
      if (isStale) hasMoved = true;
      if (isStale && (target.origin === "hint" || (target.origin === "lasting" && target.isTold))) this.#drop(target);
      else this.#reached(target, link);
    }
    // The peer came back elsewhere: should this link be lost, it is dialled there.
    if (hasMoved) this.adopt(link.addresses, targets.some(({ origin }) => origin !== "hint") ? "lasting" : "hint");
    if (link.isRelayed !== true) return;
    this.adopt(
      link.addresses.filter((address) => !isRelayed(address)),
      "hint",
    );
    for (const target of this.#targetsOf(link.peer)) this.#attempt(target);
  }

  /** Dials the addresses that lead through a relay at once. */
  retryThrough(relay: PeerId): void {
    for (const target of this.#targets.values()) {
      if (!target.address.toString().includes(`/${relay}/p2p-circuit`)) continue;
      target.failures = 0;
      this.#attempt(target);
    }
  }

  /** A peer has refused a stream that was already the link here. */
  onRejected({ peer }: Link): void {
    const target = this.#targetsOf(peer).find(({ hasLed, attempt }) => hasLed || attempt !== undefined);
    if (target !== undefined) this.#options.refused?.(peer, `${withoutPeer(target.address)}/p2p/${peer}`);
  }

  onDown(link: Link): void {
    for (const target of this.#targets.values()) {
      if (target.peer !== link.peer || !target.kept) continue;
      if (performance.now() - target.linkedAtMs > SETTLED_MS) target.failures = 0;
      this.#redial(target);
    }
  }

  /** Forgets every address of a peer. */
  disconnect(peer: PeerId): void {
    for (const target of this.#targets.values()) {
      if (target.peer !== peer) continue;
      this.#drop(target);
      rejectAll(target, new ReplicationError("DIAL_FAILED", `disconnected from ${peer} while dialling it`));
    }
  }

  stop(): void {
    this.#stopped = true;
    for (const target of this.#targets.values()) {
      this.#drop(target);
      rejectAll(target, new ReplicationError("CLOSED", "the transport has stopped"));
    }
  }

  #target(address: Multiaddr, origin: Origin): Target {
    const key = address.toString();
    const known = this.#targets.get(key);
    if (known !== undefined) {
      if (origin === "wanted" || known.origin === "hint") known.origin = origin;
      return known;
    }
    const target: Target = {
      address,
      origin,
      isTold: false,
      peer: peerOf(address),
      waiters: new Set(),
      kept: false,
      attempt: undefined,
      timer: undefined,
      failures: 0,
      missed: 0,
      hasLed: false,
      refusals: 0,
      dialsSinceRemoval: 0,
      linkedAtMs: 0,
      noticed: undefined,
    };
    this.#targets.set(key, target);
    return target;
  }

  #targetsOf(peer: PeerId | undefined): Target[] {
    return peer === undefined ? [] : [...this.#targets.values()].filter((target) => target.peer === peer);
  }

  #drop(target: Target): void {
    this.#targets.delete(target.address.toString());
    clearTimeout(target.timer);
    target.attempt?.abort(new Error("the address is not wanted any more"));
  }

  #isWanted(target: Target): boolean {
    return !this.#stopped && this.#targets.get(target.address.toString()) === target;
  }

  #standing(target: Target): Link | undefined {
    return target.peer === undefined ? undefined : this.#linkAsGoodAs(target.peer, target.address);
  }

  /** The link that makes a dial unnecessary. A relayed link does not count for a direct address. */
  #linkAsGoodAs(peer: PeerId, address: Multiaddr): Link | undefined {
    const link = this.#options.linkTo(peer);
    return link?.isRelayed === true && !isRelayed(address.toString()) ? undefined : link;
  }

  #attempt(target: Target): void {
    if (!this.#isWanted(target) || target.attempt !== undefined || this.#standing(target) !== undefined) return;
    const { peer } = target;
    const { admits, isBanned } = this.#options;
    if (target.origin !== "wanted" && peer !== undefined && !admits(peer) && !isBanned(peer)) return this.#drop(target);
    clearTimeout(target.timer);
    const attempt = new AbortController();
    target.attempt = attempt;
    // Results of an earlier dial do not count for this one.
    this.#options.wasEncrypted(endpointOf(target.address));
    const { signal } = attempt;
    const timer = unref(setTimeout(() => attempt.abort(new Error("the dial timed out")), DIAL_MS_MAX));
    this.#dial(target, signal).then(
      (link) => {
        clearTimeout(timer);
        target.attempt = undefined;
        target.missed = 0;
        target.hasLed = true;
        // The link may have come and gone before this runs; waiters have had it then, and the redial must stand.
        if (this.#options.linkTo(link.peer) === link) this.#reached(target, link);
        else if (this.#isWanted(target)) this.#redial(target);
      },
      (error: unknown) => {
        clearTimeout(timer);
        target.attempt = undefined;
        this.#failed(target, signal.aborted ? new Error("it timed out", { cause: error }) : error, signal.aborted);
      },
    );
    if (target.kept && target.origin !== "hint" && peer !== undefined) this.followThroughRelays(peer);
  }

  async #dial(target: Target, signal: AbortSignal): Promise<Link> {
    const { dial, openStream, open, admit, isBanned, acceptsAliases } = this.#options;
    const progress = (target.progress = new DialProgress());
    // An address without an id is tried: another peer may be there by now.
    const named = peerOf(target.address);
    if (named !== undefined && isBanned(named)) throw banned(named);
    const others = this.#targetsOf(named).filter((other) => other !== target && other.attempt !== undefined).length;
    if (others > 0) {
      await new Promise((resolve) => setTimeout(resolve, Math.min(others * STAGGER_MS, STAGGER_MS_MAX)));
      const link = this.#standing(target);
      if (link !== undefined) return link;
    }
    const connect = (address: Multiaddr): Promise<Connection> => dial(address, signal, progress.onEvent);
    const connection = await (acceptsAliases
      ? dialWithAlias(target.address, signal, connect)
      : connect(target.address));
    progress.hasConnected = true;
    progress.step();
    const peer = connection.remotePeer.toString();
    if (this.#isWanted(target)) {
      target.peer = peer;
      // A peer dialled because of a hint is admitted for another reason, which may end.
      if (target.origin === "wanted" || (acceptsAliases && peer !== named)) admit(peer);
      else if (target.origin === "lasting") this.#options.reached?.(peer);
    }
    if (isBanned(peer)) {
      abortQuietly(connection, banned(peer));
      throw banned(peer);
    }
    if (connection.limits !== undefined) {
      abortQuietly(connection, relayLimited(target.address));
      throw relayLimited(target.address);
    }
    const standing = this.#linkAsGoodAs(peer, target.address);
    if (standing !== undefined || signal.aborted) {
      abortQuietly(connection, new Error("not needed"));
      if (standing !== undefined) return standing;
      signal.throwIfAborted();
    }
    const abort = (): void => abortQuietly(connection, new Error("the dial was given up", { cause: signal.reason }));
    signal.addEventListener("abort", abort);
    try {
      return await open(await openStream(connection, signal), connection);
    } catch (error) {
      if (!(error instanceof DuplicateLinkError))
        abortQuietly(connection, new Error("the dial failed", { cause: error }));
      throw error;
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  #reached(target: Target, link: Link): void {
    // A dial that was abandoned must leave no link behind, which its own connection's abort has seen to.
    if (!this.#isWanted(target)) return;
    clearTimeout(target.timer);
    target.kept = true;
    target.noticed = undefined;
    target.failures = Math.min(target.failures, FAILURES_MAX_AFTER_LINK);
    target.linkedAtMs = performance.now();
    for (const waiter of target.waiters) waiter.resolve(link);
  }

  #failed(target: Target, error: unknown, timedOut: boolean): void {
    const peerWasReached = this.#options.wasEncrypted(endpointOf(target.address));
    if (!this.#isWanted(target)) return;
    const standing = this.#standing(target);
    if (standing !== undefined) return this.#reached(target, standing);
    // The other side's own dial has won: its link is about to stand here too.
    if (error instanceof DuplicateLinkError && target.failures < QUICK_FAILURES) return this.#redial(target);
    target.missed++;
    // While a relay carries the link, a direct address is tried quietly for as long as that link lasts.
    const relayed = target.peer === undefined ? undefined : this.#options.linkTo(target.peer);
    if (relayed !== undefined) {
      for (const waiter of target.waiters) waiter.resolve(relayed);
      if (relayed.addresses.includes(target.address.toString()) || !isExhausted(target)) return this.#redial(target);
      return this.#drop(target);
    }
    const failure = this.#explain(target, error, peerWasReached && !timedOut && !isOtherPeer(error));
    target.refusals = failure.code === "NOT_ADMITTED" && failure.cause !== undefined ? target.refusals + 1 : 0;
    const refuser = failure.code === "NOT_ADMITTED" ? target.peer : undefined;
    if (refuser !== undefined) this.#options.refused?.(refuser, `${withoutPeer(target.address)}/p2p/${refuser}`);
    const isEarly = refuser !== undefined && this.#options.isEarlyRefusal?.(refuser) === true;
    const isLockedOut = target.origin === "lasting" && target.refusals > QUIET_REFUSALS;
    // All nodes of a cluster may have the same list of addresses.
    const isOwn = /dial self/i.test(failure.message);
    target.isOwn ||= isOwn;
    // The address of a removed peer needs an action only if the user has configured it.
    const isMissed = (target.hasLed || isLockedOut) && !(target.peer && this.#options.isBanned(target.peer));
    const isWorthNotice = (target.origin === "wanted" || isMissed) && !isOwn && !isEarly;
    if (isWorthNotice && target.noticed !== failure.code) {
      this.#options.notice(failure.code, failure.message, target.peer);
      target.noticed = failure.code;
    }
    const isUndiallable = failure.code === "BAD_ADDRESS" && target.origin !== "wanted";
    if (target.kept && !isExhausted(target) && !isUndiallable) this.#redial(target);
    else this.#drop(target);
    rejectAll(target, failure);
  }

  #explain(target: Target, error: unknown, peerWasReached: boolean): ReplicationError {
    const where = target.address.toString();
    if (error instanceof ReplicationError) return error;
    const name = error instanceof Error ? error.name : "";
    if (peerWasReached && name !== "TimeoutError" && name !== "UnsupportedProtocolError") {
      const advice = this.#options.advice ?? "add that id to its `allow`, or with `coppice members add`";
      const message = `${where} closed the connection after learning its id: unless it has just stopped, most likely it does not admit ${this.#options.self}; ${advice}`;
      return new ReplicationError("NOT_ADMITTED", message, { cause: error });
    }
    let problem = error instanceof Error ? error.message : String(error);
    // Only the certificates of earlier versions have dates that a clock can miss.
    if (/certificate is not valid yet/i.test(problem)) {
      const message = `the certificate of ${where} is not valid yet: its clock is over an hour ahead of this node's; set the wrong clock, then restart that peer`;
      return new ReplicationError("CLOCK_SKEW", message, { cause: error });
    }
    // The standard WebSocket reports a failure only as an event. libp2p also reports the reset of a TCP connection as one.
    const isEvent = problem.includes("[object ");
    if (/\/wss?(\/|$)/.test(where) && (isEvent || name === "ConnectionFailedError"))
      problem = "the WebSocket did not open, and does not reveal why";
    else if (isEvent) problem = "the connection was closed before it was established";
    if (isOtherPeer(error)) problem = "another peer responds there";
    // What answers there does not speak our way: another program, or a node of a network with another key.
    else if (name === "EncryptionFailedError" || name === "TimeoutError") {
      problem += "; is a node listening there, and do both have the same network key, or none?";
    }
    return new ReplicationError("DIAL_FAILED", `could not reach ${where}: ${problem}`, { cause: error });
  }

  #redial(target: Target): void {
    const cap = target.failures < QUICK_FAILURES ? REDIAL_MS_MAX : REDIAL_MS_MAX_LATER;
    const failures = target.failures++;
    const isLinked = target.peer !== undefined && this.#options.linkTo(target.peer)?.isRelayed === true;
    const delayMs = isLinked
      ? backoffMs(4 * failures, REDIAL_MS_FIRST, REDIAL_MS_MAX_RELAYED)
      : backoffMs(failures, REDIAL_MS_FIRST, cap);
    clearTimeout(target.timer);
    const isRemoved = target.peer !== undefined && this.#options.isRefusedBy?.(target.peer) === true;
    target.dialsSinceRemoval = isRemoved ? target.dialsSinceRemoval + 1 : 0;
    const pauseMs = isRemoved ? backoffMs(target.dialsSinceRemoval, REDIAL_MS_MAX, REDIAL_MS_MAX_REMOVED) : delayMs;
    target.timer = setTimeout(() => this.#attempt(target), pauseMs);
  }
}

function banned(peer: PeerId): ReplicationError {
  return new ReplicationError(
    "NOT_ADMITTED",
    `${peer} was removed from the members, and is not dialled until it is added again`,
  );
}

function isExhausted({ origin, failures, hasLed }: Target): boolean {
  if (origin !== "hint") return false;
  return failures >= (hasLed ? HINT_FAILURES_MAX_ONCE_LINKED : HINT_FAILURES_MAX);
}

function rejectAll(target: Target, error: Error): void {
  for (const waiter of target.waiters) waiter.reject(error);
}
