// The oracle over the bytes that a member sends: a user gets no content that was deleted before that user could read it.
import type { Message } from "@coppice/replication/testing";
import { markOf, secretOf } from "./content.ts";
import { DOCUMENT } from "./document.ts";
import type { Host } from "./host.ts";
import type { Ledger, Write } from "./ledger.ts";
import { KEYS, type Stage } from "./stage.ts";

/** The users who may read a group through this member now. */
type Readers = (key: string) => readonly string[];

export class DeletedContent {
  readonly #stage: Stage;
  readonly #ledger: Ledger;
  readonly #readers: Readers;
  /** The writes whose secret the member had deleted at the end of its last tick. */
  #deleted = new Set<Write>();
  /** Each user with the id of a write whose secret was not deleted at some time when that user could read it. */
  readonly #allowed = new Set<string>();
  /** For each write with a secret, the later ones that have seen and so deleted it. */
  readonly #successors = new Map<Write, Write[]>();
  #known = 0;

  constructor(stage: Stage, ledger: Ledger, readers: Readers) {
    this.#stage = stage;
    this.#ledger = ledger;
    this.#readers = readers;
  }

  #allow(): void {
    for (const write of this.#ledger.writes.slice(this.#known)) {
      const isEdit = this.#stage.typeOf(write.key) === DOCUMENT;
      for (const [{ id, key, epoch }, successors] of this.#successors) {
        const hasSeen = isEdit ? write.seen.marks.includes(markOf(id)) : write.seen.keys[write.target] === id;
        if (hasSeen && key === write.key && epoch === write.epoch) successors.push(write);
      }
      if (isEdit || write.kind === "set") this.#successors.set(write, []);
    }
    this.#known = this.#ledger.writes.length;
    for (const key of KEYS)
      for (const user of this.#readers(key))
        for (const write of this.#successors.keys())
          if (write.key === key && !this.#deleted.has(write)) this.#allowed.add(`${user} ${write.id}`);
  }

  /** A rebased write has two events, and a successor may have seen only one of them. */
  endTick({ core }: Host): void {
    this.#allow();
    const has = ({ key, epoch, events: [first] }: Write): boolean => {
      const group = core.groups.view(key);
      return first !== undefined && group?.epoch === epoch && group.vector.covers(first.actor, first.seq);
    };
    const isDeleted = ([write, successors]: [Write, Write[]]): boolean =>
      write.events.length === 1 && successors.some(has);
    this.#deleted = new Set([...this.#successors].filter(isDeleted).map(([write]) => write));
  }

  /** The first secret in a message that none of a link's users may get. */
  findIn(message: Message, users: readonly string[]): string | undefined {
    const bytes = message.kind === "events" ? message.run : message.kind === "state" ? message.body : undefined;
    if (bytes === undefined) return undefined;
    this.#allow();
    const content = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    return [...this.#deleted].find(
      ({ id, events }) =>
        events.length === 1 &&
        !users.some((user) => this.#allowed.has(`${user} ${id}`)) &&
        content.includes(secretOf(id)),
    )?.id;
  }
}
