// Turns what the inner type writes into boxes, and decides which of them are checkpoints.
import type { Actor } from "../actor.ts";
import type { Dot } from "../dotted-version-vector.ts";
import { Writer } from "../codec.ts";
import type { DocumentWatcher, Transaction } from "../type.ts";
import { VersionVector } from "../vector.ts";
import { addBox } from "./box-set.ts";
import { overheadBytes } from "./box.ts";
import type { Opened } from "./opened.ts";

/** A smaller tail of changes is not worth a checkpoint. */
export const TAIL_BYTES_MIN: number = 32 * 1024;
/** Bounds the time that a write takes, and keeps it well below what a server accepts from a client by default. */
const CHECKPOINT_BYTES_MAX = 4 * 1024 * 1024;
const LOCKED = "some writes cannot be decrypted, and are kept but not shown; add their key";
const DISPUTED = "another device has the keys in the opposite order; put the newest first, and reseal";
const NOTHING = new Uint8Array(0);

/** The inner type writes into a buffer, never into the engine's delta. Without a call of `settle`, nothing is sent. */
export class BoxWriter {
  readonly delta: Writer = new Writer();
  readonly touched: Set<string> = new Set();
  /** The time of the write in the buffer. */
  time = 0;
  /** While true, changes that the inner type has made by itself are held back. */
  isQuiet = false;
  /** Whether an older key has caused a checkpoint already. */
  hasRotated = false;
  /** Whether the next box must be a checkpoint, even without a delta. */
  isResealing = false;
  declare tailBytesMin: number;
  /** Why the last checkpoint that was due was not made. */
  declare obstacle: string | undefined;
  /** The inner delta of the last box, if that was too large to be sent. */
  declare oversize: Uint8Array | undefined;
  declare watcher: DocumentWatcher | undefined;
  readonly #opened: Opened;
  /** From 1.25 to 1.5, so that writers who work together rarely make checkpoints at the same time. */
  #patience: number | undefined;
  /** The tail at which a state that was too large is encoded again. */
  #retryAtBytes = 0;
  /** The transaction, and so the tick, of the last checkpoint. */
  #checkpointIn: Transaction | undefined;
  readonly #reported = new Set<string>();

  constructor(opened: Opened) {
    this.#opened = opened;
  }

