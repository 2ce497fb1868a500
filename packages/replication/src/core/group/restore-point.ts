// Rebuilds the state of a custom type that has thrown halfway. The project's own types apply all of an update or none of it.
import { type AnyCrdtType, type Stamp, Writer, isCustomType } from "@coppice/crdt";
import { equals } from "uint8arrays/equals";
import { type Run, RunWalk } from "../events/run.ts";
import { reviveUnknown, unknownType } from "./unknown-type.ts";

/** Fewer bytes of events are not worth another encoding of the state. */
const LOG_BYTES_MIN = 16 * 1024;
/** The memory of a kept event without its delta. */
const EVENT_BYTES = 256;

/**
 * An encoded state and the events since, as in the storage. They are kept in memory, because the storage lacks the events that
 * await their commit, and because open handles cannot wait for a read.
 */
export class RestorePoint {
  readonly #type: AnyCrdtType;
  readonly #base: Uint8Array;
  readonly #events: { delta: Uint8Array; at: Stamp }[] = [];
  #room: number;

  /** Undefined for a type that needs none. */
  static of(type: AnyCrdtType, state: unknown): RestorePoint | undefined {
    if (type.apply === unknownType.apply || !isCustomType(type)) return undefined;
    try {
      return new RestorePoint(type, new Uint8Array(type.encode(state)));
    } catch {
      // The next snapshot reports this. The journal works without it.
      return undefined;
    }
  }

  private constructor(type: AnyCrdtType, base: Uint8Array) {
    this.#type = type;
    this.#base = base;
    this.#room = Math.max(LOG_BYTES_MIN, 2 * base.length);
  }

  /** Whether the events have outgrown the state. */
  get isFull(): boolean {
    return this.#room < 0;
  }

  /** Keeps the events of a run from index `from` up to `to`. */
  add(run: Run, from: number, to: number): void {
    for (const walk = new RunWalk(run, from, to); walk.next();) {
      const { actor, seq, time, bytes, start, end } = walk;
      this.#events.push({ delta: new Uint8Array(bytes.subarray(start, end)), at: { actor, seq, time } });
      this.#room -= EVENT_BYTES + end - start;
    }
  }

  /** Returns the state that the accepted events make. That is `live` if it is intact, since the program may hold parts of it. */
  restore(live: unknown): unknown {
    const type = this.#type;
    // A state may keep the bytes that it was decoded from, and change them.
    const restored = reviveUnknown(type, { base: this.#base.slice(), events: this.#events });
    const bytesOf = (state: unknown): Uint8Array => {
      const writer = new Writer();
      type.canonical(state, writer);
      // The encoding of a live document differs from that of its copy.
      if (type.watch === undefined) writer.raw(type.encode(state));
      return writer.take();
    };
    try {
      return equals(bytesOf(live), bytesOf(restored)) ? live : restored;
    } catch {
      return restored;
    }
  }
}
