import { decodeGroupKey, domainOf } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import { isPrefix } from "../directory/selections.ts";
import type { CoreEnvironment, Route } from "./core-environment.ts";
import type { Group } from "../directory/group.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { Broadcast, Presence } from "../wire/messages.ts";
import type { Peer } from "./peer.ts";

/** Each further so many receivers let a message wait so much longer: at most 2 000 writes a second, up to the longest wait. */
const WAIT_STEP_PEERS = 20;
const WAIT_STEP_MS = 10;
const WAIT_MS_MAX = 100;
/** A repeated state is due only before it expires, 10 seconds later. Fewer peers than these repeat too seldom to gain. */
const REPEAT_WAIT_MS = 1000;
const REPEAT_PEERS_MIN = 8;
/** A cursor leaves its client before the commit of its letter. It waits so long to share the packets of that letter. */
const WRITE_WAIT_MS = 20;

/** What is needed of a group to pass messages on. */
export type Topic = Pick<Group, "key" | "domain">;

/** A known group, or one that is selected here or that peers use: nodes meet in a group before anybody has written to it. */
export function topicOf(core: CoreEnvironment, key: string): Topic | undefined {
  const group = core.groups.get(key);
  if (group !== undefined || !(core.selection.selections.has(key) || core.peers.passesOn?.(key))) return group;
  return isPrefix(key) ? undefined : { key, domain: domainOf(decodeGroupKey(key)) };
}

/** How long a server may keep a message for so many receivers from its clients; see `Gathering`. */
function waitMsOf(receivers: number, isRepeat: boolean | undefined): number {
  if (isRepeat === true && receivers >= REPEAT_PEERS_MIN) return REPEAT_WAIT_MS;
  return Math.min(WAIT_MS_MAX, WAIT_STEP_MS * Math.floor(receivers / WAIT_STEP_PEERS));
}

/** Queues a presence or broadcast message for the peers that need it. Returns how many queues had no room for it. */
export function relay(
  core: CoreEnvironment,
  group: Topic,
  message: Presence | Broadcast,
  from?: Peer,
  isRepeat?: boolean,
): number {
  const [server] = core.peers.members.values();
  if (server?.isClientLink === true && from === undefined) {
    const engine = core.groups.get(group.key)?.engine;
    // A direct edit of a document becomes an event only with its commit.
    const isAhead = engine?.type.settle === undefined ? engine?.incarnation.hasUnpublished : !core.storage.isIdle;
    return Number(
      !server.postIfRoom(encodeMessage({ ...message, delay: message.delay ?? (isAhead ? "write" : undefined) })),
    );
  }
  if (core.peers.relay !== undefined) return core.peers.relay(group, message, from, isRepeat);
  // A client has one peer, so it passes nothing on.
  if (from !== undefined) return 0;
  return core.peers.of(group).filter((peer) => !peer.postIfRoom(encodeMessage({ ...message, delay: undefined })))
    .length;
}

/** `relay` in a node that can be a member. */
export function relayAlong(
  core: CoreEnvironment,
  { peers, via }: Route,
  { delay, ...message }: Presence | Broadcast,
  from?: Peer,
  isRepeat?: boolean,
): number {
  const encode = encoderFor(core, via, (named) => encodeMessage({ ...message, via: named }));
  let dropped = 0;
  core.peers.onRelay?.(message, from);
  const usualMs = Math.max(waitMsOf(peers.length, isRepeat), delay === "write" ? WRITE_WAIT_MS : 0);
  for (const peer of peers) {
    if (isRepeat === true && peer.isClientLink) continue;
    const waitMs = delay === "routine" && peer.isClientLink ? Infinity : usualMs;
    const isOrigin = peer.isOriginOf?.(message.origin) ?? message.origin === peer.id;
    if (!isOrigin && !peer.postIfRoom(encode(peer), waitMs)) dropped++;
  }
  return dropped;
}

/** Returns a function that gives each peer its form of a message, encoded once: only members receive `via`. */
export function encoderFor(
  core: CoreEnvironment,
  via: PeerId | undefined,
  encode: (via?: PeerId) => Uint8Array,
): (peer: Peer) => Uint8Array {
  let [plain, named]: (Uint8Array | undefined)[] = [];
  return (peer) =>
    via !== undefined && core.peers.members.has(peer.id) && (named ??= encode(via)).length <= peer.sentBytesMax
      ? named
      : (plain ??= encode());
}
