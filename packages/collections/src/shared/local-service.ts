import { type StoredRow, type Value, isEqualValue } from "@coppice/crdt";
import type { BaseNode } from "@coppice/replication";
import { nextTurn } from "@coppice/storage/basics";
import { planPut } from "../table/checked-row.ts";
import type { TableDefinition } from "../table/definition.ts";
import { CollectionError } from "../error.ts";
import { OpenTable } from "../table/open-table.ts";
import { partitionOfKey } from "../table/partitions.ts";
import type { Range } from "../order/range.ts";
import { keyOf, keyText, rowKeyText } from "../order/row-key.ts";
import { without } from "../table/read-row.ts";
import { type TableStore, nodeTables } from "../table/store.ts";
import type { AnyRow } from "../table/table-index.ts";
import { type TableWrite, nothingWritten } from "../table/transaction.ts";
import { tableCalled } from "./map-table.ts";
import type { RowOperation, RowService, WriteTerms } from "./row-service.ts";
import { Scans } from "./scan.ts";

interface Handle {
  readonly table: OpenTable;
  readonly store: TableStore;
}

/** One table, of which partitions are opened when they are asked for. */
class ServedTable {
  readonly definition: TableDefinition;
  readonly scans: Scans = new Scans();
  readonly #node: BaseNode;
  readonly #parts = new Map<number, Promise<Handle>>();
  #whole: Promise<Handle> | undefined;

  constructor(node: BaseNode, definition: TableDefinition) {
    this.#node = node;
    this.definition = definition;
  }

  async #open(partition?: number): Promise<Handle> {
    const tables = nodeTables(this.#node);
    const shared = await tables.open(this.definition, partition === undefined ? {} : { partition });
    return { store: shared.store, table: new OpenTable(shared.store, () => tables.release(shared)) };
  }

  /** All of it; what was open in parts is in memory once. */
  whole(): Promise<Handle> {
    if (this.#whole === undefined) {
      const whole = this.#open();
      this.#whole = whole;
      whole.then(
        async () => {
          const parts = [...this.#parts.values()];
          this.#parts.clear();
          // Calls that were handed one of them use it within this turn.
          await nextTurn();
          await closeAll(parts);
        },
        () => (this.#whole = undefined),
      );
    }
    return this.#whole;
  }

  /** What has a key open. Rejects with `INVALID_KEY`. */
  async at(key: unknown): Promise<OpenTable> {
    const text = keyText(this.definition, key);
    const { partitions, unique } = this.definition;
    // A unique index has to see the rows of all partitions.
    if (this.#whole !== undefined || partitions === undefined || unique.size > 0) return (await this.whole()).table;
    const partition = partitionOfKey(this.definition, text, key) as number;
    let part = this.#parts.get(partition);
    if (part === undefined) {
      this.#parts.set(partition, (part = this.#open(partition)));
      part.catch(() => this.#parts.delete(partition));
    }
    const { table } = await part;
    // All of it may have been opened meanwhile.
    return this.#parts.has(partition) ? table : (await this.whole()).table;
  }

  close(): Promise<void> {
    return closeAll([...this.#parts.values(), ...(this.#whole === undefined ? [] : [this.#whole])]);
  }
}

async function closeAll(handles: readonly Promise<Handle>[]): Promise<void> {
  for (const handle of await Promise.allSettled(handles)) if (handle.status === "fulfilled") handle.value.table.close();
}

/** The rows of a node in this process. */
export class LocalService implements RowService {
  readonly #node: BaseNode;
  readonly #ownsNode: boolean;
  readonly #tables = new Map<string, ServedTable>();

  /** @param ownsNode whether the node was started for this, and closes with it */
  constructor(node: BaseNode, ownsNode: boolean) {
    this.#node = node;
    this.#ownsNode = ownsNode;
  }

  #table(name: string): ServedTable {
    const known = this.#tables.get(name);
    if (known !== undefined) return known;
    const definition = tableCalled(name);
    if (definition === undefined) {
      const message = `the process that owns the storage does not know ${name}: declare that model there, too`;
      throw new CollectionError("NOT_LOADED", message);
    }
    const table = new ServedTable(this.#node, definition);
    this.#tables.set(name, table);
    return table;
  }

  async call(name: string, operation: RowOperation, args: readonly Value[]): Promise<readonly Value[]> {
    const table = this.#table(name);
    const [first = null, second = null, third = null, fourth = null] = args;
    switch (operation) {
      case "get": {
        const open = await table.at(first);
        const row = second === true ? open.stored(first) : open.get(first);
        return row === undefined ? [] : [row as StoredRow];
      }
      case "put":
      case "save": {
        const key = keyOfRow(table, first);
        const change = { key, from: second as AnyRow | null, to: first as AnyRow };
        const open = await table.at(key);
        if (third !== null) return await saveIfUnchanged(open, change, termsOf(third));
        return [(await putEntry(open, change)) as StoredRow];
      }
      case "swap": {
        const change = { key: first, from: second as AnyRow | null, to: third as AnyRow };
        const open = await table.at(first);
        if (!isEqualValue(open.stored(first) ?? null, second)) return [false];
        if (fourth !== null) return [true, await writeRow(open, change, termsOf(fourth))];
        await (third === null ? open.delete(first) : putEntry(open, change));
        return [true];
      }
      case "delete": {
        const open = await table.at(first);
        const version = second === null ? table.definition.version : termsOf(second).version;
        return [await open.remove(first, { version: version ?? undefined })];
      }
      case "scan":
        return table.scans.page((await table.whole()).store, first as Range<AnyRow>, second as string | null, third);
      case "size":
        return [(await table.whole()).table.size];
      case "sync":
        await (first === true ? nothingWritten((await table.whole()).store.groups, undefined) : this.#node.sync());
        return [];
    }
  }

  async close(): Promise<void> {
    for (const table of this.#tables.values()) await table.close();
    if (this.#ownsNode) await this.#node.close();
  }
}

function keyOfRow({ definition }: ServedTable, row: Value): unknown {
  rowKeyText(definition, row as AnyRow);
  return keyOf(definition, row as AnyRow);
}

interface RowChange {
  readonly key: unknown;
  /** The row as the writer had read it. */
  readonly from: AnyRow | null;
  readonly to: AnyRow;
}

function termsOf(value: Value): WriteTerms {
  return value as unknown as WriteTerms;
}

/** A map sends no terms, because it has no schema and always writes a whole entry. */
function putEntry(table: OpenTable, { key, to }: RowChange): TableWrite<AnyRow> {
  return table.write(planPut(table.definition, to, () => table.stored(key)));
}

async function saveIfUnchanged(table: OpenTable, change: RowChange, terms: WriteTerms): Promise<readonly Value[]> {
  const { fieldNames } = table.definition;
  const stored = table.stored(change.key) ?? null;
  const [now, then] = [stored, change.from].map((row) => row && without(row, fieldNames));
  return isEqualValue(now, then) ? [await writeRow(table, change, terms), true] : [stored as StoredRow | null, false];
}

/** Resolves to the stored row once it is in the journal. The writer has validated it, perhaps with a newer schema. */
async function writeRow(table: OpenTable, { key, to }: RowChange, terms: WriteTerms): Promise<StoredRow> {
  const row = without(to, table.definition.fieldNames);
  const write = table.write(
    { row, filled: terms.filled ?? undefined, merged: terms.merged ?? undefined, named: terms.named ?? undefined },
    { version: terms.version ?? undefined },
  );
  const stored = table.stored(key);
  await write;
  return stored as StoredRow;
}
