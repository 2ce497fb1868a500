import type { Digest } from "@coppice/storage";
import type { GroupDirectory } from "../directory/group-directory.ts";
import type { Group } from "../directory/group.ts";
import { addDigest, groupSeed } from "../group/digest.ts";
import type { Commit, Part } from "./commit-contents.ts";

/**
 * Keeps a member from confirming events that it has not stored. In sums, their group counts with a digest that no peer can have:
 * an equal sum would confirm those events, and a sum without them would hide them from a client that has just linked.
 */
export class UnstoredGroups {
  /** Groups that have published events since the last commit began. */
  readonly ahead: Set<Group> = new Set();
  /** While the storage fails: the groups with events that it has not stored. */
  readonly failed: Set<Group> = new Set();
  readonly concealed: Set<Group> = new Set();
  /** The commit whose groups were concealed last. */
  #ticket = 0;
  readonly #groups: GroupDirectory;
  /** Differs between nodes, so that two with the same unstored events do not find their sums equal. */
  readonly #salt: Digest;

  constructor(groups: GroupDirectory, self: string) {
    this.#groups = groups;
    this.#salt = groupSeed(self, "", 0);
  }

  /** Notes whether the part of a journalled group has anything that is not stored yet. A retry may have nothing. */
  prepared(part: Part, isFailing: boolean): void {
    const { group, engine, fresh } = part;
    part.hasNews = isFailing ? this.failed.has(group) : fresh.length > 0 || engine?.snapshotRequired === true;
  }

  /** The commit of a part has failed: what waited to be sent after it would confirm its news. */
  refused({ group, engine, hasNews, afterwards }: Part): void {
    if (!hasNews) return;
    afterwards.length = 0;
    if (engine === undefined || group.engine !== engine) return;
    this.failed.add(group);
    this.conceal(group);
  }

  concealAll(inFlight: Commit | undefined): void {
    for (const group of this.ahead) this.conceal(group);
    this.ahead.clear();
    if (inFlight === undefined || inFlight.ticket === this.#ticket) return;
    this.#ticket = inFlight.ticket;
    for (const { group, engine, hasNews } of inFlight.parts.values())
      if (hasNews && group.engine === engine) this.conceal(group);
  }

  conceal(group: Group): void {
    this.concealed.add(group);
    this.#groups.update(group, addDigest(group.digest(), this.#salt));
  }

  /** All is stored, except the latest changes of these groups. */
  stored(dirty: ReadonlySet<Group>): void {
    if (this.failed.size > 0) this.failed.clear();
    for (const group of this.concealed)
      if (!dirty.has(group) && this.concealed.delete(group)) this.#groups.update(group, group.digest());
  }

  forget(group: Group): void {
    for (const set of [this.ahead, this.failed, this.concealed]) set.delete(group);
  }
}
