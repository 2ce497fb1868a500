// Records how the rows of the new state differ from those that the writer saw.
// `omissions.ts` defines the terms and the setting of the examples.
import type { Dot } from "../dotted-version-vector.ts";
import type { Decoded } from "../kernel/rebased-operation.ts";
import { type RowWrite, hasSeveralRows, isMove, keysWith, namedIn } from "./row-write.ts";

/**
 * No update may insert an absent row. A put may write a `missing` one, but only a move may write a `reserved` key. A key is
 * reserved if its row is still at the origin of a move, or if it belongs to another row.
 */
type Absence = "missing" | "reserved";
/** What the writer has done to a row that still exists. */
type Departure = "deleted" | "moved";
/** Whether a write has found a returning row in the new state. */
type Presence = "unverified" | "found";

export interface KnownDifferences {
  /** Rows that the writer saw and the new state may lack. A row that an update may correct is not listed. */
  readonly absent: ReadonlyMap<string, Absence>;
  /** Rows that exist although the writer has deleted them. */
  readonly undeleted: ReadonlyMap<string, Departure>;
  /** Rows whose plain fields an omitted write of several rows has set. They may have shown the content of another row. */
  readonly exchanged: ReadonlySet<string>;
  /** Rows whose merged fields have shown an omitted change. */
  readonly changed: ReadonlySet<string>;
  /** Rows with lost writes of other nodes. No rebased deletion can cover those, so the row returns with their authors. */
  readonly returning: ReadonlyMap<string, Presence>;
  /** Whether an omitted move has a part in another group. */
  readonly hasHalfMove: boolean;
}

export class RowDifferences {
  readonly #absent = new Map<string, Absence>();
  readonly #undeleted = new Map<string, Departure>();
  readonly #exchanged = new Set<string>();
  readonly #changed = new Set<string>();
  readonly #returning = new Map<string, Presence>();
  #hasHalfMove = false;
  /** The omitted insertions of rows that were not deleted since. Undefined unless a correction may take over their initial values. */
  readonly #insertions = new Map<string, Decoded | undefined>();
  /** The entries of `#absent` whose rows an omitted undo has taken out of view. An omitted redo shows them again. */
  readonly #hidden = new Map<string, Absence | undefined>();

  get known(): KnownDifferences {
    return {
      absent: this.#absent,
      undeleted: this.#undeleted,
      exchanged: this.#exchanged,
      changed: this.#changed,
      returning: this.#returning,
      hasHalfMove: this.#hasHalfMove,
    };
  }

  /** Whether a row is absent or undeleted. */
  get hasMisplacedRows(): boolean {
    return this.#absent.size + this.#undeleted.size > 0;
  }

  /** Whether `counts` can have an effect. */
  get isAffectedByCopies(): boolean {
    return this.hasMisplacedRows || this.#insertions.size + this.#returning.size > 0;
  }

  /** The omitted insertion whose initial values a correction of this row takes over. */
  insertionOf(key: string): Decoded | undefined {
    return this.#insertions.get(key);
  }

  /**
   * Finds the returning rows of a write, before it is judged. If one is still unverified, the last write that has followed the lost
   * one does not count. That row may be missing.
   *
   * Example: another node inserts x (lost); update x in a transaction that fails in another group. A further update of x is set aside.
   */
  noteReturning({ rows, decoded }: RowWrite, mayReturn: (write: Dot) => boolean): void {
    for (const { key } of rows)
      if (this.#returning.get(key) === "unverified" && !this.#absent.has(key)) this.#absent.set(key, "missing");
    for (const { key, details } of rows)
      if (namedIn(details, decoded.actors).some(mayReturn)) this.#returning.set(key, "unverified");
  }

  /** Records a write that has its effect in the new state. */
  counts(write: RowWrite): void {
    this.#settleRows(write);
    this.#noteReplacedRows(write);
    this.#endCorrections(write);
    for (const { key } of write.rows) this.#markFound(key);
  }

  /**
   * A row that is deleted, or written as a whole, is again where the writer saw it.
   *
   * Example: insert x in a transaction of two groups (refused); put x. An update of x counts.
   */
  #settleRows({ deleted, whole }: RowWrite): void {
    for (const key of deleted) {
      this.#undeleted.delete(key);
      this.#insertions.delete(key);
    }
    for (const key of whole) this.#absent.delete(key);
  }

