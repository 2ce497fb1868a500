// The stored rows of an open model. This process validates every write; the one that has the data open only stores it.
import { CrdtError, type StoredRow, type Value, isEqualValue } from "@coppice/crdt";
import { checkSameKey, keyOf, keyText, rowKeyText } from "../order/row-key.ts";
import { type RowWrite, mergedOf, planUpdate } from "../table/checked-row.ts";
import type { TableDefinition } from "../table/definition.ts";
import { differingFields, without } from "../table/read-row.ts";
import type { AnyRow } from "../table/table-index.ts";
import { copyOf } from "../copy-of.ts";
import { CollectionError } from "../error.ts";
import { CallOrder, type Replaced } from "./call-order.ts";
import { modelName } from "./map-table.ts";
import type { RowOperation, WriteTerms } from "./row-service.ts";
import { scanRows } from "./scan.ts";
import type { SharedRows } from "./shared-rows.ts";

/** How to save an object. */
export interface SavePlan {
  /** The row as it was last seen, and the write for it. */
  readonly expected: AnyRow | undefined;
  readonly write: RowWrite;
  /** The write for a row that has changed since. */
  readonly replan: (stored: AnyRow | undefined) => RowWrite;
  readonly replaced: Replaced;
}

export class ModelRows {
  readonly #definition: TableDefinition;
  readonly #name: string;
  readonly #rows: SharedRows;
  readonly #order: CallOrder;

  constructor(definition: TableDefinition, rows: SharedRows) {
    this.#definition = definition;
    this.#name = modelName(definition);
    this.#rows = rows;
    this.#order = new CallOrder(rows);
  }

  #call(operation: RowOperation, args: readonly unknown[]): Promise<readonly Value[]> {
    return this.#rows.call(this.#name, operation, args as readonly Value[]);
  }

  #terms(write?: RowWrite): WriteTerms {
    return { version: this.#definition.version ?? null, filled: write?.filled ?? null, merged: write?.merged ?? null };
  }

  async get(key: unknown): Promise<AnyRow | undefined> {
    const [row] = await this.#order.send(keyText(this.#definition, key), () => this.#call("get", [key, true]));
    return row as AnyRow | undefined;
  }

  /** Stores an object with the fields `given`, and resolves to the row as it is then. */
  save(given: AnyRow, plan: SavePlan): Promise<AnyRow> {
    const definition = this.#definition;
    let { expected: stored, write } = plan;
    const initial = Object.entries(definition.fields)
      .filter(
        ([field, type]) => given[field] !== undefined && !isEqualValue(given[field], type.nesting.read(undefined)),
      )
      .map(([field]) => field);
    return this.#order.hold(rowKeyText(definition, write.row), plan.replaced, async () => {
      for (;;) {
        const basis = stored && without(stored, definition.fieldNames);
        // An earlier release does not say whether it has created the row. Both requests are sent together.
        const [found, [row, isWritten]] = await Promise.all([
          initial.length === 0 ? undefined : this.#call("get", [keyOf(definition, write.row)]),
          this.#call(basis === undefined ? "put" : "save", [write.row, basis ?? null, this.#terms(write)]),
        ]);
        if (isWritten === undefined) this.#checkStored(basis, write, row as AnyRow, found?.length === 0 ? initial : []);
        if (isWritten !== false) return row as AnyRow;
        stored = (row ?? undefined) as AnyRow | undefined;
        write = plan.replan(stored);
      }
    });
  }

  /** Applies the changes that `fn` returns for the stored row, and resolves to the row as it is then. */
  update(key: unknown, fn: (stored: AnyRow) => AnyRow | Promise<AnyRow>): Promise<AnyRow> {
    const definition = this.#definition;
    return this.#order.update<AnyRow, AnyRow, AnyRow>(keyText(definition, key), {
      read: async () => {
        const [row] = await this.#call("get", [key, true]);
        if (row !== undefined) return row as AnyRow;
        throw new CollectionError("NOT_FOUND", `the model ${definition.name} has no object ${JSON.stringify(key)}`);
      },
      change: fn,
      write: async (before, changes, replaced) => {
        const write = planUpdate(definition, before, copyOf(replaced === "all" ? changes : without(changes, replaced)));
        checkSameKey(definition, key, write.row);
        if (replaced === "all") return { result: { ...write.row, ...mergedOf(definition, before) } };
        const result = await this.#swap(key, before, write);
        return result && { result };
      },
    });
  }

  /** Stores a write if the row is still `before`, and resolves to the row as it is then; undefined if it had changed. */
  async #swap(key: unknown, before: AnyRow, write: RowWrite): Promise<AnyRow | undefined> {
    const [isWritten, row] = await this.#call("swap", [key, before, write.row, this.#terms(write)]);
    if (isWritten !== true || row !== undefined) return row as AnyRow | undefined;
    const intended = { ...write.row, ...mergedOf(this.#definition, before) };
    // Another process may have written since, so only a missing field shows a loss.
    const [current] = await this.#call("get", [key]);
    const missing = Object.keys(write.row).filter((field) => !Object.hasOwn((current ?? intended) as AnyRow, field));
    this.#checkStored(before, write, without(intended, missing), []);
    return intended;
  }

  /**
   * A process of an earlier release puts each row through its own schema, which drops the fields that it lacks, and
   * gives merged fields no initial values.
   *
   * @param initial the merged fields that should have got one
   */
  #checkStored(before: AnyRow | undefined, { row, filled }: RowWrite, stored: AnyRow, initial: string[]): void {
    const plain = differingFields(before ?? {}, row).filter(
      (field) =>
        row[field] !== undefined && filled?.includes(field) !== true && !isEqualValue(row[field], stored[field]),
    );
    const lost = [...plain, ...initial];
    if (lost.length === 0) return;
    // The row exists now, and an existing row ignores the values of merged fields.
    const remedy = initial.length === 0 ? "and save again" : "then delete the object and save it again";
    const message = `the process that owns the storage runs an earlier release, and saved an object of ${this.#definition.name} without the new value of ${lost.join(", ")}: upgrade that process, ${remedy}`;
    throw new CrdtError("UNSUPPORTED_VERSION", message);
  }

  async delete(key: unknown): Promise<boolean> {
    const text = keyText(this.#definition, key);
    return (await this.#order.replace(text, () => this.#call("delete", [key, this.#terms()])))[0] === true;
  }

  async *scan(range: object): AsyncGenerator<StoredRow, void, undefined> {
    // A scan loses its snapshot when another process takes over the data, and may then meet a row that has moved.
    const seen = "by" in range ? new Set<string>() : undefined;
    for await (const row of this.#order.scan(scanRows(this.#rows, this.#name, range))) {
      if (seen === undefined || seen.size < seen.add(rowKeyText(this.#definition, row)).size) yield row;
    }
  }

  sync(): Promise<void> {
    return this.#order.sync(this.#name);
  }

  close(): Promise<void> {
    return this.#order.close();
  }
}
