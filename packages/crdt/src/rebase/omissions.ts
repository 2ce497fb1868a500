// What the writes that a rebase has set aside, or that the server has lost, mean for the later writes.
import { type Actor, actorNode } from "../actor.ts";
import type { Dot } from "../dotted-version-vector.ts";
import { type Details, PLAIN } from "../kernel/delta-reader.ts";
import { OP_DELETE } from "../kernel/delta.ts";
import { KIND_MVREGISTER, SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { reveal } from "../kernel/register.ts";
import type { Cancels } from "../kernel/removal.ts";
import { type MapStore, type RegisterStore, type Stored, inChain } from "../kernel/store.ts";
import { STAMP } from "../types/schema-stamp.ts";
import type { Decoded, KernelOmissions, RewriteOperations } from "../kernel/rebased-operation.ts";
import type { Intent, OmissionFacts, WrittenEvent } from "./rebaser.ts";

/** What an operation does to a row. `put` writes all plain fields of an existing one, and `merge` changes a merged field. */
type RowEffect = "insert" | "put" | "update" | "merge" | "delete";

interface RowOperation {
  readonly key: string;
  readonly effect: RowEffect;
  readonly details: Details;
}

/** For all types with parts. The rules about rows apply only to a map of rows. */
export class NestedOmissions implements KernelOmissions {
  readonly #facts: OmissionFacts;
  readonly #read: (event: WrittenEvent) => Decoded;
  readonly #hasRows: boolean;
  /** The omitted events with removals, and the maps in which a later write has taken those over. */
  readonly #removals = new Map<Decoded, Set<string>>();
  /** The omitted insertions of rows that were not deleted since. Undefined unless a correction may take over their initial values. */
  readonly #insertions = new Map<string, Decoded | undefined>();
  /**
   * Rows that no update may insert. True if the row is still at the origin of a move, or its key has another row, so that only a
   * move may write it.
   */
  readonly #absent = new Map<string, boolean>();
  /** The entries of `#absent` whose rows an omitted undo has taken out of view. An omitted redo shows them again. */
  readonly #hidden = new Map<string, boolean | undefined>();
  /** Rows that exist although the writer has deleted them. True if that deletion was part of a move. */
  readonly #undeleted = new Map<string, boolean | undefined>();
  /** Rows whose plain fields an omitted write of several rows has set. They may have shown the content of another row. */
  readonly #exchanged = new Set<string>();
  /** Rows whose merged fields have shown an omitted change. */
  readonly #changed = new Set<string>();
  /**
   * Rows with lost writes of other nodes. No rebased deletion can cover those, so the row returns with their authors. False once
   * a write that counts has found the row.
   */
  readonly #returning = new Map<string, boolean>();
  /**
   * The rows that a transaction inserts or deletes, from that step until its undo, if another group has omitted both. A write in
   * between builds on the step, which that group could not know.
   */
  readonly #voidSteps: Set<string>[] = [];
  /** Whether an omitted move has a part in another group. */
  #hasHalfMove = false;
  /** Whether a copy has taken over an omitted removal. Its undo would not restore that. */
  #hasTakenOver = false;

  constructor(facts: OmissionFacts, read: (event: WrittenEvent) => Decoded, hasRows: boolean) {
    this.#facts = facts;
    this.#read = read;
    this.#hasRows = hasRows;
  }

  bars(event: WrittenEvent, intent: Intent = {}): boolean {
    const { parts, removes, carries, replaces, spares, undoes, omit, isNeedless } = intent;
    const { isLost } = this.#facts;
    if (undoes && !omit && this.#hasTakenOver) return true;
    const isOrdinary = this.#absent.size + this.#undeleted.size + this.#voidSteps.length === 0 && !isLost;
    if (!this.#hasRows || (isOrdinary && !(omit ?? (removes || carries || replaces)))) return false;
    const decoded = this.#read(event);
    const rows = rowOperations(decoded);
    if (omit === "void" && parts && !isNeedless) {
      if (undoes && this.#voidSteps.length > 0) this.#voidSteps.splice(-undoes.length);
      else this.#voidSteps.push(keysWith(rows, "insert", "delete"));
    } else if (rows.some(({ key }) => this.#voidSteps.some((keys) => keys.has(key)))) return true;
    const mayReturn = (dot: Dot): boolean => actorNode(dot.actor) !== actorNode(event.actor) && isLost?.(dot) === true;
    // The last write that has followed a lost one does not count. The row may be missing, and no update may insert it.
    for (const { key } of rows) if (this.#returning.get(key) && !this.#absent.has(key)) this.#absent.set(key, false);
    for (const { key, details } of rows)
      if (namedIn(details, decoded.actors).some(mayReturn)) this.#returning.set(key, true);
    const [deleted, whole] = [keysWith(rows, "delete"), keysWith(rows, "insert", "put")];
    for (const key of deleted)
      if ((carries && this.#changed.has(key)) || (removes && (this.#returning.has(key) || this.#exchanged.has(key))))
        return true;
    for (const key of whole) if (this.#absent.get(key) && this.#changed.has(key)) return true;
    // A replacement of all rows also completes the omitted moves within this map, with the values that those have carried.
    if (replaces?.some((path) => path.length === 0))
      return (
        this.#hasHalfMove ||
        // An import may spare a row that an omitted write has deleted, moved or exchanged.
        (spares && this.#exchanged.size + this.#undeleted.size > 0) ||
        [...this.#changed].some((key) => this.#undeleted.get(key) || this.#absent.get(key)) ||
        [...this.#undeleted].some(([key, isMoved]) => whole.has(key) && (isMoved || removes !== undefined))
      );
    return rows.some(({ key, effect }) => {
      if (removes && deleted.has(key)) return this.#absent.has(key);
      // No insertion may overwrite a row that has stayed at the origin of a move, and no move or undo one that has stayed at all.
      if (effect === "insert" && this.#undeleted.get(key)) return true;
      if (whole.has(key) && (removes !== undefined || undoes) && this.#undeleted.has(key)) return true;
      if (whole.has(key)) return removes === undefined && this.#absent.get(key);
      // A plain deletion of an absent row has its effect, unless that row stays at the origin of a move.
      return effect === "delete" ? this.#absent.get(key) : this.#absent.has(key);
    });
  }

  counts(event: WrittenEvent, { replaces = [], undoes }: Intent = {}): void {
    for (const path of replaces) for (const done of this.#removals.values()) done.add(JSON.stringify(path));
    if (this.#absent.size + this.#insertions.size + this.#returning.size + this.#undeleted.size === 0) return;
    const rows = rowOperations(this.#read(event));
    for (const key of keysWith(rows, "delete")) {
      this.#undeleted.delete(key);
      this.#insertions.delete(key);
    }
    for (const key of keysWith(rows, "insert", "put")) this.#absent.delete(key);
    for (const key of undoes ? [] : keysWith(rows, "insert")) if (this.#undeleted.has(key)) this.#changed.add(key);
    for (const { key } of rows) if (this.#returning.has(key)) this.#returning.set(key, false);
    for (const { key } of rows) if (this.#insertions.has(key)) this.#insertions.set(key, undefined);
  }

  setAside(event: WrittenEvent, intent: Intent): void {
    const { parts, undoes, isRefused, isForeign, isUnsent } = intent;
    const decoded = this.#read(event);
    if (decoded.operations.kinds.some((kind) => kind < 0)) this.#removals.set(decoded, new Set());
    const rows = this.#hasRows ? rowOperations(decoded) : [];
    const deleted = keysWith(rows, "delete");
    // The copy of a replacement may have completed a move.
    const removes = (intent.replaces && deleted.size > 0) || intent.removes;
    this.#hasHalfMove ||= parts !== undefined && removes !== undefined;
    for (const key of keysWith(rows, "merge")) {
      this.#changed.add(key);
      if (this.#insertions.has(key)) this.#insertions.set(key, undefined);
    }
    const hasSeveral = parts !== undefined || rows.some(({ key }) => key !== rows[0]?.key);
    for (const key of hasSeveral ? keysWith(rows, "put", "update") : []) this.#exchanged.add(key);
    // The server has judged the write, so it had the row.
    for (const { key } of rows) if (isRefused && this.#returning.has(key)) this.#returning.set(key, false);
    // Unless its step is omitted, too, the undo of a move leaves the row at the target.
    const movedBack = new Set(rows.map(({ key }) => key).filter((key) => hasSeveral && !this.#undeleted.has(key)));
    for (const key of deleted) {
      if (!this.#absent.has(key)) this.#undeleted.set(key, removes);
      if (!undoes) continue;
      this.#hidden.set(key, this.#absent.get(key));
      this.#absent.delete(key);
    }
    for (const key of undoes ? keysWith(rows, "insert") : []) {
      const entry = movedBack.has(key) || this.#hidden.get(key);
      if (entry !== undefined) this.#absent.set(key, entry);
    }
    const overwritten = keysWith(
      rows.filter(({ details }) => details.seqs.length > 0),
      "insert",
    );
    const inserted = keysWith(rows, "insert");
    // An update must not insert a row without the rest of its transaction.
    const isPart = parts !== undefined || rows.some(({ key }) => !inserted.has(key));
    for (const key of undoes ? [] : inserted) {
      // The key has another row, at the origin of a move or of another tab. Later writes must not reach it.
      const isTaken = this.#undeleted.get(key) || this.#insertions.has(key) || this.#absent.get(key);
      // The writer has deleted that row, so a `put` or a deletion may replace it, as the insertion would have.
      const hasStayed = overwritten.has(key) || this.#undeleted.has(key);
      // The initial values of a part may be the credit of a transfer. Those of a move are safe while its origin is deleted with it.
      if (isTaken || hasStayed) this.#changed.add(key);
      else if (!isPart || removes !== undefined) this.#changed.delete(key);
      this.#insertions.set(key, !isForeign && !hasStayed && isUnsent ? decoded : undefined);
      if (isTaken || removes !== undefined) this.#absent.set(key, true);
      else if (isForeign || isPart || hasStayed) this.#absent.set(key, false);
    }
  }

  rewrite(event: Decoded, rewrite: RewriteOperations, { replaces = [] }: Intent = {}): boolean {
    const kept = keysWith(this.#hasRows && replaces.length > 0 ? rowOperations(event) : [], "insert", "put", "update");
    for (const path of replaces) {
      const only = (operation: Operation): boolean =>
        this.#isRemovalBelow(path, operation, kept, event.time) && (this.#hasTakenOver = true);
      for (const [omitted, done] of this.#removals)
        if (!done.has(JSON.stringify(path)) && !rewrite(omitted, { only })) return false;
    }
    const carried = new Map<Decoded, Set<string | undefined>>();
    const carries = (key: string): boolean => {
      const insertion = this.#insertions.get(key);
      if (insertion !== undefined)
        carried.set(insertion, (carried.get(insertion) ?? new Set<string | undefined>()).add(key));
      return insertion !== undefined;
    };
    return (
      rewrite(event, { carries }) &&
      [...carried].every(([insertion, keys]) => rewrite(insertion, { only: ({ path }) => keys.has(path.keys[0]) }))
    );
  }

  /** @param kept the rows that the replacement, which is of this `time`, writes */
  #isRemovalBelow(above: readonly string[], operation: Operation, kept: ReadonlySet<string>, time: number): boolean {
    const { cursor, former, path, key, details } = operation;
    if (shapeOf(cursor.kind) !== SHAPE_MAP || above.some((name, depth) => path.keys[depth] !== name)) return false;
    if (!this.#hasRows || above.length > 0) return true;
    // A replacement of rows leaves the merged fields of those that stay. A row with a later time may have come after it.
    const shown = inChain((former.find() as MapStore | undefined)?.children.get(key), KIND_MVREGISTER);
    const stays = kept.has(key) || (shown !== undefined && (shown as RegisterStore).time < time);
    return path.keys.length === 0 && details.code === OP_DELETE && !stays;
  }
}

function rowOperations({ operations: { paths, keys, values, details }, time }: Decoded): RowOperation[] {
  return paths
    .map(({ keys: [above] }, index): RowOperation => ({
      key: above ?? (keys[index] as string),
      effect: above === undefined ? effectOf(values[index], time) : "merge",
      details: details[index] ?? PLAIN,
    }))
    .filter(({ key }) => key !== "" && key !== STAMP);
}

function effectOf(stored: Stored, time: number): RowEffect {
  const value = reveal(stored);
  if (Array.isArray(value)) return value[1] >= time ? "put" : "update";
  return value === undefined ? "delete" : "insert";
}

function keysWith(rows: readonly RowOperation[], ...effects: readonly RowEffect[]): Set<string> {
  return new Set(rows.filter(({ effect }) => effects.includes(effect)).map(({ key }) => key));
}

/** The events whose values an operation replaces or removes. */
function namedIn({ actors, seqs, cancels }: Details, names: readonly Actor[]): Dot[] {
  const cancelled = ({ rows, children }: Cancels): Dot[] => [
    ...rows.map(({ actor, last }) => ({ actor: names[actor] as Actor, seq: last })),
    ...[...children.values()].flat().flatMap(cancelled),
  ];
  return [
    ...actors.map((actor, index) => ({ actor: names[actor] as Actor, seq: seqs[index] as number })),
    ...cancels.flatMap(([, each]) => each.flatMap(cancelled)),
  ];
}
