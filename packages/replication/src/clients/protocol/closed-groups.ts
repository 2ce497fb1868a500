// Asks the server once a day about the stored groups that are not selected, so that revoked and deleted ones leave the device.
import { spansRestore } from "../../core/group/restored-epoch.ts";
import type { Group } from "../../core/directory/group.ts";
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { Peer } from "../../core/peers/peer.ts";
import { NO_POINT } from "../../core/sync/consistency/member-reads.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import type { PointMessage } from "../../core/wire/messages.ts";
import type { Outbox } from "./writes/outbox.ts";

const REVIEW_EVERY_MS = 24 * 3_600_000;
const BATCH = 100;

export interface ClosedGroupsEnvironment {
  readonly outbox: Outbox;
  /** Undefined until the server has answered the selection. */
  isReadable(key: string): boolean | undefined;
  /** Removes the copy, unless it is in use or has unsent writes. */
  remove(group: Group): void;
}

/** A selection brings a group's level, and a `point` its epoch. Neither downloads content. */
export class ClosedGroups {
  /** The keys that are selected for the review. Their changes are not requested, unless somebody opens the group. */
  readonly asked: Set<string> = new Set();
  readonly #core: CoreEnvironment;
  readonly #environment: ClosedGroupsEnvironment;
  /** The keys that follow, sorted; undefined between reviews. */
  #left: string[] | undefined;
  #last: string | undefined;

  constructor(core: CoreEnvironment, environment: ClosedGroupsEnvironment) {
    this.#core = core;
    this.#environment = environment;
    // The first login saves it.
    environment.outbox.record.review ??= [core.wallNow(), ""];
  }

  /** Call at each heartbeat while the login is accepted. */
  tick(server: Peer): void {
    if (this.asked.size === 0) this.#nextBatch();
    for (const key of this.asked) {
      const isReadable = this.#environment.isReadable(key);
      if (isReadable === false) this.asked.delete(key);
      else if (isReadable) server.post(encodeMessage({ ...NO_POINT, key }));
    }
  }

  /** The outbox holds the progress, because a visit may be shorter than a review. */
  #nextBatch(): void {
    const { groups, selection } = this.#core;
    const { outbox } = this.#environment;
    const now = this.#core.wallNow();
    const [at, after] = outbox.record.review ?? [now, ""];
    if (Math.abs(now - at) < REVIEW_EVERY_MS) return;
    this.#left ??= [...groups.keys()].filter((key) => key > after).sort();
    const batch = this.#left.splice(0, BATCH);
    if (batch.length === 0) this.#left = undefined;
    outbox.record.review = batch.length === 0 ? [now, ""] : [at, this.#last ?? after];
    outbox.changed();
    this.#last = batch.at(-1);
    for (const key of batch) if (!selection.selections.covers(key) && selection.add(key)) this.asked.add(key);
  }

  onPoint({ key, epoch }: PointMessage): void {
    const group = this.asked.delete(key) ? this.#core.groups.get(key) : undefined;
    if (group === undefined) return;
    // While it is selected, any comparison would download its changes.
    this.#core.selection.settle(group);
    // After a restore, the copy may hold confirmed writes that must be set aside when it is opened.
    if (epoch > group.epoch && !spansRestore(group.epoch, epoch)) this.#environment.remove(group);
  }
}
