// Decrypts boxes into the state of the inner type, in the order that their contents state.
import type { Actor } from "../actor.ts";
import { isCustomType } from "../rebase/rebaser.ts";
import type { AnyCrdtType } from "../type.ts";
import { VersionVector } from "../vector.ts";
import { type BoxSet, boxesOf } from "./box-set.ts";
import { type Box, type BoxKeys, type Checkpoint, type OpenBox, isCheckpoint, replaces } from "./box.ts";
import { BoxWriter } from "./box-writer.ts";

/**
 * The decrypted state of a group. It has a vector of its own, of the boxes that are open: the engine's vectors and
 * dependencies are not authenticated, so they decide nothing here.
 */
export class Opened {
  declare readonly boxes: BoxSet;
  declare readonly type: AnyCrdtType;
  readonly writer: BoxWriter = new BoxWriter(this);
  readonly vector: VersionVector = new VersionVector();
  declare keys: BoxKeys;
  declare state: unknown;
  /** The open boxes that no other open box follows. */
  frontier: Map<Actor, number> = new Map();
  /** The size of the open changes that no checkpoint replaces. */
  tailBytes = 0;
  /** Covers the open boxes that an older key encrypts; undefined if there are none. */
  declare underOldKeys: VersionVector | undefined;
  /** Whether another device lists the keys in the opposite order. Nothing tells which of the two is right. */
  declare isDisputed?: boolean;
  /** Boxes that no key opens, or whose content is malformed. Only other keys make it worth trying them again. */
  #locked: Box[] = [];
  /** Decrypted changes that follow a box that is not open: by actor and sequence number. */
  readonly #waiting = new Map<Actor, Map<number, OpenBox>>();

  constructor(boxes: BoxSet, type: AnyCrdtType, keys: BoxKeys, recalled: readonly Box[] = []) {
    this.boxes = boxes;
    this.type = type;
    this.keys = keys;
    this.state = type.create();
    this.take(boxesOf(boxes), undefined);
    this.recall(recalled);
    // Yjs has tidied up formatting while it was opened, which is no reason to write.
    this.writer.isQuiet = true;
  }

