import { Reader } from "../codec.ts";
import type { EventWalk } from "../type.ts";
import { applyOperations, ensureChild } from "./apply.ts";
import { Increment, applyIncrement } from "./counter.ts";
import { OP_CHILD } from "./delta.ts";
import { NO_NUMBERS, readKey, readNthKey } from "./delta-reader.ts";
import { SHAPE_COUNTER, SHAPE_MAP, SHAPE_REGISTER, shapeOf } from "./kinds.ts";
import { applyWrite, isAlone, readStored } from "./register.ts";
import type { KernelState } from "./state.ts";
import { type CounterStore, type MapStore, RegisterStore, type Stored, markKey } from "./store.ts";

/** What a write begins with that overwrites nothing of others. */
const OVERWRITES_NOTHING = 1;

/** Read into and applied at once, so one serves all events. */
const increment = /* @__PURE__ */ new Increment();

/** Applies the events of a walk; see `CrdtType.applyAll`. */
export function applyEvents(state: KernelState, events: EventWalk, touched?: Set<string>): void {
  const reader = new Reader(events.bytes);
  const usual = new UsualEvents(state, events, reader, touched);
  while (events.next()) {
    if (usual.apply()) continue;
    reader.move(events.start, events.end);
    applyOperations(state, reader, events, touched);
  }
}

/**
 * Nearly every event is one increment of the group's counter, or of one under a key of its map, or writes there that
 * overwrite nothing of other actors. Such an event is applied without the columns of `Operations`.
 */
class UsualEvents {
  readonly #state: KernelState;
  readonly #events: EventWalk;
  readonly #reader: Reader;
  readonly #touched: Set<string> | undefined;
  /** The state's index of the actor; known with the first event that is sound. */
  #actor = -1;

  constructor(state: KernelState, events: EventWalk, reader: Reader, touched: Set<string> | undefined) {
    this.#state = state;
    this.#events = events;
    this.#reader = reader;
    this.#touched = touched;
  }

  /** Applies the current event, if it is a usual one. Throws `MALFORMED`; then, as when it is not, nothing is changed. */
  apply(): boolean {
    const { root } = this.#state;
    this.#reader.move(this.#events.start, this.#events.end);
    if (root.shape === SHAPE_COUNTER) return this.#count(root, root.kind);
    if (root.shape !== SHAPE_MAP) return false;
    const kind = this.#reader.byte() - OP_CHILD;
    const shape = shapeOf(kind);
    if (shape === SHAPE_REGISTER) return this.#write(root, kind);
    return shape === SHAPE_COUNTER && this.#countIn(root, readKey(this.#reader), kind);
  }

  #write(map: MapStore, kind: number): boolean {
    const key = map.children.size === 0 ? readNthKey(this.#reader, 0) : readKey(this.#reader);
    if (this.#reader.byte() !== OVERWRITES_NOTHING) return false;
    const value = readStored(this.#reader);
    if (this.#reader.left > 0) return this.#writeMany(map, kind, [key, value]);
    this.#put(map, key, kind, value);
    return true;
  }

  /** `read`: keys and values in turns. */
  #writeMany(map: MapStore, kind: number, read: Stored[]): boolean {
    const reader = this.#reader;
    while (reader.left > 0) {
      if (reader.byte() !== OP_CHILD + kind) return false;
      const key = readNthKey(reader, read.length >> 1);
      if (reader.byte() !== OVERWRITES_NOTHING) return false;
      read.push(key, readStored(reader));
    }
    for (let at = 0; at < read.length; at += 2) this.#put(map, read[at] as string, kind, read[at + 1]);
    return true;
  }

  #put(map: MapStore, key: string, kind: number, value: Stored): void {
    const events = this.#events;
    const actor = this.#own();
    const first = map.children.get(key);
    if (first === undefined) map.put(key, new RegisterStore(kind, actor, events, value));
    else this.#overwrite(ensureChild(map, key, kind, first) as RegisterStore, actor, value);
    markKey(map, key);
    this.#touched?.add(key);
  }

  #overwrite(register: RegisterStore, actor: number, value: Stored): void {
    // A dot would be an object for each event.
    if (isAlone(register, actor)) return register.assign(actor, this.#events, value, undefined);
    const { seq, time } = this.#events;
    applyWrite(register, this.#state.actors, { actor, seq, time, value }, NO_NUMBERS, NO_NUMBERS);
  }

  #countIn(map: MapStore, key: string, kind: number): boolean {
    if (!this.#isIncrement(kind)) return false;
    applyIncrement(ensureChild(map, key, kind) as CounterStore, this.#own(), this.#events.seq, increment);
    markKey(map, key);
    this.#touched?.add(key);
    return true;
  }

  #count(counter: CounterStore, kind: number): boolean {
    if (!this.#isIncrement(kind)) return false;
    applyIncrement(counter, this.#own(), this.#events.seq, increment);
    return true;
  }

  /** Whether one increment is all there is. */
  #isIncrement(kind: number): boolean {
    increment.read(this.#reader, kind, this.#events.seq);
    return this.#reader.left === 0;
  }

  #own(): number {
    if (this.#actor < 0) this.#actor = this.#state.actors.intern(this.#events.actor);
    return this.#actor;
  }
}
