// What a client with the right to write or delete is still held to.
import { CLOCK_STEPS_PER_MS, CrdtError, type Dot, VersionVector, actorNode, hybridTime } from "@coppice/crdt";
import { decodeGroupKey, formatGroupId } from "@coppice/storage";
import type { Group } from "../directory/group.ts";
import { Run } from "../events/run.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import { Bucket } from "../peers/peer-meter.ts";
import type { SyncParts } from "../sync/sync-parts.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { Events, GroupRef, Refusal, Vector } from "../wire/messages.ts";
import type { Client } from "./client.ts";

/** How far one message may move a group's epoch: a jump to the last one would end the group for good. */
const EPOCH_STEP_MAX = 64;
/** Clients may use this part of a group's actors, so that they cannot make it pause for members. */
const ACTORS_PART = 1 / 2;
const MINUTE_MS = 60_000;

type Objection = Pick<Refusal, "cause" | "reason">;

export interface ClientWritesEnvironment extends SyncParts {
  isKnownType(name: string): boolean;
  /** Raises a notice about a client, unless there were many just now. */
  notice(code: string, message: string, client: Client): void;
}

/**
 * Takes the events and deletions of clients. What can never count is answered with `refused`. What comes too early or too
 * fast is dropped, and the client sends it again: nothing of a client is kept pending, where it would outlive its right.
 */
export class ClientWrites {
  readonly #core: CoreEnvironment;
  readonly #environment: ClientWritesEnvironment;
  /** New groups and epochs by user, the longest unused first. */
  readonly #creations = new Map<string, { readonly bucket: Bucket; readonly usedAt: number }>();

