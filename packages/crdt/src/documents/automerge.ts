/**
 * Automerge documents as a CRDT type. `@automerge/automerge` is an optional peer dependency.
 *
 * | item       | bytes                                                                          |
 * |------------|--------------------------------------------------------------------------------|
 * | delta      | one or more changes of Automerge, each as bytes: all since before the callback |
 * | state      | 0x01, the saved document, to the end                                           |
 * | summary    | hashes of changes that the document has; see automerge-summary.ts              |
 * | difference | 0x02, the hashes of the sender's heads, then changes, each as bytes            |
 *
 * The actor of a change is the event's own actor, so one that no other process uses.
 */
import * as A from "@automerge/automerge";
import { equals } from "uint8arrays/equals";
import { addRevert } from "#automerge-revert";
import { unixMs } from "../clock.ts";
import { Reader, Writer, malformed } from "../codec.ts";
import { CrdtError } from "../error.ts";
import { registerRebaser } from "../rebase/documents.ts";
import type { Rebaser } from "../rebase/rebaser.ts";
import type { CrdtType, Stamp, Transaction } from "../type.ts";
import { losers } from "./automerge-clash.ts";
import { limitAutomergeChanges, limitAutomergeDraft } from "./automerge-nesting.ts";
import { isInOrder } from "./automerge-order.ts";
import { spareAt } from "./automerge-spare.ts";
import { changesFor, readHashes, summaryOf, writeHashes } from "./automerge-summary.ts";
import { KeptValue, findPart } from "./automerge-value.ts";
import { limitedActor } from "./nesting.ts";
import { withParts } from "./value-parts.ts";

const VERSION = 1;
const DIFFERENCE = 2;
/** One character for each byte. */
const LATIN = new TextDecoder("latin1");

/** Reads a document. */
export interface AutomergeView<T> {
  /** The current document, as immutable plain data. */
  readonly doc: A.Doc<T>;
}

/** Changes a document. */
export interface AutomergeMutator<T> extends AutomergeView<T> {
  /** Changes the document as `Automerge.change` does, and returns it. An exception rolls back the whole `mutate`. */
  change(change: (draft: T) => void): A.Doc<T>;
  /**
   * Applies external changes as `Automerge.applyChanges` does, and returns the document. Throws `MALFORMED` for invalid
   * changes, or for changes with missing dependencies.
   */
  applyChanges(changes: readonly Uint8Array[]): A.Doc<T>;
}

/** Changes kept beside what was saved, at least. */
const SINCE_BYTES_MIN = 64 * 1024;
/** Bounds the time of one call of Automerge. */
const BATCH_EVENTS_MAX = 2000;

/**
 * The bytes of heap and WebAssembly memory, as measured with Automerge 3.5 for text, rows, keys and single keystrokes. An operation
 * takes 5 to 170 if it was loaded, and 170 to 540 if it was applied since.
 */
const MEMORY = {
  document: 12_000,
  change: 160,
  loadedOperation: 48,
  appliedOperation: 300,
  spareOperation: 6,
  savedByte: 3,
};

/** Events that were applied in one call, before the engine has passed them. */
interface Batch {
  readonly deltas: readonly Uint8Array[];
  /** The heads before them, and how many changes they have added. */
  readonly heads: A.Heads;
  readonly changes: number;
  /** How many of them the engine has passed. */
  passed: number;
  touched?: Set<string>;
}

/** The last changes of a document, so many, which follow `heads`. */
interface TakenBack {
  readonly heads: A.Heads;
  readonly count: number;
}

/**
 * The document of a group. Automerge's documents are values: each change makes another one. Of a change that the library
 * refuses it may have kept a part, and then fails whenever it meets that; so what the document was made of is kept beside
 * it, as it was saved last and the changes since, to make it anew.
 *
 * Each call of the library takes time in proportion to the document, so foreseen events are applied as one batch. A read
 * before all of them have come takes the others back.
 */
