/** The live document of a group: what is written to it outside `mutate`, and what its listeners may do. */
import * as Y from "yjs";
import { malformed } from "../codec.ts";
import { CrdtError } from "../error.ts";
import type { DocumentWatcher, Transaction } from "../type.ts";
import { tooDeep } from "./nesting.ts";
import { filledStamps, requiredVersion, tooOld } from "./versions.ts";
import { markTransaction } from "./yjs-changes.ts";
import { keepAsSent } from "./yjs-content.ts";
import { refuseForeignRoots, refuseForeignTransaction } from "./yjs-copies.ts";
import { deleteWithoutOverflow, nestsTooDeeply } from "./yjs-nesting.ts";
import { ReplicatedCopy } from "./yjs-replicated-copy.ts";
import { rollBack, savepointIn } from "./yjs-savepoint.ts";
import { warnOfSubdocuments } from "./yjs-subdocuments.ts";
import {
  encodeYjsState,
  findGap,
  hasCollectedContent,
  hasWaiting,
  integrate,
  refuseV2,
  stateVectorOf,
  withoutWaiting,
} from "./yjs-update.ts";

/** The origin of what other replicas have written. */
export const REMOTE: unique symbol = Symbol("remote");

/** An update without content. */
const NOTHING = Uint8Array.of(0, 0);

/** The warning for an import whose history was dropped. */
const HISTORY_DROPPED =
  "the imported Yjs document had deleted content, which was dropped, so its Yjs snapshots cannot be restored here; " +
  "to keep it, import into a group of the type yjs-history: yjsDoc(shape, { gc: false })";

/** The warning for an import that came after a garbage-collected copy of the same document. */
const HISTORY_SKIPPED =
  "the group already has a copy of this Yjs document without its deleted content, so the imported history was dropped " +
  "and its Yjs snapshots cannot be restored here; to keep it, import into a new group before editors connect";

const READ_ONLY =
  "this user may not write, so the edits of its Y.Doc are not saved; " +
  "they are sent if write access returns before the document is closed";

const FORMER =
  "a Y.Doc was edited that is no longer the group's, so its edits are not saved; the group was closed, deleted or " +
  "restored, or its user or read access has changed. Bind the editor to the present document";

const USE_PROVIDER = "and bind its editor through a YjsProvider with the option version";

const states = new WeakMap<Y.Doc, YjsState>();
/** The transactions whose nesting `apply` has checked. */
const checked = new WeakSet<Y.Transaction>();

/**
 * The document of a group, with its changes that are not yet events. A change inside `mutate` goes into that event. A
 * change from outside, by an editor or by Yjs itself, is kept here until the engine settles it. While the user may only
 * read, such changes are held: they are in `doc`, and not in `replicated`. So are those of an editor that is too old for the document.
 */
export class YjsState {
  readonly doc: Y.Doc;
  readonly outbox: Uint8Array[] = [];
  /** The shared types that what is in the outbox has changed. */
  readonly unsettled: Set<string> = new Set();
  transaction: Transaction | undefined;
  wake: (() => void) | undefined;
  /** The warning, if the last import had deleted content that the document did not keep. */
  droppedHistory: string | undefined;
  watcher: DocumentWatcher | undefined;
  /** Called with exceptions from the program's listeners while a remote update is applied. */
  listenerFailed: ((error: unknown) => void) | undefined;
  /** The last watcher, while the document has none, until it is notified of an edit. */
  formerWatcher: DocumentWatcher | undefined;
  /** Whether the program may have kept the document, for an editor. */
  isBound = false;
  /** Of the program's editors: 1, or the highest that a provider has declared. */
  version = 1;
  /** The encoded state from which a large document was loaded, until its first transaction. */
  declare loaded: Uint8Array | undefined;
  #hasOutdatedEdits = false;
  /** From a reader's first local transaction on. */
  #copy: ReplicatedCopy | undefined;
  /** Whether the outbox has more than what Yjs has tidied up. */
  #hasEdits = false;
  /** While a remote update is applied. */
  #applying: { readonly touched: Set<string> | undefined } | undefined;

