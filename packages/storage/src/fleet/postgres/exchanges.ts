// Sends the poll, the notes and the append of one turn of the event loop as one statement, an *exchange*.
import { StorageError } from "../../error.ts";
import { nextTurn } from "../../waiting.ts";
import type { SharedAppend, SharedNote } from "../shared-journal.ts";
import { wasRolledBack } from "./database.ts";
import type { Era } from "./era.ts";
import { arrayOf, encodeNotes, slices } from "./values.ts";

/** How long a poll and notes wait for an exchange, whose append may be waiting for a lock or for the standby. */
const PATIENCE_MS = 400;
/** Calls run separately for this long after a failed exchange, so that the fault affects only the call that causes it. */
const SEPARATE_MS = 5000;

/** The calls that wait for the end of the turn. */
interface Waiting {
  /** The arguments of `poll_list`. */
  poll?: readonly unknown[];
  notes?: readonly SharedNote[];
  /** The result of the poll, once an exchange has taken these calls. */
  sent?: Promise<unknown>;
}

/** A poll and notes wait for the end of their turn. An append never waits, and takes them along. */
export class Exchanges {
  readonly #era: Era;
  readonly #me: string;
  #waiting: Waiting = {};
  #separateUntil = 0;

  /** `me` marks this handle's rows in the feed. */
  constructor(era: Era, me: string) {
    this.#era = era;
    this.#me = me;
  }

  /** Takes the arguments of `poll_list`, and returns its result or that of `poll_tails`. */
  async poll(values: readonly unknown[]): Promise<unknown> {
    const alone = (): Promise<unknown> => this.#era.value("poll_list", ...values);
    const { sent } = await this.#wait("poll", values);
    return await (sent?.catch(alone) ?? alone());
  }

  async tell(notes: readonly SharedNote[]): Promise<void> {
    const alone = (): Promise<unknown> => this.#era.call("tell", this.#me, ...valuesOf(notes));
    const { sent } = await this.#wait("notes", notes);
    // A broadcast must not arrive twice.
    await (sent?.catch((error: unknown) => (wasRolledBack(error) ? alone() : Promise.reject(error))) ?? alone());
  }

  /** Takes the arguments of the function `append`, and returns its result once that is durable. */
  async append(values: readonly unknown[], append: SharedAppend): Promise<unknown> {
    const { poll, notes = [] } = this.#waiting;
    // A transaction has one row in the feed, with one list of notes.
    const isShared = poll !== undefined && this.#era.commitsQuickly && append.notes === undefined;
    const appending = this.#era.append(values, append, isShared ? [...poll, ...valuesOf(notes)] : undefined);
    if (isShared) this.#depart(appending.then(({ polled }) => polled));
    return (await appending).heads;
  }

  async #wait<Call extends "poll" | "notes">(call: Call, value: NonNullable<Waiting[Call]>): Promise<Waiting> {
    const waiting = this.#waiting;
    if (waiting[call] !== undefined || performance.now() < this.#separateUntil) return {};
    waiting[call] = value;
    await nextTurn();
    if (waiting !== this.#waiting) return waiting;
    const { poll, notes } = waiting;
    if (poll === undefined) this.#waiting = {};
    else if (notes === undefined) this.#depart(this.#era.value("poll_tails", ...poll));
    else this.#depart(this.#era.value("exchange", ...poll, ...valuesOf(notes)));
    return waiting;
  }

  /** A statement has taken the waiting calls. */
  #depart(polled: Promise<unknown>): void {
    const separate = (forMs: number): void => void (this.#separateUntil = performance.now() + forMs);
    const sent = new Promise((resolve, reject) => {
      let isLate = false;
      const timer = setTimeout(() => {
        // Further exchanges could hang too, and would take all connections.
        isLate = true;
        separate(Number.POSITIVE_INFINITY);
        reject(new StorageError("IO", `the database has not answered within ${PATIENCE_MS} ms`));
      }, PATIENCE_MS);
      const end = (hasFailed: boolean): void => {
        clearTimeout(timer);
        if (hasFailed || isLate) separate(SEPARATE_MS);
      };
      polled.then(
        (result) => (end(false), resolve(result)),
        (error: unknown) => (end(true), reject(error)),
      );
    });
    // The callers look at it only at the end of the turn.
    sent.catch(() => {});
    this.#waiting.sent = sent;
    this.#waiting = {};
  }
}

function valuesOf(notes: readonly SharedNote[]): unknown[] {
  return [arrayOf(notes.map(({ key }) => key)), ...slices(notes.map((note) => encodeNotes([note])))];
}
