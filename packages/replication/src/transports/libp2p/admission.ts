/**
 * How an unknown peer is admitted: with an invite, presented on a `/coppice/admission/1` stream.
 *
 * | from   | bytes                            |
 * |--------|----------------------------------|
 * | joiner | the invite: 1 byte length, 1 to 255 bytes that only the host of the invite understands |
 * | host   | 1 admitted, 2 refused            |
 *
 * On `/coppice/admission/2`, the invite may be empty and a greeting follows it. The host sends its answer, which is empty for a
 * refusal. Greeting and answer are each preceded by their length (stream-reader.ts).
 *
 * The connection has proven both peer ids by then. While the host is open or listening, connections of unknown peers are
 * let in as far as these protocols: few at a time, each for one invite and some seconds. At all other times such a peer
 * is refused before it can send anything.
 */
import { onAbort } from "@coppice/storage/basics";
import type { Connection, Stream } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import { unref } from "#platform";
import { abortQuietly } from "./abort-quietly.ts";
import { relayLimited } from "./address.ts";
import type { Admission, Invitation } from "./admission-types.ts";
import type { Host, HostNode } from "./host.ts";
import { StreamReader, withLength } from "./stream-reader.ts";

export const ADMISSION_PROTOCOL = "/coppice/admission/1";
export const GREETING_PROTOCOL = "/coppice/admission/2";

const ADMITTED = 1;
const REFUSED = 2;
/** Unknown peers connected at a time. */
const GUESTS_MAX = 16;
/** How long an unknown peer may stay. */
const GUEST_MS_MAX = 10_000;
/** The answer is to arrive before the connection ends. */
const REFUSED_MS = 1000;
/** A length and an invite. */
const MESSAGE_BYTES_MAX = 256;
/** For dialling all addresses of an invite and presenting it. */
const JOIN_MS_MAX = 15_000;

/** The host's side. */
export class Reception {
  readonly #admission: Admission;
  readonly #guests = new Set<PeerId>();
  readonly #heard = new WeakSet<Connection>();
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #mayStay: (peer: PeerId) => boolean;

  /** @param mayStay whether a peer that is not admitted has another use for its connection */
  constructor(admission: Admission, mayStay: (peer: PeerId) => boolean = () => false) {
    this.#admission = admission;
    this.#mayStay = mayStay;
  }

  async open(node: HostNode): Promise<void> {
    const protocols =
      this.#admission.answer === undefined ? ADMISSION_PROTOCOL : [GREETING_PROTOCOL, ADMISSION_PROTOCOL];
    await node.handle(protocols, (stream, connection) => void this.#receive(stream, connection), {
      maxInboundStreams: 1,
    });
    node.addEventListener("connection:open", ({ detail: connection }) => this.#limit(connection));
    node.addEventListener("peer:disconnect", ({ detail: peer }) => this.#guests.delete(peer.toString()));
  }

  close(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }

  /** Whether an unknown peer may connect, to present an invite. */
  letsIn(peer: PeerId): boolean {
    if (!this.#admission.isOpen() && this.#admission.isListening?.(peer) !== true) return false;
    if (!this.#guests.has(peer) && this.#guests.size >= GUESTS_MAX) return false;
    this.#guests.add(peer);
    // Should it never get to be a connection.
    this.#later(GUEST_MS_MAX, () => this.#guests.delete(peer));
    return true;
  }

  #limit(connection: Connection): void {
    const peer = connection.remotePeer.toString();
    if (!this.#guests.has(peer)) return;
    this.#later(GUEST_MS_MAX, () => {
      this.#guests.delete(peer);
      if (this.#admission.admits(peer) || this.#mayStay(peer)) return;
      abortQuietly(connection, new Error("it was not admitted in time"));
    });
  }

  #later(ms: number, act: () => void): void {
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      act();
    }, ms);
    this.#timers.add(unref(timer));
  }

  async #receive(stream: Stream, connection: Connection): Promise<void> {
    const peer = connection.remotePeer.toString();
    if (this.#heard.has(connection)) {
      abortQuietly(connection, new Error("a connection presents one invite"));
      return;
    }
    this.#heard.add(connection);
    const isGreeting = stream.protocol === GREETING_PROTOCOL;
    const reader = new StreamReader(stream, isGreeting ? undefined : MESSAGE_BYTES_MAX);
    const signal = AbortSignal.timeout(GUEST_MS_MAX);
    try {
      const [length = 0] = await reader.read(1, signal);
      const invite = await reader.read(length, signal);
      const answer = isGreeting
        ? await this.#admission.answer?.(peer, invite, await reader.message(signal))
        : undefined;
      const isAdmitted = isGreeting ? answer !== undefined : await this.#admission.redeem(peer, invite);
      stream.send(
        isGreeting ? withLength(answer ?? new Uint8Array(0)) : Uint8Array.of(isAdmitted ? ADMITTED : REFUSED),
      );
      await stream.close({ signal });
      if (!isAdmitted) this.#later(REFUSED_MS, () => abortQuietly(connection, new Error("it was refused")));
    } catch (error) {
      abortQuietly(connection, error instanceof Error ? error : new Error(String(error)));
    }
  }
}

