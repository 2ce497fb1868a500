import { Acknowledged, type MutateOptions, type BaseNode, type OpenWrite, whenSettled } from "@coppice/replication";
import type { AnyRow } from "./table-index.ts";
import type { GroupMutator, TableGroup } from "./table-group.ts";
import { untilAborted } from "./turns.ts";

/**
 * What a write to a table returns: it is applied already. Await it for its acknowledgement, which yields the result; a
 * write that nobody awaits never rejects. It can be used as a promise, and is not declared as one so that linters do not
 * ask for every write to be awaited.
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

/** A write that had nothing to write. The earlier one that made it needless may still be on its way to the journal. */
export function nothingWritten<Result>(node: BaseNode, result: Result): TableWrite<Result> {
  current?.reliesOn(node);
  return new TransactedWrite(result, () => whenSettled(node));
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

/** All that one `transact` callback writes. */
class Transaction {
  readonly #options: MutateOptions | undefined;
  readonly #open = new Map<string, { readonly group: TableGroup; readonly write: OpenWrite<GroupMutator> }>();
  readonly #groups = new Map<TableGroup, GroupWrites>();
  /** Of the group that was written to last. */
  #latest: OpenWrite<GroupMutator> | undefined;
  #node: BaseNode | undefined;
  #reliesOn: BaseNode | undefined;
  /** Why it cannot be kept, though its callback may go on. */
  #failure: { readonly error: unknown } | undefined;
  #acknowledged: readonly Promise<unknown>[] = [];

  constructor(options: MutateOptions | undefined) {
    this.#options = options;
  }

  readonly acknowledge = (): Promise<unknown> => Promise.all([...this.#acknowledged, this.#earlier()]);

  /** Whether an event has become so large that further rows should go into another. */
  get isLarge(): boolean {
    return this.#latest?.isLarge === true;
  }

  /** Something was not written because it was so already. */
  reliesOn(node: BaseNode): void {
    this.#reliesOn = node;
  }

  async #earlier(): Promise<void> {
    const { ack, signal } = this.#options ?? {};
    if (this.#reliesOn === undefined || ack === "memory") return;
    await untilAborted(ack === "sync" ? this.#reliesOn.sync() : whenSettled(this.#reliesOn), signal);
  }

  write<Result>(
    group: TableGroup,
    isOne: boolean,
    change: (mutator: GroupMutator, wrote: (key: string) => AnyRow | undefined) => Result,
  ): TableWrite<Result> {
    const { mutator, wrote } = this.#groups.get(group) ?? this.#begin(group);
    const { version } = group.table;
    this.#latest = this.#open.get(group.key)?.write;
    try {
      stamp(group, mutator);
      const result = change(mutator, wrote);
      if (group.table.version === version) this.reliesOn(group.node);
      return new TransactedWrite(result, this.acknowledge);
    } catch (error) {
      // Part of several changes may be written, and can be taken back only with all the rest.
      if (!isOne) this.fail(error);
      throw error;
    }
  }

  #begin(group: TableGroup): GroupWrites {
    const mutator = this.#mutator(group);
    const wrote = (key: string): AnyRow | undefined => {
      const row = group.show(mutator, key);
      writes.replaced.push(group.moveOn(key, row));
      writes.keys.push(key);
      return row;
    };
    const writes: GroupWrites = { mutator, wrote, keys: [], replaced: [] };
    this.#groups.set(group, writes);
    return writes;
  }

  #mutator(group: TableGroup): GroupMutator {
    this.#node ??= group.node;
    if (this.#node !== group.node) throw new TypeError("a transaction writes to the tables of one node");
    const known = this.#open.get(group.key);
    if (known !== undefined) {
      if (known.group.table.definition === group.table.definition) return known.write.mutator;
      const { name } = group.table.definition;
      throw new TypeError(`a transaction writes to the table ${name} by one of its definitions, not by two`);
    }
    const write = group.begin(this.#options);
    this.#open.set(group.key, { group, write });
    return write.mutator;
  }

  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  commit(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
    for (const { write } of this.#open.values()) write.check();
    this.#acknowledged = [...this.#open.values()].map(({ write }) => write.commit(undefined));
    this.#tell();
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

/** Changes one row of a group; returns false where it was so already. */
type ChangeRow = (mutator: GroupMutator) => unknown;

function stamp(group: TableGroup, mutator: GroupMutator): void {
  const { version } = group.table.definition;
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
  group: TableGroup,
  key: string,
  isOne: boolean,
  change: ChangeRow,
  answer: (row: AnyRow | undefined) => Result,
): TableWrite<Result> {
  if (current !== undefined) {
    return current.write(group, isOne, (mutator, wrote) => {
      change(mutator);
      return answer(wrote(key));
    });
  }
  let row: AnyRow | undefined;
  let isNeedless: boolean;
  const open = group.begin();
  try {
    stamp(group, open.mutator);
    isNeedless = change(open.mutator) === false;
    row = group.show(open.mutator, key);
  } catch (error) {
    open.rollback();
    throw error;
  }
  const write = open.commit(answer(row));
  group.moveOn(key, row);
  group.tell();
  return isNeedless ? nothingWritten(group.node, write.result) : write;
}

/** Changes many rows of a group within a transaction; `change` tells `wrote` of each. */
export function writeRows(
  group: TableGroup,
  change: (mutator: GroupMutator, wrote: (key: string) => void) => void,
): void {
  if (current === undefined) throw new TypeError("many rows are written in a transaction");
  void current.write(group, false, change);
}

/**
 * Writes to several rows and tables of one node, all or nothing: `fn` sees what it has written, and a throw takes all of it
 * back. Subscribers hear of it once. `fn` is synchronous (`TypeError` otherwise).
 *
 * On this node it is one commit of the journal, where the tables share a backend. Other nodes get the rows of each group as
 * one event: what must change together everywhere belongs into one table, and into one partition of it.
 *
 * Returns what `fn` returned, to be awaited for the acknowledgement of all that was written. A write that `fn` returns
 * counts as its result. Within another transaction it is part of that one.
 */
export function transact<Result>(fn: () => TableWrite<Result> | Result, options?: MutateOptions): TableWrite<Result> {
  if (typeof fn !== "function") throw new TypeError(`transact takes a function, not ${typeof fn}`);
  const outer = current;
  const transaction = outer ?? new Transaction(options);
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

/** Writes items in one transaction, or on a client in as many as it takes to keep each event small enough to be sent. */
export async function transactEach<Item>(items: readonly Item[], write: (item: Item) => unknown): Promise<void> {
  const isNested = current !== undefined;
  for (let next = 0; next < items.length;) {
    await transact(() => {
      do write(items[next++] as Item);
      while (next < items.length && (isNested || current?.isLarge !== true));
    });
  }
}

function resultOf<Result>(returned: TableWrite<Result> | Result): Result {
  if (returned instanceof TransactedWrite) return returned.result as Result;
  if (typeof returned !== "object" || returned === null || !("then" in returned)) return returned as Result;
  // What goes on in it is no part of the transaction.
  Promise.resolve(returned).catch(() => undefined);
  throw new TypeError("the callback of transact() must be synchronous: it returned a promise");
}
