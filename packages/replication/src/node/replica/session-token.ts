/**
 * Session tokens: what a reader has written or seen, as a text that any node understands.
 *
 * A token names, for each group, the latest events that nothing the reader knows follows. Replicas are closed under
 * causality, so one event stands for all that its writer knew: the token of a write has one entry.
 *
 * base64url of: `byte 1`, uint n, n * (string group key, uint epoch, vector), in any order. At most
 * {@link SESSION_TOKEN_BYTES_MAX} characters, so that it fits into an HTTP header.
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
/** This many entries of up to 20 bytes fit into a token. */
const FRONTIER_MAX = 300;
const NAMED_OF_LONG = 16;
/** Bytes of the smallest group: an empty key, an epoch, an empty vector. */
const GROUP_BYTES_MIN = 3;
/** Bytes of the format and the number of groups. */
const HEAD_BYTES_MAX = 3;

/** What a token asks of each group, by group key. */
export type SessionPoints = ReadonlyMap<string, Point>;

/** Throws `LIMIT_EXCEEDED` when the token would be too long. */
export function encodeSessionToken(points: SessionPoints): string {
  return encodeInOrder([...points].sort(([a], [b]) => (a < b ? -1 : 1)));
}

function writePoint(writer: Writer, [key, { epoch, vector }]: readonly [string, Point]): void {
  writer.string(key);
  writer.uint(epoch);
  vector.encode(writer);
}

function encodeInOrder(points: readonly (readonly [string, Point])[]): string {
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
  return decodeSessionToken(token).has(encodeGroupId(id));
}

/**
 * Returns one token that covers all given tokens. An empty string covers nothing. Throws `INVALID_TOKEN`, or
 * `LIMIT_EXCEEDED` if the result would exceed 8 192 characters, which happens at about a hundred groups.
 */
export function mergeSessionTokens(...tokens: readonly string[]): string {
  return encodeSessionToken(mergePoints(tokens));
}

/**
 * Merges `latest` into `sent` within `lengthMax` characters. The groups are ordered by their last use, so that those unused
 * for the longest time are dropped first. `token` is undefined if `latest` alone is too long. Throws `INVALID_TOKEN`.
 *
 * @internal For the other packages of this project.
 */
export function extendSessionToken(
  sent: string,
  latest: string,
  lengthMax: number,
): { readonly token: string | undefined; readonly dropped: number } {
  const limit = Math.min(lengthMax, SESSION_TOKEN_BYTES_MAX);
  if (latest.length > limit) return { token: undefined, dropped: 1 };
  if (sent === "") return { token: latest, dropped: 0 };
  const points = [...mergePoints([latest, sent])];
  const bytesMax = Math.floor((limit * 6) / 8) - HEAD_BYTES_MAX;
  const sizer = new Writer(64);
  const kept = points.filter((point) => {
    writePoint(sizer, point);
    return sizer.length <= bytesMax;
  });
  return { token: kept.length === 0 ? latest : encodeInOrder(kept), dropped: points.length - kept.length };
}

function mergePoints(tokens: readonly string[]): SessionPoints {
  const merged = new Map<string, Point>();
  for (const token of tokens) {
    if (token === "") continue;
    for (const [key, point] of decodeSessionToken(token)) {
      const known = merged.get(key);
      if (known === undefined || known.epoch < point.epoch) merged.set(key, point);
      else if (known.epoch === point.epoch) known.vector.merge(point.vector);
    }
  }
  return merged;
}

function invalid(cause?: unknown): ReplicationError {
  const message = "not a session token of this version; pass the token of a write or a replica unchanged";
  return new ReplicationError("INVALID_TOKEN", message, { cause });
}
