// Tells a wait whether content is crossing a slow line, before any of it can be confirmed.
import { groupKeyIn } from "../wire/subjects.ts";
import type { Peer } from "./peer.ts";

/** A group may need a pushed write, a difference and a whole state. More rounds mean that the receiver does not keep them. */
const ROUNDS_MAX = 3;
/** Fewer uncredited bytes may be only heartbeats and questions. */
const SENT_BYTES_MIN = 8192;

type Stage = "queued" | "sent" | "incoming";

/** What is in one stage of a link. */
interface Transfer {
  readonly key: string | undefined;
  /** Identifies the first message or byte. Those from here to `end` are in transit together, and form a round. */
  readonly position: number;
  readonly end: number;
  /** How many fragments of the message have crossed. */
  readonly fragments: number;
  /** Changes as the message crosses. */
  readonly mark: number;
}

interface Seen extends Transfer {
  readonly peer: Peer;
  readonly rounds: number;
  readonly fragmentsMax: number;
}

/**
 * Byte counters would keep a wait alive for ever, through heartbeats, repeated messages and later writes. So only a backlog or an
 * incomplete response counts, and for each group only in a few rounds, or where a message gets further than any before.
 */
export class TransferWatch {
  readonly #awaits: (key: string) => boolean;
  readonly #seen = new Map<string, Seen>();

  /** @param awaits selects the groups of the wait. The others can be ahead of them on the line, and count as one group. */
  constructor(awaits: (key: string) => boolean) {
    this.#awaits = awaits;
  }

  /** Whether a transfer to or from one of these peers has advanced since the last call. */
  hasAdvanced(peers: Iterable<Peer>): boolean {
    let hasAdvanced = false;
    for (const peer of peers) {
      if (this.#observe(peer, "incoming", incoming(peer))) hasAdvanced = true;
      if (!peer.canStore) continue;
      if (this.#observe(peer, "queued", queued(peer))) {
        hasAdvanced = true;
        // What has counted in the queue also counts on the rest of its way.
        this.#seen.delete(nameOf(peer, "sent"));
      }
      if (this.#observe(peer, "sent", sent(peer))) hasAdvanced = true;
    }
    return hasAdvanced;
  }

  #observe(peer: Peer, stage: Stage, transfer: Transfer | undefined): boolean {
    if (transfer === undefined) return false;
    const { key, position, fragments, mark } = transfer;
    const name = nameOf(peer, stage, key !== undefined && this.#awaits(key) ? key : "");
    const last = this.#seen.get(name);
    const isSameRound =
      last?.peer === peer &&
      (position === last.position ? fragments >= last.fragments : position > last.position && position < last.end);
    const rounds = (last?.rounds ?? 0) + (isSameRound ? 0 : 1);
    const fragmentsMax = Math.max(fragments, last?.fragmentsMax ?? 0);
    this.#seen.set(name, { ...transfer, end: isSameRound ? last.end : transfer.end, peer, rounds, fragmentsMax });
    if (last === undefined || fragments > last.fragmentsMax) return true;
    return isSameRound && rounds <= ROUNDS_MAX && (position !== last.position || mark !== last.mark);
  }
}

function nameOf({ id }: Peer, stage: Stage, key = ""): string {
  return [stage, id, key].join();
}

/** A transport holds a frame of many messages, or a window from a time when the line was fast. Either can take a minute. */
function sent({ creditedBytes, counts: { bytesOut } }: Peer): Transfer | undefined {
  if (creditedBytes === undefined || bytesOut - creditedBytes < SENT_BYTES_MIN) return undefined;
  return { key: undefined, position: creditedBytes, end: bytesOut, fragments: 0, mark: 0 };
}

function queued({ queue }: Peer): Transfer | undefined {
  const { first, head, end, sentFragments } = queue;
  if (first === undefined || !queue.isBlocked) return undefined;
  return { key: groupKeyIn(first), position: head, end, fragments: sentFragments, mark: sentFragments };
}

function incoming({
  reassembly: { whole, id, fragments },
  requests: { asked, progressAt: mark },
}: Peer): Transfer | undefined {
  if (whole !== undefined) return { key: groupKeyIn(whole.peek()), position: id, end: id, fragments, mark };
  // A response may also consist of many small messages.
  for (const [key, askedAt] of asked)
    if (askedAt < mark) return { key, position: askedAt, end: askedAt, fragments, mark };
  return undefined;
}
