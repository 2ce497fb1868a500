/**
 * Session tokens: what a reader has written or seen, as a text that any node understands.
 *
 * A token names, for each group, the latest events that nothing the reader knows follows. Replicas are closed under
 * causality, so one event stands for all that its writer knew: the token of a write has one entry.
 *
 * base64url of: `byte 1`, uint n, n * (string group key, uint epoch, vector), in any order. At most
 * {@link SESSION_TOKEN_BYTES_MAX} characters, so that it fits into an HTTP header.
 *
 * A token that omits groups names their *holders*, the members that had them, in entries with the key `@PEER`. The key `@` alone
 * stands for any member. A reader of a group that the token lacks first catches up with the holders. No group has such a key, so
 * release 0.6.0 passes these entries on.
 */
import { type Dot, Reader, SEQ_MAX, VersionVector, Writer, fromBase64, toBase64 } from "@coppice/crdt";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { urlToBase64 } from "../../basics/bytes.ts";
import { asProvisional } from "../../clients/rebase/provisional-engine.ts";
import { ALL_ACTORS, type Point } from "../../core/sync/consistency/catch-up.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { ReplicationError } from "../../error.ts";

/** Longest session token, in characters. */
export const SESSION_TOKEN_BYTES_MAX = 8192;

const FORMAT = 1;
const HOLDER = "@";
/** The holder that stands for any member. */
export const ANY_HOLDER = "";
/** This many entries of up to 20 bytes fit into a token. */
const FRONTIER_MAX = 300;
const NAMED_OF_LONG = 16;
/** Bytes of the smallest group: an empty key, an epoch, an empty vector. */
const GROUP_BYTES_MIN = 3;
/** Bytes of the format and the number of groups. */
const HEAD_BYTES_MAX = 3;

/** What a token asks of each group, by group key. */
export type SessionPoints = ReadonlyMap<string, Point>;

type Entry = readonly [key: string, point: Point];

/** Throws `LIMIT_EXCEEDED` when the token would be too long. */
export function encodeSessionToken(points: SessionPoints): string {
  return encodeInOrder([...points].sort(([a], [b]) => (a < b ? -1 : 1)));
}

function writePoint(writer: Writer, [key, { epoch, vector }]: Entry): void {
  writer.string(key);
  writer.uint(epoch);
  vector.encode(writer);
}

