import { type GroupId, encodeDomainPrefixes, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import type { GroupView } from "../core/directory/group.ts";
import type { Groups } from "../core/directory/group-directory.ts";
import { selectionOf } from "../core/directory/selections.ts";
import { checkNames } from "../basics/option-checks.ts";

/** Selects and orders groups. */
export interface GroupListOptions {
  /** Only the groups below this id. Default: all. */
  readonly prefix?: GroupId;
  /** Only the groups of these domains. Default: all. */
  readonly domains?: readonly string[];
  /**
   * Only these ids, each tuple with all groups below it, as in rules. The cost then depends only on the matching
   * groups. Default: all.
   */
  readonly within?: readonly GroupId[];
  /** Whether to include deleted groups. Default false. */
  readonly deleted?: boolean;
  /** Whether to sort by key, which allows paging. Default false. */
  readonly sorted?: boolean;
  /** With `sorted`, only the groups after this one. */
  readonly after?: GroupId;
}

/** The groups that the options ask for; looked at one by one, as they are taken. */
export function* listGroups(groups: Groups, options: GroupListOptions): Generator<GroupView> {
  checkNames("groups", options, {
    prefix: true,
    domains: true,
    within: true,
    deleted: true,
    sorted: true,
    after: true,
  });
  const prefix = options.prefix === undefined ? "" : encodeGroupPrefix(options.prefix);
  const after = options.after === undefined ? "" : encodeGroupId(options.after);
  const ranges = options.domains === undefined ? [prefix] : rangesOf(options.domains, prefix);
  const isAskedFor = ({ key }: GroupView): boolean => ranges.some((range) => key.startsWith(range));
  const isByRange = options.sorted === true && options.within === undefined;
  const sources = isByRange
    ? ranges.toSorted().map((range) => groups.viewsAfter(range, after))
    : [options.within === undefined ? groups.views() : within(groups, options.within, prefix, after)];
  const takesAll = isByRange || ranges[0] === "";
  for (const source of sources)
    for (const group of source)
      if ((takesAll || isAskedFor(group)) && (group.phase !== "deleted" || options.deleted === true)) yield group;
}

/** What the keys begin with, one or the other, of the groups of these domains that are below the prefix. */
function rangesOf(domains: readonly string[], prefix: string): readonly string[] {
  const ranges = domains.flatMap(encodeDomainPrefixes).map((range) => (prefix.startsWith(range) ? prefix : range));
  return [...new Set(ranges.filter((range) => range.startsWith(prefix)))];
}

function* within(groups: Groups, ids: readonly GroupId[], prefix: string, after: string): Generator<GroupView> {
  // Ranges may be nested, and groups may come and go between two steps: each step looks for the next key.
  let last = after;
  for (const selection of ids.map(selectionOf).toSorted()) {
    const range = prefix.startsWith(selection) ? prefix : selection;
    if (!range.startsWith(prefix)) continue;
    for (let key = groups.nextKey(range, last); key !== undefined; key = groups.nextKey(range, last)) {
      last = key;
      const group = groups.view(key);
      if (group !== undefined) yield group;
    }
  }
}
