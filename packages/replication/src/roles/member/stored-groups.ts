// `Node.listGroups`: pages of all groups, which in a fleet are more than the directory holds.
import { type GroupId, decodeGroupKey, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import { listGroups } from "../../node/group-list.ts";
import { type OptionNames, checkNames, invalid } from "../../basics/option-checks.ts";
import type { NodeServices } from "./node-services.ts";

/** Options of `Node.listGroups`. */
export interface ListGroupsOptions {
  /** Only the groups at or below a tuple, or those whose string ids start with a string. Default: all. */
  readonly prefix?: GroupId;
  /** Only the groups after this one, which is usually the last of the former page. Default: from the first. */
  readonly after?: GroupId;
  /** The most groups to return, from 1 to 10 000. Default 1 000. */
  readonly limit?: number;
  /** Whether to include deleted groups. Default false. */
  readonly deleted?: boolean;
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** A group in the result of `Node.listGroups`. */
export interface ListedGroup {
  readonly id: GroupId;
  /** The name of its CRDT type. */
  readonly type: string;
  /** Odd while the group exists, even once it is deleted. */
  readonly epoch: number;
}

const OPTIONS: OptionNames<ListGroupsOptions> = { prefix: true, after: true, limit: true, deleted: true, signal: true };

export async function listStoredGroups(
  { fleet, role, completeness }: NodeServices,
  options: ListGroupsOptions,
): Promise<ListedGroup[]> {
  checkNames("listGroups", options, OPTIONS);
  const { limit = 1000, signal, ...range } = options;
  if (!(Number.isInteger(limit) && limit >= 1 && limit <= 10_000))
    throw invalid(`limit must be an integer from 1 to 10000, not ${limit}`);
  signal?.throwIfAborted();
  if (completeness.lacksData) await completeness.reach(signal);
  if (fleet !== undefined) {
    const prefix = range.prefix === undefined ? undefined : encodeGroupPrefix(range.prefix);
    const after = range.after === undefined ? undefined : encodeGroupId(range.after);
    const rows = await abortable(fleet.journal.list({ prefix, after, limit, deleted: range.deleted }), signal);
    return rows.map(({ key, type, epoch }) => ({ id: decodeGroupKey(key), type, epoch }));
  }
  const page: ListedGroup[] = [];
  for (const { id, typeName, epoch } of listGroups(role.driver.core.groups, { ...range, sorted: true }))
    if (page.push({ id, type: typeName, epoch }) === limit) break;
  return page;
}
