// Finds the groups in which a client holds events that its server lacks, and that it cannot send.
import type { VersionVector } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { WriteRecords } from "./group-writes.ts";
import type { Outbox } from "./outbox.ts";

/**
 * A member can lose what it has passed on or confirmed: in a crash, or by a restore. It may also just be behind another
 * member, so the client waits. The time adds up over links and restarts, since the links of a phone are short.
 */
export class LostEvents {
  readonly #outbox: Outbox;
  readonly #records: WriteRecords;

  constructor(outbox: Outbox, records: WriteRecords) {
    this.#records = records;
    this.#outbox = outbox;
  }

  /** For how long the same events are lacking; undefined if none are known to be. */
  lackedMs(group: Group): number | undefined {
    return this.#outbox.notesOf(group)?.lackedMs;
  }

  /**
   * Compares an answer with `ours`; without `theirs`, its vector, the server lacks the epoch. `isDoubtful`: the answer may
   * be older than events that this server has pushed, so only a second one counts. Returns how many answers have shown the lack.
   */
  compare(
    server: Peer,
    group: Group,
    { ours, theirs }: { readonly ours: VersionVector; readonly theirs: VersionVector | undefined },
    isDoubtful: boolean,
    now: number,
  ): number {
    const { lack } = this.#records.of(group);
    if (theirs?.includes(ours) === true) {
      this.forget(group);
      return 0;
    }
    if (lack !== undefined && theirs?.includes(lack.vector) !== true) {
      const notes = this.#outbox.edit(group);
      const missing = countMissing(lack.vector, theirs);
      const waitedMs = (notes.lackedMs ?? 0) + (lack.server === server ? now - lack.at : 0);
      // The wait starts again while the authors are bringing their events back.
      notes.lackedMs = missing < lack.missing ? 0 : waitedMs;
      lack.missing = Math.min(missing, lack.missing);
      lack.server = server;
      lack.at = now;
      return ++lack.answers;
    }
    if (lack !== undefined) this.forget(group);
    this.#records.of(group).lack = { vector: ours, missing: countMissing(ours, theirs), server, at: now, answers: 1 };
    if (!isDoubtful) this.#outbox.edit(group).lackedMs ??= 0;
    return 1;
  }

  /** Whether the last answer has lacked something. */
  isOpen(group: Group): boolean {
    return this.#records.of(group).lack !== undefined || this.lackedMs(group) !== undefined;
  }

  forget(group: Group): void {
    this.#records.of(group).lack = undefined;
    if (this.lackedMs(group) !== undefined) delete this.#outbox.edit(group).lackedMs;
  }
}

function countMissing(ours: VersionVector, theirs: VersionVector | undefined): number {
  if (theirs === undefined) return ours.total();
  return ours.aheadOf(theirs).reduce((sum, actor) => sum + ours.get(actor) - theirs.get(actor), 0);
}
