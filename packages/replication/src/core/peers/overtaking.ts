// Chooses the messages that pass the backlog of a link.
import { type Subjects, subjectsOf } from "../wire/subjects.ts";

/** In one turn, so many bytes may pass of each group's writes, and of all responses together. */
export const PASSING_BYTES_MAX: number = 16 * 1024;

/** Names of subjects beside the keys of groups, which have no space. */
const RESPONSES = " responses";
const BARRIER = " barrier";

/** A queued message. Its position counts the messages of its link. */
export interface Queued {
  readonly position: number;
  readonly message: Uint8Array;
}

/** Each message is judged once, in the order of the queue. One that stays holds back the later ones of its subjects. */
export class Overtaking {
  /** The position of the last message that has stayed, by subject. */
  readonly #stayed = new Map<string, number>();
  /** The bytes that have passed in this turn, by subject. */
  readonly #passed = new Map<string, number>();
  readonly #messageBytesMax: number;
  #head = 0;

  constructor(messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
  }

  /** Drops what is known of the messages before the position `head`. */
  forget(head: number): void {
    for (const [name, position] of this.#stayed) if (position < head) this.#stayed.delete(name);
  }

  /** All messages before the position `head` have left. */
  beginTurn(head: number): void {
    this.#head = head;
    this.#passed.clear();
  }

  /** Whether content of a group has to wait for a message from the position `head` on. */
  holds(key: string, head: number): boolean {
    return this.#waits(key, head) || this.#waits(BARRIER, head);
  }

  #waits(name: string, head: number = this.#head): boolean {
    return (this.#stayed.get(name) ?? -1) >= head;
  }

  /** Returns those messages of one tick that pass. `hasLostWrite`: the queue had no room for another of that tick. */
  choose(tick: readonly Queued[], hasLostWrite: boolean): (Queued & Subjects)[] {
    const all = tick.map((queued) => ({ ...queued, ...subjectsOf(queued.message) }));
    const writes = all.filter(({ rank }) => rank === "write");
    const writtenBytes = writes.reduce((sum, { message }) => sum + message.length, 0);
    let writesPass = !hasLostWrite && writes.every(({ names }) => names.every((key) => this.#takes(key, writtenBytes)));
    return all.filter((queued) => {
      const passes = this.#passes(queued) && (queued.rank !== "write" || writesPass);
      if (queued.rank === "write") writesPass = passes;
      if (passes) this.#count(queued);
      else this.#stay(queued);
      return passes;
    });
  }

  #passes({ rank, names, follows, message }: Queued & Subjects): boolean {
    if (rank === "login") return true;
    if (rank === "ordered" || rank === "barrier" || message.length > this.#messageBytesMax) return false;
    if (names.some((name) => this.#waits(name)) || (follows !== undefined && this.#waits(follows))) return false;
    if (rank === "control") return true;
    return !this.#waits(BARRIER) && (rank !== "response" || this.#takes(RESPONSES, message.length));
  }

  #takes(name: string, bytes: number): boolean {
    return !this.#waits(name) && (this.#passed.get(name) ?? 0) + bytes <= PASSING_BYTES_MAX;
  }

  #count({ rank, names, message }: Queued & Subjects): void {
    for (const name of rank === "response" ? [RESPONSES] : names)
      this.#passed.set(name, (this.#passed.get(name) ?? 0) + message.length);
  }

  #stay({ rank, names, position }: Queued & Subjects): void {
    for (const name of names) this.#stayed.set(name, position);
    if (rank === "barrier") this.#stayed.set(BARRIER, position);
  }
}