class AutomergeState<T> {
  /** From the first read of the value on. */
  kept: KeptValue | undefined;
  #doc: A.Doc<T>;
  #batch: Batch | undefined;
  #takenBack: TakenBack | undefined;
  /** From the first rollback on: see automerge-spare.ts. */
  #spare: A.Doc<T> | undefined;
  /** So many events are applied one by one, because their batch was refused or taken back. */
  #singles = 0;
  #saved: Uint8Array | undefined;
  #since: Uint8Array[] = [];
  #sinceBytes = 0;
  readonly #loadedOperations: number;
  /** Until the document changes. */
  #memoryBytes: number | undefined;

  constructor(doc: A.Doc<T>, saved?: Uint8Array) {
    this.#doc = doc;
    this.#saved = saved;
    this.#loadedOperations = saved === undefined ? 0 : A.stats(doc).numOps;
  }

  get memoryBytes(): number {
    if (this.#memoryBytes !== undefined) return this.#memoryBytes;
    const { numChanges, numOps } = A.stats(this.#doc);
    return (this.#memoryBytes =
      MEMORY.document +
      MEMORY.change * numChanges +
      (this.#spare === undefined ? 0 : MEMORY.change * numChanges + MEMORY.spareOperation * numOps) +
      MEMORY.loadedOperation * this.#loadedOperations +
      MEMORY.appliedOperation * (numOps - this.#loadedOperations) +
      MEMORY.savedByte * ((this.#saved?.length ?? 0) + this.#sinceBytes));
  }

  get doc(): A.Doc<T> {
    if (this.#takenBack !== undefined) this.#rewind(this.#takenBack);
    const batch = this.#batch;
    if (batch === undefined) return this.#doc;
    this.#batch = undefined;
    this.#singles = batch.deltas.length - batch.passed;
    this.#rewind({ heads: batch.heads, count: batch.changes });
    if (batch.passed > 0) take(this, batch.deltas.slice(0, batch.passed).flatMap(readChanges));
    return this.#doc;
  }

  set doc(doc: A.Doc<T>) {
    this.#doc = doc;
    this.#memoryBytes = undefined;
  }

  foresee(upcoming: Iterable<Uint8Array>): void {
    if (this.#batch !== undefined || this.#singles > 0) return;
    const deltas: Uint8Array[] = [];
    try {
      for (const delta of upcoming) if (deltas.push(delta) === BATCH_EVENTS_MAX) break;
      if (deltas.length < 2) return;
      const [events, heads] = [deltas.map(readChanges), A.getHeads(this.doc)];
      const isLimited = limitedActor(this) !== undefined;
      if (isInOrder(events))
        this.#batch = { deltas, heads, changes: take(this, events.flat(), isLimited).length, passed: 0 };
    } catch {
      // The event that is at fault throws when its turn comes.
    }
    if (this.#batch === undefined) this.#singles = deltas.length;
  }

  /** Whether a delta is the next one of the batch, and so is applied already. */
  passes(delta: Uint8Array, touched: Set<string> | undefined): boolean {
    const batch = this.#batch;
    if (batch === undefined || !equals(delta, batch.deltas[batch.passed] as Uint8Array)) {
      this.#singles = Math.max(0, this.#singles - 1);
      return false;
    }
    if (++batch.passed === batch.deltas.length) this.#batch = undefined;
    if (touched === undefined) return true;
    if (batch.touched === undefined) touch(this.#doc, batch.heads, (batch.touched = new Set()));
    for (const key of batch.touched) touched.add(key);
    return true;
  }

  save(): Uint8Array {
    this.#saved = A.save(this.doc);
    this.#since = [];
    this.#sinceBytes = 0;
    return this.#saved;
  }

  /** Keeps the changes that the document has since `heads`; returns them. */
  took(heads: A.Heads, changes: readonly Uint8Array[] = A.getChangesSince(this.doc, heads)): readonly Uint8Array[] {
    for (const bytes of changes) {
      this.#since.push(bytes);
      this.#sinceBytes += bytes.length;
    }
    return changes;
  }

  /** Removes the last changes, so many, which follow `heads`. It takes effect at the next use, once for all calls until then. */
  takeBack(heads: A.Heads, count: number): void {
    this.#takenBack = { heads, count: count + (this.#takenBack?.count ?? 0) };
  }

  #rewind({ heads, count }: TakenBack): void {
    this.#takenBack = undefined;
    this.#spare = spareAt(this.#doc, heads, this.#spare);
    this.doc = A.clone(this.#spare, { actor: A.getActorId(this.#doc) });
    // Saved meanwhile, with them.
    if (count > this.#since.length) {
      this.save();
      return;
    }
    for (const bytes of this.#since.splice(this.#since.length - count)) this.#sinceBytes -= bytes.length;
  }

  /**
   * Brings the document on by what came from elsewhere, all of it or, with `MALFORMED`, none; returns the new changes.
   *
   * @param check throws unless the document may be so
   */
  advance(
    what: string,
    next: (doc: A.Doc<T>) => A.Doc<T>,
    check: (doc: A.Doc<T>, heads: A.Heads, taken: readonly Uint8Array[]) => void = () => {},
  ): readonly Uint8Array[] {
    if (this.#sinceBytes > Math.max(SINCE_BYTES_MIN, 2 * (this.#saved?.length ?? 0))) this.save();
    const heads = A.getHeads(this.doc);
    try {
      this.doc = next(this.doc);
      const taken = A.getChangesSince(this.doc, heads);
      check(this.doc, heads, taken);
      return this.took(heads, taken);
    } catch (cause) {
      this.restore();
      throw cause instanceof CrdtError ? cause : malformed(`Automerge refuses a ${what}`, cause);
    }
  }

  /** Builds the document again from the changes that it has accepted. */
  restore(): void {
    const saved = this.#saved === undefined ? A.init<T>() : A.load<T>(this.#saved);
    this.doc = this.#since.length === 0 ? saved : A.applyChanges(saved, this.#since)[0];
  }
}

class AutomergeCursor<T> implements AutomergeMutator<T> {
  readonly #state: AutomergeState<T>;
  readonly #transaction: Transaction | undefined;

  constructor(state: AutomergeState<T>, transaction: Transaction | undefined) {
    this.#state = state;
    this.#transaction = transaction;
  }

  get doc(): A.Doc<T> {
    return this.#state.doc;
  }

  change(change: (draft: T) => void): A.Doc<T> {
    const transaction = this.#transaction;
    if (transaction === undefined) throw new TypeError("this is a read-only view: write inside mutate()");
    transaction.begin();
    const state = this.#state;
    if (A.getActorId(state.doc) !== transaction.actor) state.doc = A.clone(state.doc, { actor: transaction.actor });
    // The event's time, not the library's own: a type has no clock.
    const time = Math.floor(unixMs(transaction.time) / 1000);
    const heads = A.getHeads(state.doc);
    try {
      state.doc = limitAutomergeDraft(A.getBackend(state.doc), () => A.change(state.doc, { time }, change));
    } catch (error) {
      // Automerge rolls back only what fails before its commit.
      if (String(A.getHeads(state.doc)) !== String(heads)) state.restore();
      throw error;
    }
    return this.#publish(heads, transaction, state.took(heads));
  }

  applyChanges(changes: readonly Uint8Array[]): A.Doc<T> {
    const transaction = this.#transaction;
    if (transaction === undefined) throw new TypeError("this is a read-only view: write inside mutate()");
    transaction.begin();
    const heads = A.getHeads(this.#state.doc);
    return this.#publish(heads, transaction, take(this.#state, changes, true));
  }

  /** Makes an event of the changes that the document has since `heads`. */
  #publish(heads: A.Heads, transaction: Transaction, changes: readonly Uint8Array[]): A.Doc<T> {
    const state = this.#state;
    if (changes.length === 0) return state.doc;
    for (const bytes of changes) transaction.delta.bytes(bytes);
    transaction.onRollback(() => state.takeBack(heads, changes.length));
    if (transaction.touched !== undefined) touch(state.doc, heads, transaction.touched);
    return state.doc;
  }
}

/** Notes the properties of the root under which something changed since `heads`. */
function touch<T>(doc: A.Doc<T>, heads: A.Heads, touched: Set<string>): void {
  for (const { path } of A.diff(doc, heads, A.getHeads(doc))) if (path[0] !== undefined) touched.add(String(path[0]));
}

function readChanges(delta: Uint8Array): Uint8Array[] {
  const reader = new Reader(delta);
  const changes: Uint8Array[] = [];
  while (reader.left > 0) changes.push(reader.bytes().slice());
  if (changes.length === 0) throw malformed("an event without changes");
  return changes;
}

/** Applies changes, all or none; returns those that are new. Throws `MALFORMED` for what Automerge cannot take. */
function take<T>(state: AutomergeState<T>, changes: readonly Uint8Array[], isLimited = false): readonly Uint8Array[] {
  const apply = (doc: A.Doc<T>): A.Doc<T> => A.applyChanges(doc, [...changes])[0];
  return state.advance(
    "change",
    (doc) => (isLimited ? limitAutomergeChanges(A.getBackend(doc), () => apply(doc)) : apply(doc)),
    (doc, heads, taken) => checkTaken(doc, heads, taken, changes),
  );
}

/**
 * Throws unless the document has the changes, as they are and in order. Automerge keeps aside what builds on what is not
 * there, and takes changes in other forms than its own, or with operations numbered below those that they follow: then it
 * cannot load what it has saved.
 */
function checkTaken<T>(
  doc: A.Doc<T>,
  heads: A.Heads,
  taken: readonly Uint8Array[],
  changes: readonly Uint8Array[],
): void {
  if (A.getMissingDeps(doc, []).length > 0) throw malformed("a change of Automerge builds on what is not there");
  const backend = A.getBackend(doc);
  const metas = new Map(A.getChangesMetaSince(doc, heads).map((meta) => [meta.hash, meta]));
  for (const { startOp, deps } of metas.values()) {
    if (deps.some((hash) => ((metas.get(hash) ?? backend.getChangeMetaByHash(hash))?.maxOp ?? 0) >= startOp)) {
      throw malformed("a change of Automerge has numbers that are taken");
    }
  }
  const given = new Set(changes.map((bytes) => LATIN.decode(bytes)));
  const others = taken.filter((bytes) => !given.has(LATIN.decode(bytes)));
  if (others.length === 0) return;
  // The same change may be compressed in another way.
  const hashes = new Set(changes.map((bytes) => A.decodeChange(bytes).hash));
  if (others.some((bytes) => !hashes.has(A.decodeChange(bytes).hash))) {
    throw malformed("a change of Automerge is not in its form");
  }
}

function applyDelta<T>(state: AutomergeState<T>, delta: Uint8Array, at: Stamp, touched?: Set<string>): void {
  if (state.passes(delta, touched)) return;
  const heads = A.getHeads(state.doc);
  take(state, readChanges(delta), limitedActor(state) === at.actor);
  if (touched !== undefined) touch(state.doc, heads, touched);
}

/** Changes are named by their hashes, so a replica applies each once however often it arrives. */
const rebaser: Rebaser<AutomergeState<unknown>> = {
  isRepeatable: () => true,
  rewrite(state, delta, _at, transaction) {
    const changes = readChanges(delta);
    // Checked first, because `take` rebuilds the whole document after a refusal.
    const decoded = changes.map((bytes) => A.decodeChange(bytes));
    const own = new Set(decoded.map(({ hash }) => hash));
    if (!decoded.every(({ deps }) => deps.every((hash) => own.has(hash) || A.hasHeads(state.doc, [hash]))))
      return false;
    take(state, changes);
    transaction.delta.raw(delta);
    return true;
  },
  losers: (state, former) => losers(state.doc, former.doc),
  difference({ doc }, former) {
    if (A.hasHeads(doc, A.getHeads(former.doc))) return undefined;
    const writer = new Writer();
    for (const bytes of A.getChangesSince(A.merge(A.clone(doc), former.doc), A.getHeads(doc))) writer.bytes(bytes);
    return writer.take();
  },
};

function encodeDifference<T>({ doc }: AutomergeState<T>, summary: Uint8Array): Uint8Array {
  const writer = new Writer();
  writer.byte(DIFFERENCE);
  writeHashes(writer, A.getHeads(doc));
  for (const bytes of changesFor(doc, summary)) writer.bytes(bytes);
  return writer.take();
}

function joinDifference<T>(state: AutomergeState<T>, body: Uint8Array): void {
  const reader = new Reader(body, 1);
  const theirs = readHashes(reader);
  const changes = reader.left === 0 ? [] : readChanges(reader.raw(reader.left));
  state.advance(
    "difference",
    (doc) => A.applyChanges(doc, changes)[0],
    (doc, heads, taken) => {
      checkTaken(doc, heads, taken, changes);
      if (!A.hasHeads(doc, theirs)) throw malformed("a difference of Automerge builds on what is not there");
    },
  );
}

function load<T>(body: Uint8Array): A.Doc<T> {
  const reader = new Reader(body);
  const version = reader.byte();
  if (version !== VERSION) throw new CrdtError("UNSUPPORTED_VERSION", `unknown state version ${version}`);
  try {
    return A.load<T>(reader.raw(reader.left).slice());
  } catch (cause) {
    throw malformed("not a document of Automerge", cause);
  }
}

/**
 * Returns the type of an Automerge document. In `mutate`, call `change` as you would `Automerge.change`. An exception
 * rolls the callback back.
 *
 * Do not initialize a document on each node: objects that two nodes create under one property conflict, and only one is
 * shown. Create such objects once, or under separate keys.
 */
export function automergeDoc<T extends object = Record<string, unknown>>(): CrdtType<
  AutomergeState<T>,
  T,
  AutomergeMutator<T>,
  AutomergeView<T>
> {
  registerRebaser(applyDelta, rebaser);
  addRevert(applyDelta);
  return {
    name: "automerge",
    create: () => new AutomergeState(A.init<T>()),
    mutator: (state, transaction) => new AutomergeCursor(state, transaction),
    view: (state) => new AutomergeCursor(state, undefined),
    apply: applyDelta,
    foresee: (state, deltas) => state.foresee(deltas),
    memoryBytes: (state) => state.memoryBytes,
    join: (state, body, _ours, _theirs, touched) => {
      const theirs = body[0] === DIFFERENCE ? undefined : load<T>(body);
      const heads = A.getHeads(state.doc);
      if (theirs === undefined) joinDifference(state, body);
      else state.advance("document", (doc) => A.merge(doc, theirs));
      if (touched !== undefined) touch(state.doc, heads, touched);
    },
    encode: (state) => {
      const writer = new Writer();
      writer.byte(VERSION);
      writer.raw(state.save());
      return writer.take();
    },
    summary: ({ doc }) => summaryOf(doc),
    encodeFor: encodeDifference,
    decode: (body) => new AutomergeState(load<T>(body), body.slice(1)),
    value: withParts(
      (state: AutomergeState<T>) => (state.kept ??= new KeptValue()).read(state.doc) as T,
      ({ doc }, path) => findPart(doc, path),
    ),
    // `save` is not canonical; the heads name all changes by their hashes.
    canonical: ({ doc }, writer) => {
      for (const hash of [...A.getHeads(doc)].sort()) writer.string(hash);
    },
  };
}
