// Apart from `DomainIndex`, because only members send lists, and a page need not load this.
import type { List } from "../wire/messages.ts";
import { type DomainIndex, HASH_MAX } from "./domain-index.ts";

/** Groups on one page of a list: about 12 bytes each, so that a page fits into a frame. */
const PAGE_GROUPS_MAX = 8192;

/** Every group of an index, in order of hashes, in pages that together cover all hashes. */
export function* listPages(index: DomainIndex): Generator<List> {
  const members = index.sorted();
  const hashAt = (at: number): number => index.hashOf(members[at] as number);
  let from = 0;
  for (let start = 0; start === 0 || start < members.length;) {
    let end = Math.min(start + PAGE_GROUPS_MAX, members.length);
    // Groups that share a hash are one entry.
    while (end < members.length && hashAt(end) === hashAt(end - 1)) end++;
    const to = end === members.length ? HASH_MAX : hashAt(end - 1);
    yield { kind: "list", domain: index.name, from, to, entries: index.entries(members.subarray(start, end)) };
    from = to + 1;
    start = Math.max(end, 1);
  }
}
