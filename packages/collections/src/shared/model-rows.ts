// The stored rows of an open model. This process validates every write; the one that has the data open only stores it.
import { CrdtError, type StoredRow, type Value, isEqualValue } from "@coppice/crdt";
import { checkSameKey, keyOf, keyText, rowKeyText } from "../order/row-key.ts";
import { type RowWrite, mergedOf, planUpdate } from "../table/checked-row.ts";
import type { TableDefinition } from "../table/definition.ts";
import { differingFields, without } from "../table/read-row.ts";
import type { AnyRow } from "../table/table-index.ts";
import { copyOf } from "../copy-of.ts";
import { CollectionError } from "../error.ts";
import { CallOrder } from "./call-order.ts";
import { modelName } from "./map-table.ts";
import type { RowOperation, WriteTerms } from "./row-service.ts";
import { scanRows } from "./scan.ts";
import type { SharedRows } from "./shared-rows.ts";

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
    const { filled = null, merged = null, named = null } = write ?? {};
    return { version: this.#definition.version ?? null, filled, merged, named };
  }

  async get(key: unknown): Promise<AnyRow | undefined> {
    const [row] = await this.#order.send(keyText(this.#definition, key), () => this.#call("get", [key, true]));
    return row as AnyRow | undefined;
  }

  /**
   * Stores what `plan` returns for the stored row, and resolves to the row as it is then.
   *
   * @param given the object's fields
   * @param expected the row as it was last seen; `plan` is called again if it has changed
   */
  save(given: AnyRow, expected: AnyRow | undefined, plan: (stored: AnyRow | undefined) => RowWrite): Promise<AnyRow> {
    const definition = this.#definition;
    let [stored, write] = [expected, plan(expected)];
    const initial = Object.entries(definition.hasInitialValues ? definition.fields : {})
      .filter(
        ([field, type]) => given[field] !== undefined && !isEqualValue(given[field], type.nesting.read(undefined)),
      )
      .map(([field]) => field);
    return this.#order.hold(rowKeyText(definition, write.row), async () => {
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
        write = plan(stored);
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
      write: async (before, changes) => {
        const write = planUpdate(definition, before, copyOf(changes));
        checkSameKey(definition, key, write.row);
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
    return (await this.#order.send(text, () => this.#call("delete", [key, this.#terms()])))[0] === true;
  }

  async *scan(range: object): AsyncGenerator<StoredRow, void, undefined> {
    // A scan loses its snapshot when another process takes over the data, and may then meet a row that has moved.
    const seen = "by" in range ? new Set<string>() : undefined;
    for await (const row of this.#order.scan(scanRows(this.#rows, this.#name, range))) {
      if (seen === undefined || seen.size < seen.add(rowKeyText(this.#definition, row)).size) yield row;
    }
  }

  async sync(): Promise<void> {
    await this.#order.afterEarlier(() => this.#call("sync", []));
  }

  close(): Promise<void> {
    return this.#order.close();
  }
}
