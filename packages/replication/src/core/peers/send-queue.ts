// The messages that wait for one link, and the order in which they leave.
import { FRAGMENT_BYTES, type FragmentStart, fragmentOf, packFrame, packFrames, packShared } from "../wire/frames.ts";
import { subjectsOf } from "../wire/subjects.ts";
import { Overtaking, PASSING_BYTES_MAX, type Queued } from "./overtaking.ts";

/** A job should not arrive before its file on a line that carries the file within this time. */
const PASSING_DELAY_MS = 500;

/** Hands a frame to the transport; false when that wants no more. */
export type Send = (frame: Uint8Array) => boolean;

/** The messages that were queued between two flushes. */
interface Tick {
  /** The position behind its last message. */
  readonly end: number;
  readonly hasLostWrite: boolean;
  /** From when its writes may pass. */
  readonly passesAt: number;
}

/**
 * Messages leave in order while the transport takes them. What it does not take is the *backlog*. Whenever the transport has
 * room again, the small messages that do not depend on the backlog go first; see `Overtaking`. Large messages leave in
 * fragments, one message at a time. A receiver accepts other messages between two fragments.
 */
export class SendQueue {
  /** Larger messages travel in fragments of this size. */
  fragmentBytes: number = FRAGMENT_BYTES;
  /** Of the messages that can be resumed; see `KeptMessages` and `ResumableRuns`. */
  declare starts: WeakMap<Uint8Array, FragmentStart> | undefined;
  /** Whether the transport takes nothing until it reports `drained`. */
  isBlocked = false;
  /**
   * A credential has passed the backlog. If it is another user's, the writes there would count as that user's. So the backlog
   * waits until the client resets this, or clears the queue.
   */
  awaitsLogin = false;
  /** Whether a message of this tick was dropped. */
  hasLostWrite = false;
  /** Of the messages that have not left completely. */
  bytes = 0;
  /** The position of the first message that has not left. */
  head = 0;
  /** From the position `#base` on. Those that have left are undefined. */
  #messages: (Uint8Array | undefined)[] = [];
  #base = 0;
  /** The next fragment of the message at the head. */
  #fragment: FragmentStart | undefined;
  #fragmentIds = 0;
  /** The bytes that were queued in this tick, and those since the transport last took a frame. */
  #tickBytes = 0;
  #newBytes = 0;
  /** Exists while there is a backlog. */
  #backlog: Backlog | undefined;

  /** The position of the next message. */
  get end(): number {
    return this.#base + this.#messages.length;
  }

  get isEmpty(): boolean {
    return this.bytes === 0 && this.#backlog === undefined;
  }

  /** Whether a part of a message has left. */
  get isFragmenting(): boolean {
    return this.#fragment !== undefined;
  }

  /** The message at the head. */
  get first(): Uint8Array | undefined {
    return this.#at(this.head);
  }

  /** How many of its fragments have left, on this link or an earlier one. */
  get sentFragments(): number {
    return this.#fragment?.index ?? 0;
  }

  push(message: Uint8Array): void {
    this.#messages.push(message);
    this.bytes += message.length;
    this.#tickBytes += message.length;
    this.#newBytes += message.length;
  }

  /** How many more bytes about a group would pass the backlog at the next turn. */
  roomBeside(key: string): number {
    const backlog = this.#backlog;
    if (backlog === undefined || backlog.judged <= this.head || backlog.overtaking.holds(key, this.head)) return 0;
    return this.#passingBytesMax - this.#newBytes;
  }

  /** Whether that turn is the next flush. */
  get isTurnToPass(): boolean {
    return !this.isBlocked && this.#backlog?.isDue === false;
  }

