// When the events of one group had arrived.
import { type Actor, VersionVector } from "@coppice/crdt";
import { decodeJson, encodeJson } from "../../basics/bytes.ts";

const FORMAT = 1;

/** By the time `at`, these events were here. `events` has only the actors that have written since the mark before. */
interface Mark {
  at: number;
  readonly events: Record<Actor, number>;
  /** The keys whose latest event is among these, and has only removed a part of the value. */
  keys?: string[] | undefined;
}

type Stored = [format: number, clockId: string, epoch: number, total: number, marks: Mark[], hasParts?: boolean | null];

/**
 * A *mark* pairs a time of this node with the version vector that a group had then. A key is older than a mark if that vector has all
 * writes of its value, and no later mark names it. So ages do not depend on the clocks of writers, and counters, which store no times,
 * have an age too.
 */
export class Marks {
  readonly epoch: number;
  /** Whether any value has had parts, which the state stops showing once they are removed. Undefined until the state was seen. */
  hasParts: boolean | undefined;
  /** The number of events at the latest mark. */
  #total: number;
  /** The oldest first. */
  #marks: Mark[];

  constructor(epoch: number, total: number = 0, marks: Mark[] = []) {
    this.epoch = epoch;
    this.#total = total;
    this.#marks = marks;
  }

  /** Undefined if the bytes are of another format, or their times of another clock. The keys then begin a new lifetime. */
  static decode(bytes: Uint8Array, clockId: string): Marks | undefined {
    try {
      const [format, id, epoch, total, marks, hasParts] = decodeJson(bytes) as Stored;
      if (format !== FORMAT || id !== clockId) return undefined;
      return Object.assign(new Marks(epoch, total, marks), { hasParts: hasParts ?? undefined });
    } catch {
      return undefined;
    }
  }

  encode(clockId: string): Uint8Array {
    return encodeJson([FORMAT, clockId, this.epoch, this.#total, this.#marks, this.hasParts]);
  }

  get oldestAt(): number | undefined {
    return this.#marks[0]?.at;
  }

  get latestAt(): number | undefined {
    return this.#marks.at(-1)?.at;
  }

  /** Whether the group is as it was at the latest mark. */
  describes({ epoch, vector }: { readonly epoch: number; readonly vector: VersionVector }): boolean {
    return epoch === this.epoch && vector.total() === this.#total;
  }

  /** The marks within one step become one, with the latest of their times. Returns whether the vector has new events. */
  add(vector: VersionVector, at: number, stepMs: number, keys: ReadonlySet<string>): boolean {
    const ahead = vector.aheadOf(this.versionAt(Infinity));
    this.#total = vector.total();
    if (ahead.length === 0) return false;
    let mark = this.#marks.at(-1);
    if (mark === undefined || Math.floor(at / stepMs) > Math.floor(mark.at / stepMs)) {
      mark = { at, events: {} };
      this.#marks.push(mark);
    }
    mark.at = Math.max(mark.at, at);
    for (const actor of ahead) mark.events[actor] = vector.get(actor);
    if (keys.size === 0) return true;
    for (const each of this.#marks) each.keys = each.keys?.filter((key) => !keys.has(key));
    mark.keys = [...(mark.keys ?? []), ...keys];
    return true;
  }

  /** Begins all lifetimes again. */
  postpone(at: number): void {
    if (this.latestAt === undefined) return;
    const keys = this.#marks.flatMap((mark) => mark.keys ?? []);
    this.#marks = [{ at: Math.max(at, this.latestAt), events: this.versionAt(Infinity).toJSON(), keys }];
  }

  /** The keys that a removal has refreshed after a time. */
  refreshedAfter(time: number): Set<string> {
    return new Set(this.#marks.flatMap(({ at, keys = [] }) => (at > time ? keys : [])));
  }

  /** The group has no keys at this version. */
  finish(vector: VersionVector): void {
    this.#total = vector.total();
    this.#marks = [];
  }

  /** The events that were here by a time. */
  versionAt(time: number): VersionVector {
    const version = new VersionVector();
    for (const { at, events } of this.#marks) {
      if (at <= time) for (const [actor, seq] of Object.entries(events)) version.set(actor as Actor, seq);
    }
    return version;
  }

  /** Drops the marks up to a time. The next one takes over their events, of which younger keys may still consist in part. */
  dropUntil(time: number): void {
    const [next, ...later] = this.#marks.filter(({ at }) => at > time);
    this.#marks = next === undefined ? [] : [{ ...next, events: this.versionAt(next.at).toJSON() }, ...later];
  }
}
