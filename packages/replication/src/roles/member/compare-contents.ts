// The asking side of `content-checksums.ts`. Every member answers, but only a server asks.
import { type GroupId, decodeGroupKey } from "@coppice/storage";
import { equals } from "uint8arrays/equals";
import type { Peer } from "../../core/peers/peer.ts";
import { CHECKSUM_BUCKETS_MAX, CHECKSUM_BYTES } from "../../core/wire/messages.ts";
import { closed } from "../../error.ts";
import type { Driver } from "../../node/driver.ts";
import { type ContentChecksums, type Hashed, NO_SUMS, SLICE_MS, Sums } from "./content-checksums.ts";

export interface CompareOptions {
  /** How long a peer may be silent. One that is at work says so all the while. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (groups: number) => void;
}

export interface ComparedContents {
  /** How many groups are the same at every peer that replicates them. */
  readonly equal: number;
  /** All other groups, but for deleted ones. */
  readonly undecided: readonly GroupId[];
}

/** The comparison with one peer. */
interface Exchange {
  readonly peer: Peer;
  readonly ours: Sums;
  theirs: Sums | undefined;
  heardAt: number;
}

/** Rejects with `CLOSED`, or the signal's reason. */
export async function compareContents(
  driver: Driver,
  checksums: ContentChecksums,
  { timeoutMs, signal, onProgress }: CompareOptions,
): Promise<ComparedContents> {
  const { core } = driver;
  const id = ++checksums.lastId;
  const buckets = Math.min(core.groups.size + 1, CHECKSUM_BUCKETS_MAX);
  const exchanges = [...core.peers.values()].map((peer): Exchange => {
    return {
      peer,
      ours: new Sums(new Uint8Array(buckets * CHECKSUM_BYTES)),
      theirs: undefined,
      heardAt: performance.now(),
    };
  });
  const isAwaited = ({ peer, theirs, heardAt }: Exchange): boolean =>
    theirs === undefined && checksums.isLinked(peer) && performance.now() - heardAt < timeoutMs;
  const hashed: Hashed[] = [];
  checksums.questions.set(id, (peer, sums) => {
    const exchange = exchanges.find((one) => one.peer === peer);
    if (exchange === undefined) return;
    exchange.heardAt = performance.now();
    if (sums.length === exchange.ours.bytes.length) exchange.theirs = new Sums(new Uint8Array(sums));
  });
  try {
    for (const { peer } of exchanges) checksums.send(peer, { id, isReply: false, buckets, sums: NO_SUMS });
    for await (const _ of checksums.scan((group, hash) => {
      hashed.push(group);
      for (const { peer, ours } of exchanges) if (peer.replicates(group)) ours.add(group, hash);
    })) {
      signal.throwIfAborted();
      onProgress(hashed.length);
    }
    while (exchanges.some(isAwaited) && !signal.aborted) await new Promise((resolve) => setTimeout(resolve, SLICE_MS));
  } finally {
    checksums.questions.delete(id);
  }
  signal.throwIfAborted();
  if (driver.isStopped) throw closed();
  const differing = exchanges.filter(({ ours, theirs }) => theirs === undefined || !equals(ours.bytes, theirs.bytes));
  const equal = new Set<string>();
  for (const group of hashed) if (differing.every((one) => agrees(one, group))) equal.add(group.key);
  const others = [...core.groups.keys()].filter((key) => !equal.has(key) && core.groups.view(key)?.phase !== "deleted");
  return { equal: equal.size, undecided: others.map(decodeGroupKey) };
}

function agrees({ peer, ours, theirs }: Exchange, group: Hashed): boolean {
  return !peer.replicates(group) || ours.of(group) === theirs?.of(group);
}
