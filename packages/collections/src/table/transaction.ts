import type { AnyCrdtType } from "@coppice/crdt";
import { Acknowledged, type MutateOptions, type BaseNode, OpenWrite } from "@coppice/replication";
import { checkNames, internalsOf } from "@coppice/replication/internal";
import type { BulkAck } from "./bulk-ack.ts";
import type { TableDefinition } from "./definition.ts";
import { type RestoreWait, afterRestore, checkTogether } from "./pending-restore.ts";
import type { AnyRow } from "./table-index.ts";
import type { GroupMutator, TableGroup } from "./table-group.ts";

/**
 * A write to a table, which is already applied. Awaiting it waits for its acknowledgement and yields its result; if it
 * is not awaited, it never rejects. It works as a promise, but is not declared as one, so that linters do not require
 * every write to be awaited.
 */
export interface TableWrite<Result> {
  readonly result: Result;
  readonly then: Promise<Result>["then"];
  readonly catch: Promise<Result>["catch"];
  readonly finally: Promise<Result>["finally"];
  readonly [Symbol.toStringTag]: string;
}

/** A write that is acknowledged with all of its transaction. */
class TransactedWrite<Result> extends Acknowledged<Result> implements TableWrite<Result> {
  readonly #acknowledge: () => Promise<unknown>;

  constructor(result: Result, acknowledge: () => Promise<unknown>) {
    super(result);
    this.#acknowledge = acknowledge;
  }

  override get [Symbol.toStringTag](): string {
    return "TableWrite";
  }

  protected override whenAcknowledged(): Promise<unknown> {
    return this.#acknowledge();
  }
}

/** A write that had nothing to write in some groups. The earlier one that made it needless may not be acknowledged yet. */
export function nothingWritten<Result>(groups: Iterable<TableGroup>, result: Result): TableWrite<Result> {
  const transaction = current ?? new Transaction(undefined);
  for (const group of groups) transaction.reliesOn(group);
  if (current === undefined) transaction.commit();
  return new TransactedWrite(result, transaction.acknowledge);
}

/** Who writes. */
export interface Author {
  /** The version of the program's schema. */
  readonly version: TableDefinition["version"];
  /** Set while an undo manager records the writes: the type whose mutators record those to a group. */
  readonly recording?: (group: TableGroup) => AnyCrdtType | undefined;
}

/** The event that a transaction has open in a group. */
interface OpenEvent {
  readonly group: TableGroup;
  readonly write: OpenWrite<GroupMutator>;
  readonly recording: Author["recording"];
}

/** What a transaction writes to one group of one table. */
interface GroupWrites {
  readonly mutator: GroupMutator;
  /** Shows a row that was written, and returns it. */
  readonly wrote: (key: string) => AnyRow | undefined;
  /** The key of each write in order, and the row that it replaced. */
  readonly keys: string[];
  readonly replaced: (AnyRow | undefined)[];
}

/** What a replacement of all rows notes; see `OpenWrite.bundle`. */
export interface Replacing {
  readonly spares?: true | undefined;
  readonly deletions?: Parameters<typeof OpenWrite.bundle>[3];
}

/** All that one `transact` callback writes. */
class Transaction {
  /** See `WriteNote.carries`. */
  carries: true | undefined;
  replacing: Replacing = {};
  /** Whether a program has called `transact`; see `UndoHistory`. */
  readonly isOfProgram: boolean;
  readonly #options: MutateOptions | undefined;
  /** Whether a server must accept the writes to all groups, or none. */
  readonly #isBundled: boolean;
  readonly #open = new Map<string, OpenEvent>();
  readonly #groups = new Map<TableGroup, GroupWrites>();
  /** Of the group that was written to last. */
  #latest: OpenWrite<GroupMutator> | undefined;
  #node: BaseNode | undefined;
  /** The keys of the groups in which it has deleted a row, even if another row has then taken that key. */
  readonly #removing = new Set<string>();
  readonly #reliesOn = new Map<TableGroup, () => unknown>();
  /** Why it cannot be kept, though its callback may go on. */
  #failure: { readonly error: unknown } | undefined;
  #acknowledged: readonly unknown[] = [];
  /** On a client, the writes of `#acknowledged` if they have made events. */
  #parts: readonly OpenWrite<unknown>[] = [];

  constructor(options: MutateOptions | undefined, isBundled = false, isOfProgram = false) {
    this.isOfProgram = isOfProgram;
    this.#options = options;
    this.#isBundled = isBundled;
  }