function encodeInOrder(points: readonly Entry[]): string {
  const writer = new Writer(64);
  writer.byte(FORMAT);
  writer.uint(points.length);
  for (const point of points) writePoint(writer, point);
  const length = Math.ceil((writer.length * 8) / 6);
  if (length > SESSION_TOKEN_BYTES_MAX) {
    const message = `a session token of ${length} characters is above ${SESSION_TOKEN_BYTES_MAX}; keep a token for each group`;
    throw new ReplicationError("LIMIT_EXCEEDED", message);
  }
  return toBase64(writer.take()).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/**
 * The token of some events and their past, by default of everything that a replica knows. Of a frontier that might not fit,
 * it names the latest entries and the number of events, and its reader also catches up with every linked peer.
 */
export function replicaToken(engine: GroupEngine, latest: readonly Dot[] = engine.latest): string {
  const vector = new VersionVector();
  const isLong = latest.length > FRONTIER_MAX;
  for (const { actor, seq } of isLong ? latest.slice(-NAMED_OF_LONG) : latest) vector.set(actor, seq);
  if (engine.isDocument && engine.unconfirmedFrom !== undefined)
    for (const event of latest)
      if (engine.incarnation.isOwn(event.actor)) asProvisional(engine)?.noted(event, { isInToken: true });
  if (isLong) vector.set(ALL_ACTORS, Math.min(SEQ_MAX, engine.vector.total()));
  return encodeInOrder([[engine.key, { epoch: engine.epoch, vector }]]);
}

/** Throws `INVALID_TOKEN`. */
export function decodeSessionToken(token: string): SessionPoints {
  if (typeof token !== "string" || token.length > SESSION_TOKEN_BYTES_MAX) throw invalid();
  try {
    const reader = new Reader(fromBase64(urlToBase64(token)));
    if (reader.byte() !== FORMAT) throw invalid();
    const points = new Map<string, Point>();
    for (let left = reader.count(GROUP_BYTES_MIN); left > 0; left--) {
      const key = reader.string();
      points.set(key, { epoch: reader.uintMax(SEQ_MAX, "an epoch"), vector: VersionVector.decode(reader) });
    }
    if (reader.left > 0) throw invalid();
    return points;
  } catch (cause) {
    throw cause instanceof ReplicationError ? cause : invalid(cause);
  }
}

/**
 * Whether a token asks for something of a group. Throws `INVALID_TOKEN`.
 *
 * @internal For the other packages of this project.
 */
export function sessionTokenConcerns(token: string, id: GroupId): boolean {
  const points = decodeSessionToken(token);
  return points.has(encodeGroupId(id)) || holdersOf(points).length > 0;
}

/** The members that had the groups which a token omits. */
export function holdersOf(points: SessionPoints): string[] {
  return [...points.keys()].flatMap((key) => (key.startsWith(HOLDER) ? key.slice(HOLDER.length) : []));
}

function holderEntry(holder: string): Entry {
  return [HOLDER + holder, { epoch: 0, vector: new VersionVector() }];
}

/**
 * Returns one token that covers all given tokens. An empty string covers nothing. Throws `INVALID_TOKEN`, or
 * `LIMIT_EXCEEDED` if the result would exceed 8 192 characters, which happens at about a hundred groups.
 */
export function mergeSessionTokens(...tokens: readonly string[]): string {
  const { points, holders, omitted } = merge(tokens.filter((token) => token !== "").map(decodeSessionToken));
  if (omitted.length > 0) holders.add(ANY_HOLDER);
  return encodeSessionToken(new Map([...points, ...Array.from(holders, holderEntry)]));
}

/** What a node adds to the tokens of a request. */
export interface TokenExtension {
  /** The token of the response; empty if the group has none that fits. */
  readonly latest: string;
  /** Whether the node had waited for the tokens, so that `latest` covers what they omit of its group. */
  readonly hasWaited: boolean;
  readonly lengthMax: number;
  /** The holder of a point that is omitted, or else of `latest`. Undefined if every node has it. */
  holderOf(entry?: Entry): string | undefined;
}

/**
 * Merges the token of a response into those of its request. The groups are ordered by their last use, so that those unused for the
 * longest time are omitted first. Throws `INVALID_TOKEN`.
 */
export function extendSessionToken(sent: readonly string[], extension: TokenExtension): string {
  const { latest, hasWaited, holderOf } = extension;
  const lengthMax = Math.min(extension.lengthMax, SESSION_TOKEN_BYTES_MAX);
  if (sent.length === 0 && latest !== "" && latest.length <= lengthMax) return latest;
  const own = latest === "" ? new Map<string, Point>() : decodeSessionToken(latest);
  const { points, holders, omitted } = merge([own, ...sent.map(decodeSessionToken)], hasWaited ? own : undefined);
  const omit = (entry?: Entry): void => {
    const holder = holderOf(entry);
    if (holder !== undefined) holders.add(holder);
  };
  if (latest === "") omit();
  for (const entry of omitted) omit(entry);
  const bytesMax = Math.floor((lengthMax * 6) / 8) - HEAD_BYTES_MAX;
  const kept = [...points];
  let bytes = bytesOf(kept);
  const isTooLong = (): boolean => bytes + bytesOf(Array.from(holders, holderEntry)) > bytesMax;
  for (let last = kept.at(-1); last !== undefined && isTooLong(); last = kept.at(-1)) {
    kept.pop();
    bytes -= bytesOf([last]);
    omit(last);
  }
  return encodeInOrder([...Array.from(isTooLong() ? [ANY_HOLDER] : holders, holderEntry), ...kept]);
}

function bytesOf(entries: readonly Entry[]): number {
  const writer = new Writer(64);
  for (const entry of entries) writePoint(writer, entry);
  return writer.length;
}

/** A token with holders may have had a later point of a group that it lacks. Such a group is omitted, unless it is `certain`. */
function merge(
  tokens: readonly SessionPoints[],
  certain?: SessionPoints,
): { readonly points: SessionPoints; readonly holders: Set<string>; readonly omitted: readonly Entry[] } {
  const points = new Map<string, Point>();
  for (const [key, point] of tokens.flatMap((token) => [...token])) {
    if (key.startsWith(HOLDER)) continue;
    const known = points.get(key);
    if (known === undefined || known.epoch < point.epoch) points.set(key, point);
    else if (known.epoch === point.epoch) known.vector.merge(point.vector);
  }
  const partial = tokens.filter((token) => holdersOf(token).length > 0);
  const omitted = [...points].filter(([key]) => certain?.has(key) !== true && partial.some((token) => !token.has(key)));
  for (const [key] of omitted) points.delete(key);
  return { points, holders: new Set(partial.flatMap(holdersOf)), omitted };
}

function invalid(cause?: unknown): ReplicationError {
  const message = "not a session token of this version; pass the token of a write or a replica unchanged";
  return new ReplicationError("INVALID_TOKEN", message, { cause });
}
