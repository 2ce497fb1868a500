// Enforces `userGroupBytesMax`.
import { type AnyCrdtType, Growth, type Stamp, onlyRemoves, rebaserOf } from "@coppice/crdt";
import { eventsOf } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import type { GroupEngine } from "../../core/group/engine.ts";

/** A group that was within the limit is not encoded again before writes of this fraction of the limit. */
const TOLERANCE = 1 / 16;
/** An edit that keeps the size of a value can still add this much metadata, such as the times of a row's fields. */
const METADATA_BYTES_MAX = 64;
/** Measuring the events of one run may encode this many bytes, and a multiple of their own size. */
const WORK_BYTES = 4 * 1024 * 1024;
const WORK_FACTOR = 8;

type SizedEvent = Stamp & { readonly delta: Uint8Array };

export function isBuiltIn(type: AnyCrdtType): boolean {
  return "nesting" in type && rebaserOf(type) !== undefined;
}

/** An engine's estimate counts overwritten values too, so a group that seems full is encoded to find its size. */
export class GroupSizes {
  readonly #bytesMax: number;
  readonly #measured = new WeakMap<GroupEngine, { readonly version: number; readonly bytes: number }>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** An encrypted write may be a checkpoint, which replaces earlier writes. Only a copy of the state shows whether it does. */
  fitsAsCheckpoint(engine: GroupEngine, run: Run, charge: (bytes: number) => void): boolean {
    if (engine.typeName !== "sealed" || engine.hasUnknownType) return false;
    const { type, vector } = engine;
    const before = type.encode(engine.state);
    const copy: unknown = type.decode(before);
    charge(before.length);
    for (const event of eventsOf(run)) if (!vector.covers(event.actor, event.seq)) type.apply(copy, event.delta, event);
    return type.encode(copy).length <= Math.max(this.#bytesMax, before.length);
  }

  /** Whether a group is known to have room for so many bytes, without encoding it. */
  seemsToFit(engine: GroupEngine, bytes: number): boolean {
    const max = this.#bytesMax;
    if (engine.bytes + bytes <= max) return true;
    const measured = bytes > max ? undefined : this.#measured.get(engine);
    return measured !== undefined && measured.bytes <= max && engine.bytes + bytes <= measured.bytes + max * TOLERANCE;
  }

  /** Whether a group may grow by so many bytes. `charge` is called with the size of a state that had to be encoded. */
  hasRoom(engine: GroupEngine, bytes: number, charge?: (bytes: number) => void): boolean {
    const max = this.#bytesMax;
    if (bytes > max) return false;
    if (this.seemsToFit(engine, bytes)) return true;
    const size = this.measure(engine, charge);
    return size + bytes <= max * (size <= max ? 1 + TOLERANCE : 1);
  }

  /**
   * Returns a function that decides for consecutive events whether each has room after the earlier ones. Near the limit, an
   * event of a built-in type counts with what it adds, less what it replaces.
   */
  admission(engine: GroupEngine, charge?: (bytes: number) => void): (event: SizedEvent) => boolean {
    const { type, state } = engine;
    const unmeasured: SizedEvent[] = [];
    let growth: Growth | undefined;
    let [total, credit] = [0, WORK_BYTES];
    return (event) => {
      const isRemoval = rebaserOf(type)?.onlyDeletes?.(event.delta) ?? onlyRemoves(state, event.delta, event);
      let added = isRemoval ? 0 : event.delta.length;
      total += added;
      unmeasured.push(event);
      if (isRemoval || this.seemsToFit(engine, total)) return true;
      for (const each of isBuiltIn(type) ? unmeasured.splice(0) : []) {
        if (credit < 0) break;
        const [before, after] = (growth ??= new Growth(state)).apply(each.delta, each);
        const counted = onlyRemoves(state, each.delta, each) ? 0 : each.delta.length;
        const measured = Math.min(counted, after - before);
        total += measured - counted;
        if (each === event) added = measured;
        credit += WORK_FACTOR * each.delta.length - before - after;
        charge?.(before + after);
      }
      if (added <= 0 || total <= 0) return true;
      if (added > Math.min(METADATA_BYTES_MAX, event.delta.length / 2)) return this.hasRoom(engine, total, charge);
      // Metadata has a tolerance of its own, so that a full group stays editable and still bounded.
      const room = this.#bytesMax * (1 + 2 * TOLERANCE) - total;
      return engine.bytes <= room || this.measure(engine, charge) <= room;
    };
  }

  measure(engine: GroupEngine, charge?: (bytes: number) => void): number {
    let measured = this.#measured.get(engine);
    if (measured?.version !== engine.version) {
      measured = { version: engine.version, bytes: engine.snapshot()?.body.length ?? engine.bytes };
      this.#measured.set(engine, measured);
      charge?.(measured.bytes);
    }
    return measured.bytes;
  }
}
