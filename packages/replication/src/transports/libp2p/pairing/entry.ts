// An entry of the roll with all its fields: its JSON form, and the merge of two entries about one peer.
import { bytesToHex, encodeJson, randomBytes } from "../../../basics/bytes.ts";
import type { RollEntry } from "../admission-types.ts";

/** A stored entry of release 0.2.0 or earlier has only the fields of `RollEntry`. */
export interface Entry extends RollEntry {
  /** The member that paired with the peer. */
  readonly inviter?: string | undefined;
  /** The members that the peer's last remover knew, itself included. */
  readonly keeps?: readonly string[] | undefined;
  /** The peer's public key for vouchers. */
  readonly key?: string | undefined;
  /** The vouchers that the peer has signed. They outlast its removal, for devices that have not heard of that. */
  readonly vouchers?: readonly string[] | undefined;
  /** The ids of the invites that the peer made as a member. They do not undo its removal. */
  readonly invites?: readonly string[] | undefined;
  /** The ids of the peer's removals so far. An admission undoes only those that it lists. */
  readonly removals?: readonly string[] | undefined;
  /** Of a peer that has returned after a removal; see `passes.ts`. */
  readonly lock?: string | undefined;
  /** How often the label was replaced. */
  readonly renames?: number | undefined;
}

/** Of labels, and of names of members. */
export const NAME_LENGTH_MAX = 100;
/** These limits keep one entry below `PART_BYTES_MAX`. */
const VOUCHERS_MAX = 200;
const KEEPS_MAX = 2050;
const PART_BYTES_MAX = 220_000;
const PEER_ID = /^[1-9A-HJ-NP-Za-km-z]{40,70}$/;
const KEY_OR_VOUCHER = /^[\w .-]{1,310}$/;

export function isPeerId(text: string): boolean {
  return PEER_ID.test(text);
}

/** The least `at` that overrules an entry. A stored record with an unsafe integer would be rejected. */
export function after(known: RollEntry | undefined): number {
  return Math.min((known?.at ?? 0) + 1, Number.MAX_SAFE_INTEGER);
}

/** The `removals` of a new removal. */
export function removalsAfter(known?: Entry): string[] | undefined {
  return union(known?.removals, [bytesToHex(randomBytes(6))]);
}

/** Truncates a label, and replaces lone surrogates, which the binary form cannot hold. */
export function labelOf(text: string): string {
  return text.slice(0, NAME_LENGTH_MAX).replaceAll(/\p{Cs}/gu, "\uFFFD");
}

type Name = Pick<Entry, "label" | "renames">;

/** A label that overrules the known one. */
export function renamed(known: Name | undefined, label: string): Name {
  return { label: labelOf(label), renames: Math.min((known?.renames ?? 0) + 1, Number.MAX_SAFE_INTEGER) };
}

/** More renames win, and then the greater label. Without any rename, the first label that is not empty wins. */
export function laterName(one: Name, other: Name): Name {
  const lead = (other.renames ?? 0) - (one.renames ?? 0);
  const winsTie = one.renames === undefined ? one.label === "" : other.label > one.label;
  const { label, renames } = lead > 0 || (lead === 0 && winsTie) ? other : one;
  return { label, renames };
}

/** The higher `at` wins, then a removal, then a ban. */
export function compare(one: RollEntry, other: RollEntry): number {
  const rank = ({ isRemoved, isBanned }: RollEntry): number => (isBanned === true ? 2 : Number(isRemoved));
  return one.at - other.at || rank(one) - rank(other);
}

/** Returns `known` itself if `told` adds nothing. Fields are only ever added, so forwarding ends. */
export function merge<Stored extends Entry>(known: Stored | undefined, told: Stored): Stored {
  if (known === undefined) return told;
  const order = compare(told, known);
  const [high, low] = order > 0 ? [told, known] : [known, told];
  // The admission has missed this removal, whose `at` is lower only because of a clock.
  const isMissed =
    low.isRemoved && !high.isRemoved && low.removals?.some((id) => high.removals?.includes(id) === false);
  const winner = isMissed ? { ...low, at: after(high) } : high;
  const same = order === 0 ? told : winner;
  const { inviter = same.inviter, keeps = same.keeps, key = same.key, lock = same.lock } = winner;
  const vouchers = union(known.vouchers, told.vouchers);
  const removals = union(known.removals, told.removals);
  const invites = order === 0 || winner.isRemoved ? union(known.invites, told.invites) : winner.invites;
  const name = laterName(winner, low.renames === undefined ? same : laterName(high, low));
  const merged = { ...winner, ...name, inviter, keeps, key, lock, vouchers, invites, removals };
  return JSON.stringify(merged) === JSON.stringify(known) ? known : merged;
}

function union(known: readonly string[] = [], told: readonly string[] = []): string[] | undefined {
  const all = [...new Set([...known, ...told])].slice(0, VOUCHERS_MAX);
  return all.length > 0 ? all : undefined;
}

/** Drops local and unknown fields. */
function shared(entry: Entry): Entry {
  const { peer, at, isRemoved, isBanned, label, inviter, keeps, key, vouchers, invites, removals, lock, renames } =
    entry;
  const ban = isRemoved && isBanned === true && { isBanned };
  // A receiver rejects a longer list, and the removal with it.
  const fitting = (keeps?.length ?? 0) > KEEPS_MAX ? undefined : keeps;
  const details = { inviter, keeps: fitting, key, vouchers, invites, removals, lock, renames };
  return { peer, at, isRemoved, ...ban, label: labelOf(label), ...details };
}

/** Splits entries, in their order, into lists whose JSON fits into a message. */
export function toParts(entries: readonly Entry[]): Entry[][] {
  const all = entries.map(shared);
  if (all.length < 2 || encodeJson(all).length <= PART_BYTES_MAX) return [all];
  return [all.splice(0, all.length / 2), all].flatMap(toParts);
}

/** Throws unless parsed JSON is a list of entries. */
export function parseEntries(json: unknown): Entry[] {
  return (json as Entry[]).map((entry) => {
    const { peer, at, isRemoved, inviter = peer, keeps = [], key = "-", vouchers = [], invites = [] } = entry;
    const isWhole =
      Number.isSafeInteger(at) &&
      at >= 0 &&
      typeof isRemoved === "boolean" &&
      areTexts([peer, inviter], 2, PEER_ID) &&
      areTexts(keeps, KEEPS_MAX, PEER_ID) &&
      [invites, entry.removals ?? []].every((ids) => areTexts(ids, VOUCHERS_MAX, /^\w{12}$/)) &&
      areTexts([key, entry.lock === undefined ? key : entry.lock], 2, KEY_OR_VOUCHER) &&
      (entry.renames === undefined || (Number.isSafeInteger(entry.renames) && entry.renames > 0)) &&
      areTexts(vouchers, VOUCHERS_MAX, KEY_OR_VOUCHER);
    if (!isWhole) throw new TypeError("a malformed entry");
    return shared(entry);
  });
}

function areTexts(list: readonly unknown[], countMax: number, form: RegExp): boolean {
  return list.length <= countMax && list.every((text) => typeof text === "string" && form.test(text));
}