  get overheadBytes(): number {
    return overheadBytes(this.#opened.frontier.size);
  }

  /** The transaction for the inner type. */
  within(outer: Transaction): Transaction {
    return new InnerTransaction(this, outer);
  }

  /** Empties the buffer. A document cannot roll back: its change comes again, but its keys do not. */
  rollBack(): void {
    this.delta.reset();
    if (this.#opened.type.settle === undefined) this.touched.clear();
    this.#opened.restore();
  }

  /** Emits one box with what the inner type has written, if anything. */
  settle(outer: Transaction, bytesMax: number): void {
    const { type, state } = this.#opened;
    if (this.#opened.isDisputed) this.#report(DISPUTED);
    if (this.#opened.locked > 0) this.#report(LOCKED);
    if (this.delta.length === 0) {
      this.time = outer.time;
      if (!this.isQuiet) type.settle?.(state, this.within(outer));
      if (this.delta.length === 0 && !this.isResealing) return;
    }
    const body = this.#checkpointBody(outer, bytesMax);
    this.isResealing = false;
    this.oversize = this.delta.length + this.overheadBytes > bytesMax ? this.delta.take() : undefined;
    if (this.delta.length > 0 || body !== undefined) this.emit(outer, body);
  }

  #report(message: string): void {
    if (this.watcher?.notice === undefined || this.#reported.has(message)) return;
    this.#reported.add(message);
    this.watcher.notice("NO_KEY", message);
  }

  #isCheckpointDue(outer: Transaction): boolean {
    const { tailBytes, boxes, underOldKeys, keys, isDisputed } = this.#opened;
    if (this.#checkpointIn === outer || tailBytes < this.#retryAtBytes) return false;
    let largest = 0;
    for (const { bytes } of boxes.checkpoints) largest = Math.max(largest, bytes.length);
    // A device that goes on with the old key must not turn every write of the others into a large checkpoint.
    const mayRotate = !this.hasRotated || largest < this.tailBytesMin / 8;
    // In a dispute, the first key may be the retired one.
    if (underOldKeys !== undefined && mayRotate && !isDisputed) return true;
    this.#patience ??= 1.25 + keys.cipher.random() / 4;
    return tailBytes > this.#patience * Math.max(this.tailBytesMin, largest);
  }

  #checkpointBody(outer: Transaction, bytesMax: number): Uint8Array | undefined {
    const opened = this.#opened;
    if (!(this.isResealing || this.#isCheckpointDue(outer)) || !opened.canFollow(outer.actor, outer.seq))
      return undefined;
    const body = opened.type.encode(opened.state);
    const bytes = body.length + this.delta.length + overheadBytes(opened.frontier.size + opened.vector.size + 1);
    const max = Math.min(bytesMax, CHECKPOINT_BYTES_MAX);
    this.#checkpointIn = outer;
    this.#patience = undefined;
    this.#retryAtBytes = bytes > max ? opened.tailBytes + bytes : 0;
    if (bytes <= max) {
      this.obstacle = undefined;
      this.hasRotated ||= opened.underOldKeys !== undefined;
      return body;
    }
    const obstacle = `the group cannot be compacted or resealed: it has ${bytes} bytes, over the limit of ${max}; divide or partition it`;
    if (this.obstacle === undefined) this.watcher?.notice?.("LIMIT_EXCEEDED", obstacle);
    this.obstacle = obstacle;
    return undefined;
  }

  /** Seals the buffer. This is the only place that writes to the engine's delta. With `body`, the box is a checkpoint. */
  emit(outer: Transaction, body?: Uint8Array): void {
    const opened = this.#opened;
    const { boxes, vector, frontier, tailBytes, underOldKeys, keys } = opened;
    const follows = new VersionVector();
    for (const [actor, seq] of frontier) if (actor !== outer.actor) follows.set(actor, seq);
    const content = { time: this.time, follows, delta: this.delta.peek(), body: body ?? NOTHING };
    const box = keys.seal(outer, content, body && vector.clone());
    outer.delta.raw(box.bytes);
    for (const key of this.touched) outer.touched?.add(key);
    const { checkpoints, changes } = boxes;
    const { length } = changes;
    addBox(boxes, box);
    // The engine takes back the box of a client that may only read, and one that it has to divide.
    outer.onRollback(() => {
      changes.length = length;
      Object.assign(boxes, { checkpoints, changes });
    });
    const key = keys.list[0];
    if (opened.canFollow(box.actor, box.seq)) {
      outer.onRollback(() => {
        vector.set(box.actor, box.seq - 1);
        Object.assign(opened, { frontier, tailBytes, underOldKeys });
      });
      opened.frontier = new Map();
      if (body !== undefined) opened.tailBytes = 0;
      opened.follow({ box, follows, key });
    } else {
      // An editor cannot be refused. Its change applies only once, so the box may open later although the document has it.
      outer.onRollback(opened.wait({ ...content, delta: this.delta.take(), box, key }));
    }
    this.delta.reset();
    if (this.touched.size > 0) this.touched.clear();
  }
}

/** Has the stamp of the engine's transaction, and the writer's buffer. */
class InnerTransaction implements Transaction {
  declare readonly delta: Writer;
  readonly #writer: BoxWriter;
  readonly #outer: Transaction;

  constructor(writer: BoxWriter, outer: Transaction) {
    this.delta = writer.delta;
    this.#writer = writer;
    this.#outer = outer;
  }

  get actor(): Actor {
    return this.#outer.actor;
  }

  get seq(): number {
    return this.#outer.seq;
  }

  get time(): number {
    return this.#outer.time;
  }

  get serial(): number {
    return this.#outer.serial;
  }

  get scratch(): unknown {
    return this.#outer.scratch;
  }

  set scratch(scratch: unknown) {
    this.#outer.scratch = scratch;
  }

  get touched(): Set<string> | undefined {
    return this.#outer.touched && this.#writer.touched;
  }

  needs(event: Dot, isUndone?: boolean): void {
    this.#outer.needs?.(event, isUndone);
  }

  begin(): void {
    const [outer, writer] = [this.#outer, this.#writer];
    outer.begin();
    writer.time = outer.time;
    writer.isQuiet = false;
    if (this.delta.length === 0) outer.onRollback(rollBack, writer);
  }

  get unconfirmedFrom(): number | undefined {
    return this.#outer.unconfirmedFrom;
  }

  replaces(path: readonly string[]): void {
    this.#outer.replaces?.(path);
  }

  repeated(delta: Writer, bytes: number): void {
    this.#outer.repeated?.(delta, bytes);
  }

  checkMembership(from?: Actor): void {
    this.#outer.checkMembership?.(from);
  }

  onRollback<A, B, C>(undo: (first: A, second: B, third: C) => void, first?: A, second?: B, third?: C): void {
    this.#outer.onRollback(undo, first, second, third);
  }
}

function rollBack(writer: BoxWriter): void {
  writer.rollBack();
}
