// What only members and operators ask of a directory. These functions wake no group.
import type { Digest } from "@coppice/storage";
import { equalDigest } from "../group/digest.ts";
import type { Groups } from "./group-directory.ts";
import { DELETED, JOURNAL_TAIL, VACANT } from "./group-rows.ts";

/** The domain of a living group whose state is not in memory and has this digest. Cheaper than `Groups.view`. */
export function domainIfStoredAt(groups: Groups, key: string, digest: Digest): string | undefined {
  const { rows, awake, domains } = groups.contents();
  const [row, group] = [rows.records.find(key), awake.get(key)];
  if (row === undefined || rows.has(row, VACANT) || rows.has(row, JOURNAL_TAIL)) return undefined;
  const isStored = group === undefined ? !rows.has(row, DELETED) : group.phase === "stored";
  const isEqual = isStored && equalDigest(group?.digest() ?? rows.digest(row), digest);
  return isEqual ? domains[rows.domain(row)]?.name : undefined;
}

/** How many groups of each domain are not deleted. */
export function countGroups(groups: Groups): ReadonlyMap<string, number> {
  const { rows, domains } = groups.contents();
  const counts = domains.map(() => 0);
  for (const row of rows.taken()) {
    if (!rows.has(row, DELETED)) (counts[rows.domain(row)] as number)++;
  }
  return new Map(domains.map(({ name }, number) => [name, counts[number] ?? 0]));
}