  /** How many writes are here and cannot be shown. */
  get locked(): number {
    let count = this.#locked.length;
    for (const { size } of this.#waiting.values()) count += size;
    return count;
  }

  /** Whether all that cannot be shown are changes under unknown keys, on which nothing builds that these keys decrypt. */
  get hasOnlyStrays(): boolean {
    return this.vector.total() > 0 && this.locked === this.#locked.length && !this.#locked.some(isCheckpoint);
  }

  /** Counts the boxes within a vector that the newest key does not open. */
  countOld(within: VersionVector = this.vector): number {
    const isOld = (box: Box): boolean => {
      // A checkpoint has made it needless to open the box.
      if (box.key === undefined || !this.keys.list.includes(box.key)) box.key = this.keys.open(box)?.key;
      return box.key !== this.keys.list[0];
    };
    return boxesOf(this.boxes).filter((box) => within.covers(box.actor, box.seq) && isOld(box)).length;
  }

  /** Whether the next box of an actor would open. */
  canFollow(actor: Actor, seq: number): boolean {
    return this.vector.get(actor) === seq - 1;
  }

  /** Opens boxes that were just added. Never throws: a device with a wrong key must not stop the others. */
  take(boxes: readonly Box[], touched: Set<string> | undefined): void {
    if (boxes.length === 0) return;
    this.writer.isQuiet = false;
    const checkpoints = boxes.filter(isCheckpoint);
    // Checkpoints wait for nothing. Changes mostly follow each other in the order of their times.
    const changes = boxes.filter((box) => !isCheckpoint(box)).sort((one, other) => one.time - other.time);
    let hasOpened = false;
    for (const box of [...checkpoints, ...changes]) {
      if (this.vector.covers(box.actor, box.seq)) continue;
      const open = this.keys.open(box);
      if (open === undefined) this.#locked.push(box);
      else if (this.#apply(open, touched)) hasOpened = true;
    }
    if (hasOpened) this.#applyWaiting(touched);
    if (checkpoints.length > 0) this.#compact();
  }

  /** Opens boxes that a checkpoint has replaced. Those that stay closed do not count as locked. */
  recall(boxes: readonly Box[]): void {
    if (boxes.length === 0) return;
    const { isQuiet } = this.writer;
    this.take(boxes, undefined);
    this.#compact();
    this.writer.isQuiet = isQuiet;
  }

  /** Continues with other keys, and tries the locked boxes again. */
  rekey(keys: BoxKeys, touched: Set<string> | undefined): void {
    if (keys.list[0] !== this.keys.list[0] && this.vector.total() > 0) {
      this.underOldKeys = this.vector.clone();
      this.writer.hasRotated = false;
    }
    this.keys = this.keys.successor = keys;
    this.isDisputed = boxesOf(this.boxes).some((box) => keys.contradicts(box));
    this.take(this.#locked.splice(0), touched);
  }

  /** Keeps a change until the boxes that it follows are open; returns how to take that back. */
  wait(open: OpenBox): () => void {
    const { actor, seq } = open.box;
    const waiting = this.#waiting.get(actor) ?? new Map<number, OpenBox>();
    this.#waiting.set(actor, waiting.set(seq, open));
    return () => void waiting.delete(seq);
  }

  #isReady({ box, follows }: OpenBox): boolean {
    return this.canFollow(box.actor, box.seq) && this.vector.includes(follows);
  }

  /** Returns whether the box is open. Otherwise it waits or is locked. */
  #apply(open: OpenBox, touched: Set<string> | undefined): boolean {
    const { box, time, delta, body } = open;
    const { actor, seq, covers } = box;
    try {
      if (this.#isReady(open)) {
        if (delta.length > 0) this.type.apply(this.state, delta, { actor, seq, time }, touched);
      } else if (covers !== undefined) {
        this.type.join(this.state, body, this.vector, new VersionVector([...covers, [actor, seq]]), touched);
        this.vector.merge(covers);
      } else {
        this.wait(open);
        return false;
      }
    } catch {
      this.restore();
      this.#locked.push(box);
      return false;
    }
    this.follow(open);
    return true;
  }

  /** Builds the state of a custom type again from the open boxes, because the type may have thrown halfway. */
  restore(): void {
    const { boxes, type, vector } = this;
    if (!isCustomType(type) || type.watch !== undefined) return;
    const isOpen = ({ actor, seq }: Box): boolean => vector.covers(actor, seq);
    const open = { ...boxes, checkpoints: boxes.checkpoints.filter(isOpen), changes: boxes.changes.filter(isOpen) };
    const rebuilt = new Opened(open, type, this.keys);
    // A checkpoint that is not open may have replaced some of them.
    if (rebuilt.vector.includes(vector)) this.state = rebuilt.state;
  }

  #applyWaiting(touched: Set<string> | undefined): void {
    for (let hasOpened = this.#waiting.size > 0; hasOpened;) {
      hasOpened = false;
      for (const [actor, waiting] of this.#waiting) {
        const next = (): OpenBox | undefined => waiting.get(this.vector.get(actor) + 1);
        for (let open = next(); open !== undefined && this.#isReady(open); open = next()) {
          waiting.delete(open.box.seq);
          if (this.#apply(open, touched)) hasOpened = true;
        }
        if (waiting.size === 0) this.#waiting.delete(actor);
      }
    }
  }

  /** Records a box whose content is in the state. */
  follow({ box, follows, key }: Pick<OpenBox, "box" | "follows" | "key">): void {
    box.key = key;
    const past = box.covers ?? follows;
    if (past.size > 0)
      for (const [actor, seq] of this.frontier) if (past.covers(actor, seq)) this.frontier.delete(actor);
    this.frontier.set(box.actor, box.seq);
    this.vector.set(box.actor, box.seq);
    if (box.covers === undefined) this.tailBytes += box.bytes.length;
    if (key !== this.keys.list[0]) {
      (this.underOldKeys ??= new VersionVector()).set(box.actor, box.seq);
      this.isDisputed ||= this.keys.contradicts(box);
    } else if (this.underOldKeys !== undefined && box.covers?.includes(this.underOldKeys))
      this.underOldKeys = undefined;
  }

  /** Forgets what checkpoints have replaced. */
  #compact(): void {
    const isOpen = ({ actor, seq }: Box): boolean => this.vector.covers(actor, seq);
    const isGone = (box: Box): boolean =>
      isOpen(box) || this.boxes.checkpoints.some((checkpoint: Checkpoint) => replaces(checkpoint, box));
    this.#locked = this.#locked.filter((box) => !isGone(box));
    for (const waiting of this.#waiting.values())
      for (const [seq, { box }] of waiting) if (isGone(box)) waiting.delete(seq);
    this.tailBytes = this.boxes.changes.reduce((sum, box) => sum + (isOpen(box) ? box.bytes.length : 0), 0);
  }
}