  readonly acknowledge = async (): Promise<void> => {
    const [relied] = this.#reliesOn.keys();
    // Without an event nothing has checked the storage, and after a failure its next commit may be far off.
    if (relied !== undefined && this.#options?.ack !== "memory") internalsOf(relied.node).checkStorage();
    await (this.#parts.length > 1 ? this.#surviving() : Promise.all(this.#acknowledged));
  };

  /** Waits for the default acknowledgement of its events, which involves no peer. */
  readonly acknowledgeLocally = (): Promise<unknown> =>
    Promise.all(Array.from(this.#groups.keys(), async (group) => await group.unchanged()()));

  /** A deletion may overtake the confirmation of a part. The other parts then tell whether the transaction has counted. */
  async #surviving(): Promise<void> {
    let overtaken: Error | undefined;
    await Promise.all(
      this.#parts.map((part, index) =>
        Promise.resolve(this.#acknowledged[index]).catch((error: Error & { code?: unknown }) => {
          if (error?.code !== "FORBIDDEN" || !part.isDeleted) throw overtaken ?? error;
          overtaken ??= error;
        }),
      ),
    );
    // A part also resolves with this client's own deletion, which proves nothing.
    if (overtaken && this.#parts.every(({ isDeleted }) => isDeleted)) throw overtaken;
  }

  get hasBegun(): boolean {
    return this.#open.size > 0;
  }

  /** Whether an event has become so large that further rows should go into another. */
  get isLarge(): boolean {
    return this.#latest?.isLarge === true;
  }

  /** Something was not written because it was so already. */
  reliesOn(group: TableGroup): void {
    if (!this.#reliesOn.has(group)) this.#reliesOn.set(group, group.unchanged(this.#options));
  }

  write<Result>(
    author: Author,
    group: TableGroup,
    isOne: boolean,
    change: (mutator: GroupMutator, wrote: (key: string) => AnyRow | undefined) => Result,
  ): TableWrite<Result> {
    const { mutator, wrote } = this.#groups.get(group) ?? this.#begin(author, group);
    const { version } = group.table;
    const open = this.#open.get(group.key);
    if (open?.recording !== author.recording) {
      const { name } = group.table.definition;
      throw new TypeError(`a transaction cannot write to the table ${name} by two handles if one has an undo manager`);
    }
    this.#latest = open?.write;
    try {
      stamp(author, mutator);
      const result = change(mutator, wrote);
      // A client writes again what is unconfirmed. If it makes no event, the acknowledgement of the open write waits.
      if (group.table.version === version && !group.isJudged) this.reliesOn(group);
      return new TransactedWrite(result, this.acknowledge);
    } catch (error) {
      // Part of several changes may be written, and can be taken back only with all the rest.
      if (!isOne) this.fail(error);
      throw error;
    }
  }

  #begin(author: Author, group: TableGroup): GroupWrites {
    const mutator = this.#mutator(author, group);
    const wrote = (key: string): AnyRow | undefined => {
      const row = group.show(mutator, key);
      writes.replaced.push(group.moveOn(key, row));
      writes.keys.push(key);
      if (row === undefined) this.#removing.add(group.key);
      return row;
    };
    const writes: GroupWrites = { mutator, wrote, keys: [], replaced: [] };
    this.#groups.set(group, writes);
    return writes;
  }

  #mutator({ recording }: Author, group: TableGroup): GroupMutator {
    this.#node ??= group.node;
    if (this.#node !== group.node) throw new TypeError("a transaction writes to the tables of one node");
    const known = this.#open.get(group.key);
    if (known !== undefined) {
      if (known.group.table.definition === group.table.definition) return known.write.mutator;
      const { name } = group.table.definition;
      throw new TypeError(`a transaction writes to the table ${name} by one of its definitions, not by two`);
    }
    const write = group.begin(this.#options, recording?.(group));
    this.#open.set(group.key, { group, write, recording });
    return write.mutator;
  }

  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  commit(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
    const isJudged = this.#isBundled && this.#node !== undefined && internalsOf(this.#node).isJudged;
    const writes = Array.from(this.#open.values(), ({ write }) => write);
    OpenWrite.check(writes, isJudged);
    if (this.#node !== undefined && this.#open.size + this.#reliesOn.size > 1)
      checkTogether(this.#node, [...this.#open.keys(), ...Array.from(this.#reliesOn.keys(), ({ key }) => key)]);
    for (const [{ key: name, table }, { keys, replaced }] of this.#groups) {
      const write = this.#open.get(name)?.write;
      if (write?.isPrechecked !== true) continue;
      // Of several writes to one key, the first has replaced the former row.
      for (const [key, before] of new Map(keys.map((each, at) => [each, replaced[at]] as const).toReversed()))
        write.checkRow(key, before, table.rows.get(key));
    }
    const written = writes.map((write) => write.commit(undefined, isJudged));
    if (isJudged) this.#bundle(writes);
    // A client writes again what is unconfirmed. So the refusal of an earlier write says nothing about the events of this one.
    const parts = written.filter((_, index) => writes[index]?.isPart);
    this.#parts = writes.filter(({ isPart }) => isPart);
    this.#acknowledged =
      parts.length > 0 ? parts : [...written, ...Array.from(this.#reliesOn.values(), (acknowledge) => acknowledge())];
    this.#tell();
  }

  /** Whether it has several rows in one group, and leaves one of them. */
  #mayRename(): boolean {
    return [...this.#groups].some(
      ([{ table }, { keys }]) => keys.some((key) => key !== keys[0]) && keys.some((key) => table.rows.has(key)),
    );
  }

  #bundle(writes: readonly OpenWrite<unknown>[]): void {
    const removes = this.#removing.size > 0;
    const mayMove = writes.length > 1 || (removes && this.#mayRename());
    const removing = new Set(Array.from(mayMove ? this.#removing : [], (key) => this.#open.get(key)?.write as unknown));
    // A row that is put back under its own key is no move, but it may carry values, too.
    const carries = removes ? this.carries : undefined;
    const { spares, deletions } = this.replacing;
    if (mayMove || carries || spares || deletions?.length)
      OpenWrite.bundle(writes, (write) => removing.has(write), { carries, spares }, deletions);
  }

  rollback(): void {
    for (const { write } of [...this.#open.values()].toReversed()) write.rollback();
    for (const [{ table }, { keys, replaced }] of this.#groups) {
      for (let at = keys.length - 1; at >= 0; at--) table.set(keys[at] as string, replaced[at], "local");
    }
    for (const [group, { keys }] of this.#groups) group.refreshOthers(keys);
    this.#tell();
  }

  #tell(): void {
    for (const group of this.#groups.keys()) group.tell();
  }
}

let current: Transaction | undefined;

/** The open transaction gives values to merged fields, which may have been read from another row. */
export function noteMergedValues(): void {
  if (current !== undefined) current.carries = true;
}

/** The transaction whose callback is running, if it has written already. */
export function begunTransaction(): object | undefined {
  return current?.hasBegun === true ? current : undefined;
}

/** Identifies the transaction whose callback is running. */
export function openTransaction(): object | undefined {
  return current;
}

/** Changes one row of a group. */
type ChangeRow = (mutator: GroupMutator) => unknown;

function stamp({ version }: Author, mutator: GroupMutator): void {
  if (version === undefined) mutator.stamp(1, 1);
  else mutator.stamp(version.version, version.writableFrom);
}

/**
 * Changes one row: as part of the transaction that is open, or as one event by itself. The result is what `answer` makes of
 * the row as it reads then.
 *
 * @param isOne whether `change` does one thing, which is done or not, whatever it throws
 */
export function writeRow<Result>(
  author: Author,
  group: TableGroup,
  key: string,
  isOne: boolean,
  change: ChangeRow,
  answer: (row: AnyRow | undefined) => Result,
): TableWrite<Result> {
  if (current !== undefined) {
    return current.write(author, group, isOne, (mutator, wrote) => {
      change(mutator);
      return answer(wrote(key));
    });
  }
  let row: AnyRow | undefined;
  const open = group.begin(undefined, author.recording?.(group));
  try {
    stamp(author, open.mutator);
    change(open.mutator);
    row = group.show(open.mutator, key);
    if (open.isPrechecked) open.checkRow(key, group.table.rows.get(key), row);
  } catch (error) {
    open.rollback();
    throw error;
  }
  const write = open.commit(answer(row));
  group.moveOn(key, row);
  group.tell();
  return write;
}

/** Changes many rows of a group within a transaction; `change` tells `wrote` of each. */
export function writeRows(
  author: Author,
  group: TableGroup,
  change: (mutator: GroupMutator, wrote: (key: string) => AnyRow | undefined) => void,
): void {
  void (current as Transaction).write(author, group, false, change);
}

/**
 * Writes atomically to several rows and tables of one node. `fn` reads its own writes, and an exception rolls them all
 * back. Subscribers are notified once. An asynchronous `fn` causes a `TypeError`.
 *
 * The transaction is one journal commit if the tables share a backend. A client's server accepts all of it or none. On a
 * client, one that is too large for a message throws `LIMIT_EXCEEDED` and changes nothing. Other nodes receive the rows of each group as one event, so they may show one group's change
 * before another's.
 *
 * Awaiting the result waits for the acknowledgement of all writes, and yields what `fn` returned, or the result of a
 * write that `fn` returned. A nested transaction is part of the outer one.
 *
 * @example
 * ```ts
 * import { createNode } from "coppice";
 * import { defineTable, openTable, transact, unchecked } from "coppice/collections";
 *
 * const seats = defineTable({ name: "seats", key: "id", schema: unchecked<{ id: string; guest: string }>() });
 * const node = await createNode({ types: [seats.type] });
 * const table = await openTable(node, seats);
 * table.put({ id: "a1", guest: "Ann" });
 * await transact(() => {
 *   table.delete("a1");
 *   table.put({ id: "b2", guest: "Ann" });
 * });
 * console.log(table.get("a1"), table.get("b2")?.guest); // undefined Ann
 * await node.close();
 * ```
 */
export function transact<Result>(fn: () => TableWrite<Result> | Result, options?: MutateOptions): TableWrite<Result> {
  if (typeof fn !== "function") throw new TypeError(`transact takes a function, not ${typeof fn}`);
  // The groups check the values. A nested or empty transaction gives its options to no group.
  if (options !== undefined) checkNames("transact", options, { ack: true, timeoutMs: true, signal: true });
  return run(fn, options, true, true);
}

/** A transaction of a bulk operation: a server accepts or refuses the writes to each group separately. */
export function transactByGroup<Result>(
  fn: () => TableWrite<Result> | Result,
  options?: MutateOptions,
): TableWrite<Result> {
  return run(fn, options, false);
}

/** A bulk operation that a server accepts whole or not at all. Its undo restores the deleted rows in any case. */
export function transactWhole(fn: () => Replacing, options: MutateOptions | undefined): TableWrite<void> {
  return run(() => void ((current as Transaction).replacing = fn()), options, true);
}

function run<Result>(
  fn: () => TableWrite<Result> | Result,
  options: MutateOptions | undefined,
  isBundled: boolean,
  isOfProgram = false,
): TableWrite<Result> {
  const outer = current;
  const transaction = outer ?? new Transaction(options, isBundled, isOfProgram);
  current = transaction;
  try {
    const result = resultOf(fn());
    if (outer === undefined) {
      current = undefined;
      transaction.commit();
    }
    return new TransactedWrite(result, transaction.acknowledge);
  } catch (error) {
    current = outer;
    if (outer === undefined) transaction.rollback();
    else outer.fail(error);
    throw error;
  }
}

/**
 * Writes items in one transaction, or on a client in as many as it takes to keep each event small enough to be sent. If
 * `write` returns a function, the transaction ends there, and the function is called before the next one. The caller must
 * await `ack.reached()` after its last batch.
 */
export async function transactEach<Item>(
  items: readonly Item[],
  write: (item: Item) => unknown,
  wait: RestoreWait,
  ack: BulkAck,
): Promise<void> {
  const isNested = current !== undefined;
  const writes: TableWrite<unknown>[] = [];
  for (let done = 0; done < items.length;) {
    let after: unknown;
    await afterRestore(wait, () => {
      let next = done;
      const whole = transactByGroup(() => {
        do after = write(items[next++] as Item);
        while (next < items.length && typeof after !== "function" && (isNested || current?.isLarge !== true));
        return (current as Transaction).acknowledgeLocally;
      }, ack.options);
      done = next;
      // A batch still waits for the storage, so that unsaved batches do not accumulate.
      const written = ack.defers(whole) ? new TransactedWrite(undefined, whole.result) : whole;
      return typeof after === "function" ? writes.push(written) : written;
    });
    if (typeof after === "function") after();
  }
  await Promise.all(writes);
}

function resultOf<Result>(returned: TableWrite<Result> | Result): Result {
  if (returned instanceof TransactedWrite) return returned.result as Result;
  if (typeof returned !== "object" || returned === null || !("then" in returned)) return returned as Result;
  // What goes on in it is no part of the transaction.
  Promise.resolve(returned).catch(() => undefined);
  throw new TypeError("the callback of transact() must be synchronous: it returned a promise");
}