  constructor(gc: boolean) {
    const doc = new Y.Doc({ gc });
    this.doc = doc;
    states.set(doc, this);
    callAllListeners(doc);
    refuseForeignRoots(doc);
    deleteWithoutOverflow(doc);
    const onUpdate = (update: Uint8Array, origin: unknown, _doc: Y.Doc, change: Y.Transaction): void => {
      if (origin !== REMOTE) this.#onLocal(update, change);
    };
    const listen = (): void => void doc.on("update", onUpdate);
    // Yjs encodes a transaction only for listeners of `update`, at a cost for each client: a remote one is spared that.
    const beforeUpdate = (change: Y.Transaction): void => {
      // `keepAsSent` has just replaced the content of a local transaction.
      markTransaction(change, change.origin !== REMOTE);
      if (change.origin !== REMOTE) return listen();
      this.#touch(change, this.#applying?.touched);
      if (doc._observers.get("update")?.size === 1) doc.off("update", onUpdate);
    };
    const afterAll = (): void => {
      listen();
      // Yjs is idle only here, so subscribers may write.
      if (this.#hasEdits && this.#applying === undefined) this.watcher?.edited();
    };
    const onSubdocuments = warnOfSubdocuments((message) => this.watcher?.notice?.("EDITS_NOT_SAVED", message));
    const attach = (): void => {
      listen();
      doc.on("subdocs", onSubdocuments);
      doc.on("beforeTransaction", (change) => this.#beforeChange(change));
      doc.on("beforeObserverCalls", (change) => this.#limitEdit(change));
      doc.on("afterTransactionCleanup", beforeUpdate);
      doc.on("afterAllTransactions", afterAll);
      if (gc) doc.on("afterTransaction", (change) => this.#checkImport(change));
    };
    attach();
    // A page that destroys the document, as it does with one of its own, ends its listeners, and may go on writing.
    doc.destroy = () => {
      Y.Doc.prototype.destroy.call(doc);
      attach();
    };
  }

  /** The document as its events have made it. */
  get replicated(): Y.Doc {
    return this.#copy?.isAltered === true ? this.#copy.doc : this.doc;
  }

  /** Whether it holds edits of an editor that is too old. Later edits build on them, so these are held too. */
  get isOutdated(): boolean {
    return this.#hasOutdatedEdits && requiredVersion(filledStamps(this.doc)) > this.version;
  }

  /** Bindings of editors give their transactions an origin. Yjs gives none to those in which it tidies up. */
  #isOfOldEditor({ origin, local }: Y.Transaction): boolean {
    if (!local || origin === null || origin === REMOTE || requiredVersion(filledStamps(this.doc)) <= this.version)
      return false;
    return this.transaction === undefined || !isOpen(this.transaction);
  }

  get #maySend(): boolean {
    return this.watcher?.isReadOnly?.() === false && !this.isOutdated;
  }

  get #tooOld(): string {
    return tooOld(requiredVersion(filledStamps(this.doc)), this.version);
  }

  #beforeChange(change: Y.Transaction): void {
    this.loaded = undefined;
    if (change.origin === REMOTE || this.#copy !== undefined) return;
    const isReadOnly = this.watcher?.isReadOnly?.() === true;
    if (!isReadOnly && !this.#isOfOldEditor(change)) return;
    // An encrypted group keeps what Yjs has tidied up when it was opened, to send it with the next edit.
    if (isReadOnly && !this.#hasEdits && this.#applying === undefined) this.outbox.length = 0;
    this.#copy = new ReplicatedCopy(encodeYjsState(this.doc), this.doc.gc);
  }

  /** Takes back a transaction of the program that nests too deeply. The program gets the error when the transaction ends. */
  #limitEdit(change: Y.Transaction): void {
    const { doc, origin, beforeState } = change;
    // What an observer writes is already part of the update of the transaction that it observes.
    if (origin === REMOTE || doc._transactionCleanups.length > 1 || checked.has(change)) return;
    if (!nestsTooDeeply(doc, beforeState)) return;
    markTransaction(change, true);
    rollBack(change, { clocks: beforeState });
    change.afterState = beforeState;
    const error = tooDeep();
    if (this.transaction === undefined || !isOpen(this.transaction))
      this.watcher?.notice?.("EDITS_NOT_SAVED", `an edit and all that builds on it are not saved: ${error.message}`);
    throw error;
  }

  /** Holds all that the document has beyond another one, as if a reader had edited it. */
  holdBeyond(replicated: Y.Doc): void {
    this.#copy = new ReplicatedCopy(encodeYjsState(replicated), this.doc.gc);
    this.#copy.isAltered = true;
  }

  /** Takes the changes that are to become an event. */
  takeOutbox(): Uint8Array[] {
    const copy = this.#copy;
    if (copy !== undefined && this.#maySend) {
      if (copy.isAltered) this.outbox.push(encodeYjsState(this.doc, Y.encodeStateVector(copy.doc)));
      this.#copy = undefined;
    }
    this.#hasEdits = false;
    return this.outbox.splice(0);
  }

  // Observers that write while a remote update is applied find no open transaction: theirs is a local one, with an update
  // of its own.
  #onLocal(update: Uint8Array, change: Y.Transaction): void {
    const { transaction } = this;
    if (transaction === undefined || !isOpen(transaction)) {
      if (this.#copy !== undefined && !this.isOutdated && this.#isOfOldEditor(change)) {
        this.#hasOutdatedEdits = this.#copy.isReported = true;
        this.watcher?.notice?.("EDITS_NOT_SAVED", `edits are not saved, because ${this.#tooOld}, ${USE_PROVIDER}`);
      }
      if (this.#copy?.isAltered === false && this.#maySend) this.#copy = undefined;
      if (this.#copy === undefined) this.outbox.push(update);
      else this.#copy.isAltered = true;
      this.#touch(change, this.unsettled);
      if (this.#applying === undefined) this.#onEdit();
      return;
    }
    if (this.isOutdated) throw new CrdtError("UNSUPPORTED_VERSION", this.#tooOld);
    // A copy that was made for a transaction without changes would miss this one.
    if (this.#copy?.isAltered === false) this.#copy = undefined;
    transaction.delta.bytes(update);
    this.#touch(change, transaction.touched);
    // Yjs cannot take a change back: it is published after all, in an event of its own. The last change comes first.
    transaction.onRollback(() => this.outbox.unshift(update));
  }

  #onEdit(): void {
    const [copy, former] = [this.#copy, this.formerWatcher];
    this.isBound = this.#hasEdits = true;
    this.wake?.();
    if (former !== undefined) {
      this.formerWatcher = undefined;
      former.notice?.("WRITE_REFUSED", FORMER);
    } else if (copy?.isReported === false) {
      copy.isReported = true;
      this.watcher?.notice?.("WRITE_REFUSED", READ_ONLY);
    }
  }

  #checkImport(change: Y.Transaction): void {
    // Later updates with deleted content are ordinary: editors keep it for undo.
    if (change.local || change.origin === REMOTE || change.beforeState.size > 0) return;
    const isHistory = (struct: Y.Item | Y.GC): boolean =>
      struct instanceof Y.Item && struct.deleted && !(struct.content instanceof Y.ContentDeleted);
    if (![...this.doc.store.clients.values()].some((structs) => structs.some(isHistory))) return;
    this.reportDroppedHistory(HISTORY_DROPPED);
  }

  /** Reports that an import lost deleted content. */
  reportDroppedHistory(warning: string): void {
    this.droppedHistory = warning;
    this.watcher?.historyDropped(warning);
  }

  #touch(change: Y.Transaction, touched: Set<string> | undefined): void {
    if (touched === undefined) return;
    const changed: ReadonlyMap<unknown, unknown> = change.changedParentTypes;
    // Yjs does not list a root there that no program has declared.
    const direct: ReadonlyMap<unknown, unknown> = change.changed;
    for (const [name, type] of this.doc.share) if (changed.has(type) || direct.has(type)) touched.add(name);
  }

  /** Applies updates from other replicas, whose dependencies are all present. */
  applyRemote(updates: readonly Uint8Array[], touched: Set<string> | undefined, isLimited = false): void {
    const { doc } = this;
    const { clientID } = doc;
    this.#applying = { touched };
    try {
      // What waits stays out of it: no event has it yet. If it may follow now, it does so as a local change.
      this.apply(
        () => withoutWaiting(doc, () => updates.forEach((update) => integrate(doc, update))),
        REMOTE,
        isLimited,
      );
      if (this.#copy?.follow(updates) === false) this.#copy = undefined;
      if (hasWaiting(doc)) this.apply(() => Y.applyUpdate(doc, NOTHING), undefined);
    } finally {
      this.#applying = undefined;
    }
    // Yjs has taken another one, since somebody else writes under the former.
    if (doc.clientID !== clientID) this.drawClientId();
  }

  /**
   * Applies external data with Yjs, all of it or none. Throws `MALFORMED` if Yjs refuses it, and `LIMIT_EXCEEDED` if it nests too
   * deeply. Exceptions from the program's listeners go to `listenerFailed`, and the update is still applied.
   */
  apply(fn: () => void, origin: unknown, isLimited = true): void {
    const { doc } = this;
    const [isNested, roots] = [doc._transaction !== null, doc.share.size];
    let refusal: CrdtError | undefined;
    const attempt = (change: Y.Transaction): void => {
      const savepoint = isNested ? savepointIn(change) : { clocks: change.beforeState };
      if (isLimited && !isNested) checked.add(change);
      const run = (): CrdtError | undefined => {
        let error: CrdtError;
        try {
          fn();
          if (!isLimited || !nestsTooDeeply(doc, savepoint.clocks)) return undefined;
          error = tooDeep();
        } catch (cause) {
          error = malformed("Yjs refuses an update", cause);
        }
        markTransaction(change, true);
        rollBack(change, savepoint);
        for (const [name, root] of [...doc.share].slice(roots))
          if (root.constructor === Y.AbstractType) doc.share.delete(name);
        return error;
      };
      refusal = sparingWaiting(doc, run);
    };
    try {
      Y.transact(this.doc, attempt, origin, false);
    } catch (error) {
      if (this.listenerFailed === undefined) throw error;
      this.listenerFailed(error);
    }
    if (refusal !== undefined) throw refusal;
  }

  /**
   * Draws a client id that the document does not know, because Yjs diverges if one is reused. It has 32 bits, since
   * some Yjs libraries in other languages read no more.
   */
  drawClientId(): void {
    const { doc } = this;
    while (doc.store.clients.has(doc.clientID)) doc.clientID = new Y.Doc().clientID;
  }
}

/** Applies updates of others, all of them or none. */
export function applyUpdates(
  state: YjsState,
  updates: readonly Uint8Array[],
  touched: Set<string> | undefined,
  isLimited = false,
): void {
  const known = stateVectorOf(state.doc);
  for (const update of updates) {
    const gap = findGap(update, known);
    if (gap !== undefined) throw malformed(gap);
  }
  state.applyRemote(updates, touched, isLimited);
}

/**
 * Runs an attempt to apply an update. Yjs also applies the updates that have waited for it. If only those fail, they are dropped,
 * because they would otherwise block the update of another editor.
 */
function sparingWaiting({ store }: Y.Doc, attempt: () => CrdtError | undefined): CrdtError | undefined {
  const { pendingStructs: structs, pendingDs } = store;
  const pendingStructs = structs && { ...structs, missing: new Map(structs.missing) };
  let error = attempt();
  if (error !== undefined && structs !== null) {
    Object.assign(store, { pendingStructs: null, pendingDs: null });
    error = attempt();
  }
  if (error !== undefined) Object.assign(store, { pendingStructs, pendingDs });
  return error;
}

function isOpen(transaction: Transaction): boolean {
  try {
    transaction.begin();
    return true;
  } catch {
    return false;
  }
}

type Emit = (name: string, args: readonly unknown[]) => void;

/**
 * Has a document call each listener whatever the others throw, and throw the first error once its transactions are done,
 * as it does with observers. By itself, Yjs then never ends its transaction, and tells nobody of any later change.
 */
function callAllListeners(doc: Y.Doc): void {
  const errors: unknown[] = [];
  const emit: Emit = (name, args) => {
    if (name === "beforeAllTransactions" || name === "beforeTransaction") refuseForeignTransaction(doc);
    if (name === "afterTransactionCleanup") {
      const [change] = args as [Y.Transaction];
      if (change.origin !== REMOTE) errors.push(...keepAsSent(change));
    }
    for (const listener of [...(doc._observers.get(name) ?? [])] as ((...args: readonly unknown[]) => void)[]) {
      try {
        listener(...args);
      } catch (error) {
        errors.push(error);
      }
    }
    // Yjs destroys these next, in the midst of the transaction.
    if (name === "subdocs") for (const inner of (args[0] as { removed: Set<Y.Doc> }).removed) keepErrors(inner, errors);
    const isBusy = doc._transaction !== null || doc._transactionCleanups.length > 0;
    if (errors.length > 0 && !isBusy) throw errors.splice(0)[0];
  };
  doc.emit = emit as Y.Doc["emit"];
}

/** Keeps what listeners of a document throw until it is destroyed. */
function keepErrors(doc: Y.Doc, errors: unknown[]): void {
  const emit = doc.emit as Emit;
  const quiet: Emit = (name, args) => {
    try {
      emit.call(doc, name, args);
    } catch (error) {
      errors.push(error);
    }
    if (name === "destroy") doc.emit = emit as Y.Doc["emit"];
  };
  doc.emit = quiet as Y.Doc["emit"];
}

/**
 * Applies an external update inside `mutate`, as `Y.applyUpdate` does. Returns false if a part of it waits for missing
 * dependencies. Throws `MALFORMED` if Yjs cannot read it. An exception from a listener of a group's document becomes a
 * notice.
 */
export function applyYjsUpdate(doc: Y.Doc, update: Uint8Array, origin?: unknown): boolean {
  refuseV2(update);
  const isWhole = findGap(update, stateVectorOf(doc)) === undefined;
  const state = states.get(doc);
  if (state === undefined) {
    Y.applyUpdate(doc, update, origin);
    return isWhole;
  }
  state.droppedHistory = undefined;
  const skipsHistory = !doc.gc && doc.store.clients.size > 0 && hasCollectedContent(doc, update);
  state.apply(() => integrate(doc, update), origin);
  if (skipsHistory) state.reportDroppedHistory(HISTORY_SKIPPED);
  return isWhole;
}

/**
 * The warning, if the document of a group dropped history in the last {@link applyYjsUpdate}.
 *
 * @internal For the gateway.
 */
export function droppedHistoryOf(doc: Y.Doc): string | undefined {
  return states.get(doc)?.droppedHistory;
}

/**
 * Says that the program has an editor of this version for the document of a group.
 *
 * @internal For the provider.
 */
export function declareVersion(doc: Y.Doc, version: number): void {
  const state = states.get(doc);
  if (state !== undefined) state.version = Math.max(state.version, version);
}