  get #passingBytesMax(): number {
    return Math.min(PASSING_BYTES_MAX, this.fragmentBytes);
  }

  clear(): void {
    this.head = this.#base = this.end;
    this.#messages = [];
    this.bytes = this.#tickBytes = this.#newBytes = 0;
    this.#fragment = this.#backlog = undefined;
    this.awaitsLogin = this.hasLostWrite = false;
  }

  /**
   * Ends a tick, and sends what the transport takes. `passed` is called for each message that leaves ahead of its turn. With `now`, a
   * write does that only after {@link PASSING_DELAY_MS}.
   */
  flush(send: Send, passed: (queued: Queued, subjects: readonly string[]) => void, now?: () => number): void {
    if (this.#backlog === undefined && !this.isBlocked && this.bytes <= this.fragmentBytes) {
      const messages = this.#messages as Uint8Array[];
      this.clear();
      for (const frame of packShared(messages, this.#nextId)) this.#send(send, frame);
      return;
    }
    const hasWaited = this.#backlog !== undefined;
    const backlog = (this.#backlog ??= new Backlog(this.#passingBytesMax));
    const time = now?.() ?? Infinity;
    if (this.#tickBytes > 0)
      backlog.ticks.push({ end: this.end, hasLostWrite: this.hasLostWrite, passesAt: time + PASSING_DELAY_MS });
    [this.#tickBytes, this.hasLostWrite] = [0, false];
    if (this.isBlocked) return;
    this.#newBytes = 0;
    const isLong = this.bytes > this.fragmentBytes;
    if (this.awaitsLogin || (hasWaited && isLong && !backlog.isDue)) this.#overtake(backlog, time, passed);
    while (!this.isBlocked) {
      const ahead = backlog.frames.shift();
      const frame = ahead ?? (this.awaitsLogin ? undefined : this.#nextFrame());
      if (frame === undefined) break;
      backlog.isDue = ahead !== undefined;
      this.#send(send, frame);
    }
    if (this.bytes + backlog.frames.length === 0) this.clear();
    else this.#compact();
  }

  #send(send: Send, frame: Uint8Array): void {
    if (!send(frame)) this.isBlocked = true;
  }

  readonly #nextId = (): number => this.#fragmentIds++;

  /** Judges the ticks in their order, until about a fragment's worth of messages passes. */
  #overtake(backlog: Backlog, time: number, passed: (queued: Queued, subjects: readonly string[]) => void): void {
    const passing: Uint8Array[] = [];
    const bytesBefore = this.bytes;
    backlog.overtaking.beginTurn(this.head);
    while (bytesBefore - this.bytes < 2 * PASSING_BYTES_MAX) {
      const tick = backlog.ticks[0];
      if (tick === undefined) break;
      const messages = this.#between(backlog.judged, tick.end);
      if (time < tick.passesAt && messages.some(({ message }) => this.#isSmallWrite(message))) break;
      backlog.ticks.shift();
      for (const queued of backlog.overtaking.choose(messages, tick.hasLostWrite)) {
        if (queued.rank === "login" && queued.position > this.head) this.awaitsLogin = true;
        this.#remove(queued.position);
        passing.push(queued.message);
        passed(queued, queued.names);
      }
      backlog.judged = tick.end;
    }
    backlog.frames.push(...packFrames(passing, this.#nextId));
  }

  #isSmallWrite(message: Uint8Array): boolean {
    return message.length <= this.#passingBytesMax && subjectsOf(message).rank === "write";
  }

  #between(from: number, to: number): Queued[] {
    const found: Queued[] = [];
    for (let position = Math.max(from, this.head); position < to; position++)
      found.push({ position, message: this.#at(position) as Uint8Array });
    return found;
  }

  /** The last fragment takes the next messages along, so that a relay forwards the parts of a transaction in one tick. */
  #nextFrame(): Uint8Array | undefined {
    const first = this.#at(this.head);
    if (first === undefined) return undefined;
    const fragment = first.length > this.fragmentBytes ? this.#nextFragment(first) : undefined;
    return packFrame(fragment, (room) => {
      const message = this.#at(this.head);
      if (message === undefined || message.length > Math.min(room, this.fragmentBytes)) return undefined;
      this.#remove(this.head);
      return message;
    });
  }

  #nextFragment(message: Uint8Array): Uint8Array {
    const start = this.#fragment ?? this.starts?.get(message) ?? { id: this.#nextId(), index: 0 };
    const last = Math.ceil(message.length / this.fragmentBytes) - 1;
    // A peer may name more fragments than the message has.
    const [id, index] = [start.id, Math.min(start.index, last)];
    if (index === last) this.#remove(this.head);
    else this.#fragment = { id, index: index + 1 };
    return fragmentOf(message, { id, index }, this.fragmentBytes);
  }

  #at(position: number): Uint8Array | undefined {
    return this.#messages[position - this.#base];
  }

  #remove(position: number): void {
    this.bytes -= (this.#at(position) as Uint8Array).length;
    this.#messages[position - this.#base] = undefined;
    if (position === this.head) this.#fragment = undefined;
    while (this.head < this.end && this.#at(this.head) === undefined) this.head++;
  }

  /** A link may never be without a backlog, so what has left is forgotten here, too. */
  #compact(): void {
    if (this.head - this.#base <= this.#messages.length / 2) return;
    this.#messages = this.#messages.slice(this.head - this.#base);
    this.#base = this.head;
    this.#backlog?.forget(this.head);
  }
}

/** What a queue needs only while the transport does not take everything. */
class Backlog {
  readonly overtaking: Overtaking;
  /** The ticks that are not judged yet, and the position at which the first begins. */
  ticks: Tick[] = [];
  judged = 0;
  /** Frames of messages that have passed, until the transport takes them. */
  readonly frames: Uint8Array[] = [];
  /** Whether the last frame has passed the backlog. Then it is the backlog's turn, so that it cannot starve. */
  isDue = false;

  constructor(passingBytesMax: number) {
    this.overtaking = new Overtaking(passingBytesMax);
  }

  forget(head: number): void {
    this.ticks = this.ticks.filter(({ end }) => end > head);
    this.overtaking.forget(head);
  }
}
