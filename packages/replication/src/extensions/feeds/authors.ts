// Remembers who has written, until the commit of the write stores that.
// After a crash, another member would return a write without its user. So in a cluster, it leaves only after a synced commit.
import type { Dot } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import type { Core } from "../../core/core.ts";
import type { Group } from "../../core/directory/group.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { UserWrite } from "../../clients/access/permissions/check.ts";
import type { Fleet } from "../../roles/member/fleet.ts";
import type { Feed } from "../../node/feed.ts";
import { USERS, type UserNote, foldNotes, newTag } from "./records.ts";
import type { UserRecord } from "./source.ts";

interface Waiting {
  /** The same for each attempt of the commit. */
  readonly tag: string;
  readonly groups: Map<string, { readonly note: UserNote; readonly engine: GroupEngine | undefined }[]>;
}

export class Authors {
  readonly #core: Core;
  readonly #feeds: readonly Feed[];
  readonly #hasMembers: () => boolean;
  readonly #fleet: Fleet | undefined;
  /** By the ticket of the commit. */
  readonly #waiting = new Map<number, Waiting>();
  /** Written while there was no other member: one group of each domain, since a domain has one backend. */
  readonly #unsynced = new Map<string, GroupId>();

  constructor(core: Core, feeds: readonly Feed[], hasMembers: () => boolean, fleet: Fleet | undefined) {
    this.#core = core;
    this.#feeds = feeds;
    this.#hasMembers = hasMembers;
    this.#fleet = fleet;
    core.extensions.push({
      storesFirst: ({ key }) => hasMembers() && this.#covers(key),
      greet: () => {
        if (this.#unsynced.size > 0) this.#syncFirst();
      },
      committing: (commit) => {
        if (this.#unsynced.size === 0 || !hasMembers()) return;
        commit.synced.push(...this.#unsynced.values());
        this.#unsynced.clear();
      },
    });
  }

  /** The first other member must not get the earlier writes before they are synced either. */
  #syncFirst(): void {
    const { pipeline, role } = this.#core;
    if (pipeline.hasEnded) return;
    role.syncTicket = pipeline.ticket(true);
    const again = (): void => this.#syncFirst();
    pipeline.whenCommitted(role.syncTicket, () => {}, again);
  }

  #covers(key: string): boolean {
    return this.#feeds.some((feed) => key.startsWith(feed["~sink"].selection));
  }

  /** Call in the tick of the write. */
  wrote(group: Group, { user, keys, isDeletion }: UserWrite, event?: Dot): void {
    const { key, engine } = group;
    if (!this.#covers(key)) return;
    const { pipeline } = this.#core;
    if (!this.#hasMembers()) this.#unsynced.set(group.domain, group.id);
    // A storage in memory would otherwise get no commit.
    const ticket = pipeline.ticket(this.#core.durabilityOf(group) === "snapshot" || this.#hasMembers());
    let waiting = this.#waiting.get(ticket);
    if (waiting === undefined) {
      this.#waiting.set(ticket, (waiting = { tag: newTag(), groups: new Map() }));
      const drop = (): void => void this.#waiting.delete(ticket);
      pipeline.whenCommitted(ticket, drop, drop);
    }
    const note: UserNote = {
      id: user.id,
      // The keys of an encrypted group must not be stored in the clear.
      keys: isDeletion || (keys.length > 0 && group.typeName !== "sealed") ? keys : undefined,
      isDeletion,
      epoch: group.epoch - (isDeletion ? group.epoch % 2 : 0),
      event: event && { actor: event.actor, seq: event.seq },
    };
    const writes = waiting.groups.get(key);
    if (writes === undefined) waiting.groups.set(key, [{ note, engine }]);
    else writes.push({ note, engine });
  }

  /** The notes for a commit, without refused writes. `epochOf` gives the epoch that it stores of a group, or 0. */
  recordsOf(ticket: number, epochOf: (key: string) => number): UserRecord[] {
    const { tag = "", groups = [] } = this.#waiting.get(ticket) ?? {};
    const records: UserRecord[] = [];
    for (const [key, writes] of groups) {
      const counted = writes.filter(
        ({ note: { epoch, event }, engine }) =>
          epoch <= epochOf(key) && !(engine && event && this.#fleet?.refusalOf(engine, [event])),
      );
      if (counted.length === 0) continue;
      const body = foldNotes(counted.map(({ note }) => note));
      for (const { name, "~sink": sink } of this.#feeds)
        if (key.startsWith(sink.selection)) records.push({ feed: name, kind: USERS, key, tag, body });
    }
    return records;
  }
}