  constructor(core: CoreEnvironment, environment: ClientWritesEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  /** Follows a client into a later epoch of a group that is loaded, deleted or unknown; returns whether it did. */
  enterEpoch(client: Client, group: Group | undefined, message: Events | Vector): boolean {
    if (this.#core.storage.failure !== undefined) return false;
    const ref = message.group;
    const isAlive = ref.epoch % 2 === 1;
    const isFar = ref.epoch > (group?.epoch ?? 0) + EPOCH_STEP_MAX;
    if (isFar || (isAlive && !this.#environment.isKnownType(ref.type))) {
      this.#refuse(client, ref, isFar ? `epoch ${ref.epoch} is too far ahead` : unknownType(ref));
      return false;
    }
    const isDeletion = !isAlive && group?.epoch === ref.epoch - 1;
    if (!isDeletion && !this.#mayCreate(client)) return false;
    // An epoch without events is not stored, so the deletion before it must be: the answer confirms that deletion.
    const skipsDeletion = isAlive && (group?.epoch ?? 0) < ref.epoch - 1;
    if (skipsDeletion && !this.#enter(group, { ...ref, epoch: ref.epoch - 1 })) return false;
    return this.#enter(this.#core.groups.get(ref.key), ref, message.kind === "vector" ? message.vector : undefined);
  }

  #enter(group: Group | undefined, ref: GroupRef, claimed?: VersionVector): boolean {
    if (group === undefined) return this.#core.add(decodeGroupKey(ref.key), ref) !== undefined;
    return this.#core.enterEpoch(group, ref, claimed && commonPart(claimed, group.vector));
  }

  /** `known`: the group, loaded or deleted, in the epoch of the message or a later one. */
  onEvents(client: Client, known: Group | undefined, message: Events): void {
    const ref = message.group;
    const run = Run.decode(message.run);
    if (actorNode(run.actor) !== client.node || ref.epoch % 2 === 0) return;
    if (known !== undefined && known.epoch > ref.epoch)
      return this.#environment.antiEntropy.tell(client, known, "tell");
    const vector = known?.vector ?? new VersionVector();
    if (!run.canFollow(vector)) return;
    const seq = vector.get(run.actor);
    if (seq < run.lastSeq) {
      // Other clients would read what may never be stored. This client sends it again.
      if (this.#core.storage.failure !== undefined) return;
      const objection = this.#objection(known, ref, run);
      if (objection !== undefined) return this.#refuseEvent(client, ref, { actor: run.actor, seq: seq + 1 }, objection);
      if (client.events.judge(run.count, seq === 0 ? run.actor : undefined, this.#core.now()) !== "take") return;
    }
    const group = known ?? (this.#mayCreate(client) ? this.#core.add(decodeGroupKey(ref.key), ref) : undefined);
    if (group !== undefined) this.#core.load(group, () => this.#apply(client, group, message, run));
  }

  #objection(group: Group | undefined, ref: GroupRef, run: Run): Objection | undefined {
    const { clockSkewMaxMs, actorsPerGroupMax } = this.#core.limits;
    if (group !== undefined && group.typeName !== ref.type)
      return { cause: "invalid", reason: `it is of type ${group.typeName}, not ${ref.type}` };
    // Without the code a malformed event would be passed on, and end the links between members.
    if (!this.#environment.isKnownType(ref.type)) return { cause: "unavailable", reason: unknownType(ref) };
    if (group?.vector.get(run.actor) === 0 && group.vector.size >= ACTORS_PART * actorsPerGroupMax) {
      return { cause: "unavailable", reason: "it has too many actors (actorsPerGroupMax)" };
    }
    const time = run.timeOf(run.count - 1);
    if (time <= hybridTime(this.#core.wallNow() + clockSkewMaxMs)) return undefined;
    // Where the group's own clock is that far ahead, every writer has to follow it.
    if (time <= (group?.meta().time ?? 0) + run.count * CLOCK_STEPS_PER_MS) return undefined;
    return { cause: "clock", reason: `the client's clock is over ${clockSkewMaxMs} ms ahead (clockSkewMaxMs)` };
  }

  #apply(client: Client, group: Group, { group: ref, wants }: Events, run: Run): void {
    try {
      if (group.server?.receive(run, client.id, false).isNew === true) client.counts.events += run.count;
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      const event = { actor: run.actor, seq: group.vector.get(run.actor) + 1 };
      return this.#refuseEvent(client, ref, event, { cause: "invalid", reason: error.message });
    }
    this.#core.watch.received(group, run.bytes.length);
    if (wants !== "nothing") this.#environment.acknowledgements.answer(client, group, run, wants === "durable");
  }

  #refuseEvent(client: Client, ref: GroupRef, event: Dot, objection: Objection): void {
    client.reply(encodeMessage({ kind: "refusal", key: ref.key, epoch: ref.epoch, ...event, ...objection }), ref.key);
    this.#refuse(client, ref, objection.reason);
  }

  #refuse(client: Client, { key }: GroupRef, reason: string): void {
    client.tell({ kind: "access", level: "refused", selection: key });
    const what = `a write of user ${JSON.stringify(client.user)} to group ${formatGroupId(decodeGroupKey(key))}`;
    this.#environment.notice("WRITE_REFUSED", `refused ${what}: ${reason}`, client);
  }

  /** Counts against each user of the client, so that adding a credential does not lift the limit. */
  #mayCreate(client: Client): boolean {
    const now = this.#core.now();
    const max = this.#core.limits.clientNewGroupsPerMinuteMax;
    for (const [user, { usedAt }] of this.#creations) {
      if (now - usedAt < MINUTE_MS) break;
      this.#creations.delete(user);
    }
    return client.login.rights.every(({ user }) => {
      const bucket = this.#creations.get(user.id)?.bucket ?? new Bucket(max / MINUTE_MS, max);
      this.#creations.delete(user.id);
      this.#creations.set(user.id, { bucket, usedAt: now });
      return bucket.take(1, now);
    });
  }
}

function unknownType({ type }: GroupRef): string {
  return `the server has no code of type ${type}; add it to its option types`;
}

/** What a client claims to know, without the events that are not known here. */
export function commonPart(claimed: VersionVector, known: VersionVector): VersionVector {
  const common = new VersionVector();
  for (const [actor, seq] of claimed) if (known.get(actor) > 0) common.set(actor, Math.min(seq, known.get(actor)));
  return common;
}
