// What the writes that a rebase has set aside, or that the server has lost, mean for the later writes.
// `row-differences.ts` records what they leave different, and `barring-rules.ts` judges each later write by that.
//
// | term           | meaning                                                                                  |
// |----------------|------------------------------------------------------------------------------------------|
// | to count       | of a write: to be in the new state, itself or as a copy                                  |
// | omitted        | set aside or void; a void write is left out because the result is the same without it    |
// | to bar         | to require that a write is set aside                                                     |
// | lost           | seen by the writer, but no longer on the server                                          |
// | part           | what a transaction of several groups writes to one of them                               |
// | step           | the writes that one undo takes back                                                      |
// | move           | a transaction that deletes a row at its origin, and may write it at a target             |
// | replacement    | a write that states the whole content of a map                                           |
// | initial values | what an insertion gives to the merged fields of its row, such as counters                |
// | correction     | an update or put whose copy inserts the row, because the original insertion is omitted   |
//
// Each example lists a client's writes in order, and is a test in `omissions.test.ts`. The server has the rows a and b, and the
// keys x and y are free. A row has the plain field `text` and the counter `stock`.
import { actorNode } from "../actor.ts";
import type { Dot } from "../dotted-version-vector.ts";
import { OP_DELETE } from "../kernel/delta.ts";
import { KIND_MVREGISTER, SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import type { Decoded, KernelOmissions, Operation, RewriteOperations } from "../kernel/rebased-operation.ts";
import { type MapStore, type RegisterStore, inChain } from "../kernel/store.ts";
import { isBarred } from "./barring-rules.ts";
import type { Intent, OmissionFacts, WrittenEvent } from "./rebaser.ts";
import { RowDifferences } from "./row-differences.ts";
import { type RowWrite, keysWith, rowOperations, rowWriteOf } from "./row-write.ts";

/** For all types with parts. The rules about rows apply only to a map of rows. */
export class NestedOmissions implements KernelOmissions {
  readonly #facts: OmissionFacts;
  readonly #read: (event: WrittenEvent) => Decoded;
  readonly #hasRows: boolean;
  /** The omitted events with removals, and the maps in which a later write has taken those over. */
  readonly #removals = new Map<Decoded, Set<string>>();
  readonly #differences = new RowDifferences();
  /** For each void step whose undo is still to come, the rows that it inserts or deletes. */
  readonly #voidSteps: Set<string>[] = [];
  /** Whether a copy has taken over an omitted removal. */
  #hasTakenOver = false;

  constructor(facts: OmissionFacts, read: (event: WrittenEvent) => Decoded, hasRows: boolean) {
    this.#facts = facts;
    this.#read = read;
    this.#hasRows = hasRows;
  }

  /** It also records void steps and returning rows, so it must see every event once. */
  bars(event: WrittenEvent, intent: Intent = {}): boolean {
    if (this.#mayUndoTakeOver(intent)) return true;
    if (!this.#hasRows || this.#isOrdinary(intent)) return false;
    const write = rowWriteOf(this.#read(event), intent);
    if (isVoidedElsewhere(intent)) this.#followVoidStep(write);
    else if (this.#buildsOnVoidStep(write)) return true;
    const { isLost } = this.#facts;
    const mayReturn = (dot: Dot): boolean => actorNode(dot.actor) !== actorNode(event.actor) && isLost?.(dot) === true;
    this.#differences.noteReturning(write, mayReturn);
    return isBarred(write, this.#differences.known);
  }

  counts(event: WrittenEvent, intent: Intent = {}): void {
    for (const path of intent.replaces ?? [])
      for (const done of this.#removals.values()) done.add(JSON.stringify(path));
    if (this.#differences.isAffectedByCopies) this.#differences.counts(rowWriteOf(this.#read(event), intent));
  }

  /** The rules are `#keepRemovals` and those of `RowDifferences.setAside`. */
  setAside(event: WrittenEvent, intent: Intent): void {
    const decoded = this.#read(event);
    this.#keepRemovals(decoded);
    if (this.#hasRows) this.#differences.setAside(rowWriteOf(decoded, intent));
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
      const insertion = this.#differences.insertionOf(key);
      if (insertion !== undefined)
        carried.set(insertion, (carried.get(insertion) ?? new Set<string | undefined>()).add(key));
      return insertion !== undefined;
    };
    return (
      rewrite(event, { carries }) &&
      [...carried].every(([insertion, keys]) => rewrite(insertion, { only: ({ path }) => keys.has(path.keys[0]) }))
    );
  }

  /** Example: delete a (refused); replace all rows by b. The copy of the replacement takes over the deletion of a. */
  #keepRemovals(decoded: Decoded): void {
    if (decoded.operations.kinds.some((kind) => kind < 0)) this.#removals.set(decoded, new Set());
  }

  /**
   * An undo restores only what the original of its step has removed.
   *
   * Example: delete a (refused); replace all rows by b; undo. The copy of the replacement deletes a. The undo would not restore it.
   */
  #mayUndoTakeOver({ undoes, omit }: Intent): boolean {
    return undoes !== undefined && !omit && this.#hasTakenOver;
  }

  /** Whether no rule about rows can apply, so that the event need not be decoded. */
  #isOrdinary({ omit, removes, carries, replaces }: Intent): boolean {
    if (this.#differences.hasMisplacedRows || this.#voidSteps.length > 0 || this.#facts.isLost) return false;
    return !(omit ?? (removes || carries || replaces));
  }

  /** Steps are undone in reverse order, so an undo ends the latest ones. */
  #followVoidStep({ rows, intent: { undoes } }: RowWrite): void {
    if (undoes && this.#voidSteps.length > 0) this.#voidSteps.splice(-undoes.length);
    else this.#voidSteps.push(keysWith(rows, "insert", "delete"));
  }

  /**
   * Another group that omits a step with its undo cannot know of the writes between them in this group.
   *
   * Example: insert x in a transaction of two groups (void); update x; undo the transaction (void). The update would insert x, and
   * nothing would delete it.
   */
  #buildsOnVoidStep({ rows }: RowWrite): boolean {
    return rows.some(({ key }) => this.#voidSteps.some((keys) => keys.has(key)));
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

/** Whether a part is void because another group has omitted both its transaction and the undo of that. */
function isVoidedElsewhere({ omit, parts, isNeedless }: Intent): boolean {
  return omit === "void" && Boolean(parts) && !isNeedless;
}
