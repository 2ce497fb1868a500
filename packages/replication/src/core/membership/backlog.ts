// What a node has still to fetch from its peers.
import type { Peer } from "../peers/peer.ts";
import { encodeMessage } from "../wire/message-codec.ts";

/** A comparison gets so long before a list is asked for, and longer for many groups: a list is the expensive way. */
const PATIENCE_MS = 1000;
const PATIENCE_MS_PER_GROUP = 0.1;

/** Of the linked peers that replicate whole domains. */
export interface Backlog {
  readonly peers: number;
  /** Whether it is known of each of them which groups differ. */
  readonly isCompared: boolean;
  /** Groups still to be fetched from the peer that has most of them, as far as they are known. */
  readonly groups: number;
}

export function backlogOf(linked: Iterable<Peer>): Backlog {
  const peers = [...linked].filter(({ isPartial }) => !isPartial);
  const isCompared = peers.every(({ progress }) => progress.hasSums && progress.open.length === 0);
  return { peers: peers.length, isCompared, groups: Math.max(0, ...peers.map(owed)) };
}

/** Whether all these peers are compared, and have nothing that is missing here. */
export function hasNothingToFetch(linked: Iterable<Peer>): boolean {
  const { isCompared, groups } = backlogOf(linked);
  return isCompared && groups === 0;
}

function owed({ requests, progress }: Peer): number {
  const unlisted = progress.open.reduce((sum, [, { lead }]) => sum + lead, 0);
  const { listed, offers, open, deferred, decoding } = requests;
  return Math.max(unlisted, listed.size + offers.size + open + deferred.size + decoding);
}

/**
 * Of two peers only one learns what differs. Where that was the other one, this asks it for its list. Call it again and
 * again while the backlog is waited for.
 */
export function completeComparison(peer: Peer, now: number): void {
  const { progress, requests } = peer;
  const { open } = progress;
  if (peer.isPartial || open.length === 0 || requests.listed.size > 0) {
    progress.waitsSince = undefined;
    return;
  }
  progress.waitsSince ??= now;
  const groups = open.reduce((sum, [, section]) => sum + section.groups, 0);
  if (now - progress.waitsSince < PATIENCE_MS + PATIENCE_MS_PER_GROUP * groups) return;
  progress.waitsSince = now;
  for (const [domain] of open) peer.post(encodeMessage({ kind: "more", domain, version: 0, from: 0, upto: 0 }));
}
