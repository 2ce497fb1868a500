import { StorageError } from "./error.ts";
import { checkNames } from "./option-names.ts";
import type { GroupCommit } from "./store/storage-types.ts";

const invalid = (message: string): StorageError => new StorageError("INVALID_OPTIONS", message);

/** Throws `INVALID_OPTIONS` for a value that is not an object, and for an unknown name. */
export function checkOptions(owner: string, options: object, names: readonly string[]): void {
  checkNames(owner, options, names, invalid);
}

/** Throws `INVALID_OPTIONS` for what is given and no function. */
export function checkFunctions(options: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || typeof value === "function") continue;
    throw new StorageError("INVALID_OPTIONS", `${name} must be a function, not ${typeof value}`);
  }
}

const COMMIT_PARTS = Object.keys({
  created: true,
  records: true,
  snapshots: true,
  ends: true,
  repaired: true,
  synced: true,
  superseded: true,
  forgotten: true,
  deletions: true,
  receipts: true,
  notes: true,
} satisfies Record<keyof GroupCommit, true>);

/** Throws `INVALID_OPTIONS`, also for a misspelt part: the commit would succeed without storing it. */
export function checkCommitNames(commit: GroupCommit, options: object): void {
  checkOptions("commit", commit, COMMIT_PARTS);
  checkOptions("commit", options, ["sync", "signal"]);
}