  /**
   * An insertion onto an undeleted row keeps the merged fields of that row, which the writer did not see.
   *
   * Example: delete a (refused); insert a. No move may carry the stock of a.
   */
  #noteReplacedRows({ intent, inserted }: RowWrite): void {
    if (intent.undoes) return;
    for (const key of inserted) if (this.#undeleted.has(key)) this.#changed.add(key);
  }

  /** Example: insert x with a stock of 5 (refused); update x; update x. Only the first update brings the stock. */
  #endCorrections({ rows }: RowWrite): void {
    for (const { key } of rows) if (this.#insertions.has(key)) this.#insertions.set(key, undefined);
  }

  /** Records a write that has no effect. The order matters: the rules for insertions read and correct what the others record. */
  setAside(original: RowWrite): void {
    const write = withImpliedMove(original);
    this.#noteHalfMove(write);
    this.#noteMergedFields(write);
    this.#noteExchange(write);
    this.#noteRefusal(write);
    if (write.intent.undoes) {
      this.#noteUndo(write);
    } else {
      for (const key of write.deleted) this.#noteDeletion(key, write);
      this.#noteInsertions(write);
    }
  }

  /** Example: move a to another group (refused). No write to this map alone can complete that move. */
  #noteHalfMove({ intent }: RowWrite): void {
    this.#hasHalfMove ||= intent.parts !== undefined && isMove(intent);
  }

  /**
   * After a change of a merged field, the initial values are no longer what the writer saw.
   *
   * Example: insert x with a stock of 5 (refused); subtract 2 (refused); update x. The update inserts x with a stock of 0.
   */
  #noteMergedFields({ rows }: RowWrite): void {
    for (const key of keysWith(rows, "merge")) {
      this.#changed.add(key);
      if (this.#insertions.has(key)) this.#insertions.set(key, undefined);
    }
  }

  /** Example: swap the texts of a and b (refused). An event does not tell a swap from other updates of several rows. */
  #noteExchange(write: RowWrite): void {
    const { rows } = write;
    if (hasSeveralRows(write)) for (const key of keysWith(rows, "put", "update")) this.#exchanged.add(key);
  }

  /**
   * The server has judged a refused write, so it had the row.
   *
   * Example: another node updates a (lost); update a (refused). A further update of a counts.
   */
  #noteRefusal({ rows, intent }: RowWrite): void {
    if (intent.isRefused) for (const { key } of rows) this.#markFound(key);
  }

  #markFound(key: string): void {
    if (this.#returning.has(key)) this.#returning.set(key, "found");
  }

  /** Example: delete a (refused). An insertion may overwrite a, because the writer gave it up. After a refused move it may not. */
  #noteDeletion(key: string, { intent }: RowWrite): void {
    if (!this.#absent.has(key)) this.#undeleted.set(key, intent.removes ? "moved" : "deleted");
  }

  #noteUndo(write: RowWrite): void {
    // This must not see the undo's own deletions.
    const movedBack = this.#movedBackBy(write);
    for (const key of write.deleted) {
      this.#noteDeletion(key, write);
      this.#hide(key);
    }
    for (const key of write.inserted) {
      if (movedBack.has(key)) this.#absent.set(key, "reserved");
      else this.#showAgain(key);
    }
  }

  /**
   * The omitted undo of a move leaves the row at the target, unless the move is omitted too.
   *
   * Example: move a to x; undo (refused). An update of a is set aside, because the row is still at x.
   */
  #movedBackBy(write: RowWrite): Set<string> {
    return new Set(hasSeveralRows(write) ? [...write.inserted].filter((key) => !this.#undeleted.has(key)) : []);
  }

  /** Example: move a to x (refused); undo (set aside). An insertion of x counts, because both states lack that row now. */
  #hide(key: string): void {
    this.#hidden.set(key, this.#absent.get(key));
    this.#absent.delete(key);
  }

  /** Example: insert x in a transaction of two groups; undo; redo (all refused). Row x is missing again, so its update is set aside. */
  #showAgain(key: string): void {
    const absence = this.#hidden.get(key);
    if (absence !== undefined) this.#absent.set(key, absence);
  }

  #noteInsertions(write: RowWrite): void {
    const overwriting = write.rows.filter(({ details }) => details.seqs.length > 0);
    const overwritten = keysWith(overwriting, "insert");
    const doesMore = write.intent.parts !== undefined || write.rows.some(({ key }) => !write.inserted.has(key));
    for (const key of write.inserted) {
      const isTaken = this.#isTaken(key);
      const hasStayed = overwritten.has(key) || this.#undeleted.has(key);
      const insertion: Insertion = { key, isTaken, hasStayed, doesMore };
      this.#judgeInitialValues(insertion, write);
      this.#keepForCorrection(insertion, write);
      this.#noteAbsence(insertion, write);
    }
  }

  /** Example: move a to x (refused); insert a (set aside). A deletion of a is set aside, because it would reach the old row. */
  #isTaken(key: string): boolean {
    return this.#undeleted.get(key) === "moved" || this.#insertions.has(key) || this.#absent.get(key) === "reserved";
  }

  /**
   * The initial values of a new row are no omitted change, unless they may be the credit of a transfer. Those of a move are safe
   * while its origin is deleted with it.
   *
   * Example: subtract 5 from a and insert x with a stock of 5 in one transaction (refused); put x. No move may carry that stock.
   */
  #judgeInitialValues({ key, isTaken, hasStayed, doesMore }: Insertion, { intent }: RowWrite): void {
    if (isTaken || hasStayed) this.#changed.add(key);
    else if (!doesMore || isMove(intent)) this.#changed.delete(key);
  }

  /**
   * A correction takes over only the user's own initial values. They would count twice if a member held the insertion.
   *
   * Example: insert x with a stock of 5 (refused); update x. The update inserts x with that stock.
   */
  #keepForCorrection({ key, hasStayed }: Insertion, { intent, decoded }: RowWrite): void {
    const mayPassOn = !intent.isForeign && !hasStayed && intent.isUnsent;
    this.#insertions.set(key, mayPassOn ? decoded : undefined);
  }

  /**
   * An update may correct only the user's own insertion under a free key, and only if its transaction did nothing but insert.
   *
   * Example: delete a; insert a (both refused). An update of a is set aside, because it would reach the old row. A put counts,
   * because it replaces that row as the insertion would have.
   */
  #noteAbsence({ key, isTaken, hasStayed, doesMore }: Insertion, { intent }: RowWrite): void {
    if (isTaken || isMove(intent)) this.#absent.set(key, "reserved");
    else if (intent.isForeign || doesMore || hasStayed) this.#absent.set(key, "missing");
  }
}

/** The omitted insertion of one row. */
interface Insertion {
  readonly key: string;
  /** The key has another row, at the origin of a move or of another tab. Later writes must not reach it. */
  readonly isTaken: boolean;
  /** The key still has a row that the writer has deleted. */
  readonly hasStayed: boolean;
  /** The transaction also writes to another group, or to rows that it does not insert. */
  readonly doesMore: boolean;
}

/**
 * A replacement that deletes rows is treated as a move, because it may be a copy that has completed one.
 *
 * Example: replace all rows by b and x (refused). A put of x is set aside, because x may be the row that is still at a.
 */
function withImpliedMove(write: RowWrite): RowWrite {
  const { intent, deleted } = write;
  return intent.replaces && deleted.size > 0 ? { ...write, intent: { ...intent, removes: true } } : write;
}
