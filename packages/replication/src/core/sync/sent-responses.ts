import type { VersionVector } from "@coppice/crdt";
import type { Peer } from "../peers/peer.ts";
import type { WaitingRequest } from "../peers/peer-responses.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { Hello } from "../wire/messages.ts";

/** Responses tracked for one peer. Only a peer that never replies to fences reaches this; the oldest are dropped. */
const TRACKED_MAX = 256;

/** A request, and the version vector that its response brings the peer to. A pushed run counts as a response. */
export interface SentResponse {
  readonly key: string;
  readonly request: WaitingRequest;
  readonly vector: VersionVector;
}

/** The large responses that are in transit on one link. */
interface InTransit {
  /** Oldest first, with the number of the fence that follows each. */
  readonly responses: { readonly response: SentResponse; readonly fence: number }[];
  fences: number;
  replies: number;
}

interface SentResponsesEnvironment {
  hello(peer: Peer): Hello;
  arrived(peer: Peer, response: SentResponse): void;
}

/**
 * Prevents a large response from being sent twice. On a slow link a peer repeats its request before the response has
 * arrived. Each large response is therefore followed by a fence: a hello that asks for the peer's hello, which every
 * peer answers. A hello passes no other message, so a request that precedes this reply was sent before the response arrived.
 */
export class SentResponses {
  readonly #environment: SentResponsesEnvironment;
  readonly #links = new WeakMap<Peer, InTransit>();

  constructor(environment: SentResponsesEnvironment) {
    this.#environment = environment;
  }

  /** Call after the messages of a large response are queued. */
  add(peer: Peer, response: SentResponse): void {
    const link: InTransit = this.#links.get(peer) ?? { responses: [], fences: 0, replies: 0 };
    this.#links.set(peer, link);
    if (link.responses.push({ response, fence: this.#fence(peer, link) }) > TRACKED_MAX) link.responses.shift();
  }

  #fence(peer: Peer, link: InTransit): number {
    peer.post(encodeMessage({ ...this.#environment.hello(peer), heard: false }));
    return ++link.fences;
  }

  /** Returns true if a response in transit answers the request. Sends another fence then, in case the first was lost. */
  covers(peer: Peer, key: string, request: WaitingRequest): boolean {
    const link = this.#links.get(peer);
    if (link?.responses.some(({ response }) => response.key === key && answers(response, request)) !== true)
      return false;
    this.#fence(peer, link);
    return true;
  }

  /** The peer has replied to the oldest fence. */
  onReply(peer: Peer): void {
    const link = this.#links.get(peer);
    if (link === undefined) return;
    link.replies++;
    for (let [oldest] = link.responses; oldest !== undefined; [oldest] = link.responses) {
      if (oldest.fence > link.replies) return;
      link.responses.shift();
      this.#environment.arrived(peer, oldest.response);
    }
    // Counting restarts, so that a lost fence does not delay all later responses.
    this.forget(peer);
  }

  /** The peer's queue was discarded. */
  forget(peer: Peer): void {
    this.#links.delete(peer);
  }
}

function answers(sent: SentResponse, { epoch, vector, needsState }: WaitingRequest): boolean {
  if (sent.request.epoch !== epoch || (needsState === true && sent.request.needsState !== true)) return false;
  // A peer that asks for more has refused the response, and one that has its events has received it.
  return vector.includes(sent.request.vector) && !vector.includes(sent.vector);
}
