/**
 * Decides who may open a client's storage. The outbox record knows users by these *names*, all made of hashes:
 *
 * | name          | stands for                                                                          |
 * |---------------|-------------------------------------------------------------------------------------|
 * | `HASH=`       | the option `user`. Releases up to 0.6.0 append a claim                              |
 * | `HASH.HASH`   | an account, as a server has named it                                                |
 * | `HASH`        | a *claim* of those releases: the subject of a JSON Web Token                        |
 * | `~HASH`, `!HASH` | the same for an opaque credential, from a function and from a string             |
 *
 * A storage belongs to its first user. Releases up to 0.6.0 let users share one, so it also opens for each author of unsent writes.
 */
import { nodeDigits } from "../../../core/node-name.ts";
import { accountHash } from "../../common/account-hash.ts";
import type { OutboxRecord } from "./outbox.ts";

/** Marks the storage of a former member, which is not a guest's. */
export const NOBODY = "-";

/** The user of a client. Without the option `user`, it is a guest, or its storage is in memory. */
export interface StorageUser {
  readonly user?: string | undefined;
  /** That of its credential. Only a storage without the option `user` needs it. */
  readonly claim?: string | undefined;
}

/** Empty without the option. */
export function nameOf(user: string | undefined): string {
  return user === undefined ? "" : `${nodeDigits(user)}=`;
}

/** The part of a stored name that stands for the option `user`; empty if there is none. */
export function optionIn(name = ""): string {
  return name.slice(0, name.indexOf("=") + 1);
}

/** The key of a user in `OutboxRecord.accounts`. */
export function accountsKeyOf(user: string | undefined): string {
  return nameOf(user).slice(0, -1);
}

/** Whether a stored name is this user's. Before a server has confirmed an account, the option `user` may be its id. */
export function isNameOf(record: OutboxRecord, { user, claim }: StorageUser, name: string | undefined): boolean {
  if (name === undefined || user === undefined) return false;
  if (optionIn(name) !== "") return optionIn(name) === nameOf(user);
  const [account = accountHash(user)] = record.accounts?.[accountsKeyOf(user)] ?? [];
  if (name === account || name === claim) return true;
  return name === record.user && isNameOf(record, { user, claim }, record.claim === name ? undefined : record.claim);
}

/** Whose the writes without a label are; undefined if the next user takes them. */
export function ownerOf({ pending, user, claim }: OutboxRecord): string | undefined {
  // An opaque credential that no server has seen may never return.
  if (user === undefined && /^[~!]/.test(pending ?? "")) return undefined;
  return pending ?? user ?? (claim === NOBODY ? undefined : claim);
}

/** Whether a client with a lasting storage, or with one in memory, may open it. */
export function mayOpen(record: OutboxRecord, opener: StorageUser, isLasting: boolean): boolean {
  const { pending, claim, user, groups } = record;
  if (opener.user === undefined)
    return isLasting ? (pending ?? ownerOf(record)) === undefined : optionIn(pending ?? claim) === "";
  const labels = Object.values(groups).flatMap(({ author, deleter, authors = [] }) => [
    author,
    deleter,
    ...authors.map((label) => label[2]),
  ]);
  return (
    ownerOf(record) === undefined || [pending, claim, user, ...labels].some((name) => isNameOf(record, opener, name))
  );
}