/**
 * The joiner's side: dials all addresses at once and presents an invite at the first that answers. Fails with `NOT_ADMITTED` when the host
 * refuses it, and `DIAL_FAILED` when none of the addresses can be reached.
 */
export async function presentInvite(
  host: Host,
  { addresses, invite }: Invitation,
  signal?: AbortSignal,
  greeting?: Uint8Array,
): Promise<Uint8Array | undefined> {
  signal?.throwIfAborted();
  // One controller for each address: more than ten listeners on one signal make Node.js print a warning.
  const dials = addresses.map((address) => ({ address, controller: new AbortController() }));
  const abort = (): void => {
    for (const { controller } of dials) controller.abort(new Error("the request timed out"));
  };
  const timer = setTimeout(abort, JOIN_MS_MAX);
  const stopListening = onAbort(signal, abort);
  // An invite can be used once, so the connections take turns.
  let turn: Promise<unknown> = Promise.resolve();
  const attempts = dials.map(async ({ address, controller }) => {
    const connection = await host.dial(multiaddr(address), controller.signal);
    const answer = turn.then(() => presentAt(connection, invite, greeting, controller.signal));
    turn = answer.then(abort, () => undefined);
    return answer;
  });
  try {
    const answer = await Promise.any(attempts);
    if (answer !== false) return answer;
  } catch (cause) {
    signal?.throwIfAborted();
    // Such an error names its remedy, as for a relay that cannot be used.
    const errors = (cause as AggregateError).errors as readonly unknown[];
    const specific = errors.filter((error) => error instanceof ReplicationError);
    const decisive = specific.find(({ code }) => code !== "BAD_ADDRESS" || specific.length === errors.length);
    if (decisive !== undefined) throw decisive;
    // An address that this node cannot dial is only one possible cause if it has tried others.
    const also = specific[0] === undefined ? "" : `. Also, ${specific[0].message}`;
    const tried = addresses.map((address, index) => `${address} (${problemOf(errors[index])})`);
    const what = addresses.some((address) => address.includes("/p2p-circuit")) ? "it and its relay are" : "it is";
    const message = `the node that sent the invite cannot be reached at ${tried.join(", ")}; check that ${what} running and that the code was copied exactly${also}`;
    throw new ReplicationError("DIAL_FAILED", message, { cause });
  } finally {
    clearTimeout(timer);
    stopListening();
  }
  throw inviteRefused();
}

function problemOf(error: unknown): string {
  if (error instanceof ReplicationError) return "this node cannot dial it";
  // A browser reports a failed WebSocket only as an event.
  return error instanceof Error && !error.message.includes("[object ") ? error.message : "no connection";
}

/** Resolves to false for a refusal, and otherwise to the answer to the greeting, if the host takes one. */
async function presentAt(
  connection: Connection,
  invite: Uint8Array,
  greeting: Uint8Array | undefined,
  signal: AbortSignal,
): Promise<Uint8Array | undefined | false> {
  try {
    signal.throwIfAborted();
    if (connection.limits !== undefined) throw relayLimited(connection.remoteAddr);
    const protocols = greeting === undefined ? [] : [GREETING_PROTOCOL];
    // An older host would count a greeting without an invite as a wrong invite.
    if (greeting === undefined || invite.length > 0) protocols.push(ADMISSION_PROTOCOL);
    const stream = await connection.newStream(protocols, { signal });
    const reader = new StreamReader(stream);
    stream.send(Uint8Array.of(invite.length, ...invite));
    if (greeting === undefined || stream.protocol === ADMISSION_PROTOCOL) {
      return (await reader.read(1, signal))[0] === ADMITTED ? undefined : false;
    }
    stream.send(withLength(greeting));
    const answer = await reader.message(signal);
    return answer.length > 0 && answer;
  } finally {
    abortQuietly(connection, new Error("the invite was presented"));
  }
}

export function inviteRefused(cause?: unknown): ReplicationError {
  const reason = "it was already used, was revoked, has expired or is mistyped; ask for a new one";
  return new ReplicationError("NOT_ADMITTED", `the invite was refused: ${reason}`, { cause });
}
