// Tells a user what to delete. An attachment is one item, because its parts can only be deleted together.
import { decodeGroupKey, encodeGroupId, formatGroupId } from "@coppice/storage";
import { fileOfPart } from "../../../core/directory/file-parts.ts";
import { type Account, GROUP_BYTES } from "./account.ts";

const NAMED_GROUPS = 3;
const HINT_LENGTH_MAX = 300;

export interface LargeShare {
  /** The id of a group, or the id that the groups of a file are below. */
  readonly group: string;
  readonly bytes: number;
  readonly keys: readonly string[];
}

interface KnownGroups {
  has(key: string): boolean;
}

/** The largest first. */
export function largestShares(account: Account, count: number, groups: KnownGroups): LargeShare[] {
  // A server of a fleet knows only the groups that it has read.
  const known = { has: (key: string): boolean => account.shares.has(key) || groups.has(key) };
  const sums = new Map<string, number>();
  for (const [key, bytes] of account.shares) {
    if (key.startsWith(" ")) continue;
    const file = fileOfPart(decodeGroupKey(key), known);
    const item = file === undefined ? key : encodeGroupId(file);
    sums.set(item, (sums.get(item) ?? 0) + bytes);
  }
  return [...sums]
    .sort(([, a], [, b]) => b - a)
    .slice(0, count)
    .map(([key, bytes]) => ({
      group: formatGroupId(decodeGroupKey(key)),
      bytes,
      keys: account.largestKeys.get(key) ?? [],
    }));
}

/** A full account gets refusals in series, and each hint would decode all its keys. */
const hints = new WeakMap<Account, { readonly bytes: number; readonly text: string }>();

/** For a user who sees only the refusal, as in a client. */
export function hint(account: Account, groups: KnownGroups): string {
  const last = hints.get(account);
  if (last?.bytes === account.bytes) return last.text;
  const largest = largestShares(account, NAMED_GROUPS, groups).filter(({ bytes }) => bytes > GROUP_BYTES);
  const names = largest.map(({ group }) => group).join(", ");
  const text = names && `. It has the most in ${names.slice(0, HINT_LENGTH_MAX).toWellFormed()}`;
  hints.set(account, { bytes: account.bytes, text });
  return text;
}
