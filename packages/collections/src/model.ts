/// <reference lib="esnext.disposable" preserve="true" />
import "@coppice/storage/dispose-symbols";
import { type StoredRow, type StructFields, type StructValue, type Value, isEqualValue } from "@coppice/crdt";
import type { BaseNode } from "@coppice/replication";
import { checkPut, checkUpdate } from "./checked-row.ts";
import { copyOf } from "./copy-of.ts";
import type { IndexValue, TableDefinition } from "./definition.ts";
import { CollectionError } from "./error.ts";
import { scanRows } from "./persistent-map.ts";
import type { Range } from "./range.ts";
import { checkSameKey, keyOf, keyText, rowKeyText } from "./row-key.ts";
import { modelName } from "./shared/map-table.ts";
import { SharedRows } from "./shared/shared-rows.ts";
import type { RowUpdate } from "./table.ts";
import type { AnyRow } from "./table-index.ts";

/** What every object of a model has beside its fields. */
export interface ModelObject {
  /**
   * Stores the object; resolves once it is in the journal. Of one that was stored or loaded before, only the fields that
   * have changed since are written, so what others did to the rest stays.
   */
  save(): Promise<void>;
  /** Deletes what is stored under the object's key; whether it was there. */
  delete(): Promise<boolean>;
}

/** What a model's `open` gives: its storage, to be closed. */
export interface ModelStore extends AsyncDisposable {
  /** Resolves once all that was written is on stable storage. */
  sync(): Promise<void>;
  /** Idempotent; the model rejects with `CLOSED` until it is opened again. */
  close(): Promise<void>;
}

/** A range without functions: it may be read in another process. */
export type ModelRange<IndexName extends string> = Omit<Range<never, IndexName>, "filter">;

/** An object of a model: the fields of its row, those that merge in their own way as they were read, and the methods. */
export type ModelInstance<Row, Fields extends StructFields> = Row & StructValue<Fields> & ModelObject;

type Constructor<Instance> = abstract new (...parameters: never[]) => Instance;

/** A class whose objects are rows, as {@link model} makes it. */
export interface Model<Input, Row, Key, Fields extends StructFields, IndexName extends string> {
  /** A new object, with the schema's defaults. Throws `CrdtError` `INVALID_VALUE`. */
  new (fields: Input): ModelInstance<Row, Fields>;
  /**
   * Opens the storage that the model lies in, by default `./data/` and the name of its table: by URI or directory, or a node,
   * which then replicates it. Rejects as `openMap` does.
   */
  open(target?: string | BaseNode): Promise<ModelStore>;
  /** The object of a key; undefined when there is none. */
  load<Instance>(this: Constructor<Instance>, key: Key): Promise<Instance | undefined>;
  exists(key: Key): Promise<boolean>;
  /** Whether it was there. */
  delete(key: Key): Promise<boolean>;
  /**
   * Changes an object as `fn` says, and resolves to it. No update of another process of this machine is lost: where the
   * object has changed meanwhile, `fn` is called again. Rejects with `NOT_FOUND` where there is none, `OUTCOME_UNKNOWN` when
   * the process that has the data open ended before it answered.
   */
  update<Instance>(
    this: Constructor<Instance>,
    key: Key,
    fn: (object: Instance) => RowUpdate<Input> | Promise<RowUpdate<Input>>,
  ): Promise<Instance>;
  /** The objects of a range, page by page; all of them by default. */
  scan<Instance>(this: Constructor<Instance>, range?: ModelRange<IndexName>): AsyncGenerator<Instance, void, undefined>;
  /** Those with a value of an index. */
  scanIndex<Instance>(
    this: Constructor<Instance>,
    index: IndexName,
    value: IndexValue,
  ): AsyncGenerator<Instance, void, undefined>;
}

/** The rows as they were when an object of a model was read or stored. */
const knownRows = new WeakMap<object, AnyRow>();

/** Rows that come from the storage: what others have written is not checked. */
const storedRows = new WeakSet<object>();

/** The storage of a model, and how its objects become rows. */
class ModelRows {
  readonly definition: TableDefinition;
  readonly #name: string;
  #rows: SharedRows | undefined;

  constructor(definition: TableDefinition) {
    this.definition = definition;
    this.#name = modelName(definition);
  }

  async open(target: string | BaseNode): Promise<ModelStore> {
    if (this.#rows !== undefined) {
      throw new TypeError(`the model ${this.definition.name} is open: close what its open() has given first`);
    }
    const rows = new SharedRows(target);
    this.#rows = rows;
    const close = async (): Promise<void> => {
      if (this.#rows === rows) this.#rows = undefined;
      await rows.close();
    };
    try {
      await rows.open();
    } catch (error) {
      await close();
      throw error;
    }
    return {
      sync: async () => void (await rows.call(this.#name, "sync", [])),
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  get #open(): SharedRows {
    if (this.#rows !== undefined) return this.#rows;
    throw new CollectionError("CLOSED", `the model ${this.definition.name} is not open: await its open() first`);
  }

  async call(
    operation: "get" | "put" | "save" | "swap" | "delete",
    args: readonly unknown[],
  ): Promise<Value | undefined> {
    return (await this.#open.call(this.#name, operation, args as readonly Value[]))[0];
  }

  async get(key: unknown): Promise<AnyRow | undefined> {
    keyText(this.definition, key);
    return (await this.call("get", [key])) as AnyRow | undefined;
  }

  scan(range: object): AsyncGenerator<StoredRow, void, undefined> {
    return scanRows(this.#open, this.#name, range);
  }
}

/** What an object has of its own, but for fields without a value. */
function rowOf(object: object): AnyRow {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));
}

async function save(rows: ModelRows, object: object): Promise<void> {
  const { definition } = rows;
  const given = copyOf(rowOf(object));
  const read = knownRows.get(object);
  const row = checkPut(definition, given, () => read);
  // Under another key it is a new object.
  const known = read !== undefined && rowKeyText(definition, read) === rowKeyText(definition, row) ? read : undefined;
  const stored = await (known === undefined
    ? rows.call("put", [row])
    : rows.call("save", [row, plain(definition, known)]));
  // It takes on what others have changed, but not over what the program has changed while it was being saved.
  for (const field of Object.keys({ ...row, ...(stored as AnyRow) })) {
    if (!isEqualValue((object as AnyRow)[field], given[field])) continue;
    const value = (stored as AnyRow)[field];
    if (value === undefined) Reflect.deleteProperty(object, field);
    else if (!isEqualValue(value, given[field])) Reflect.set(object, field, copyOf(value));
  }
  knownRows.set(object, stored as AnyRow);
}

/** A row without the fields that merge in their own way. */
function plain({ fields }: TableDefinition, row: AnyRow): AnyRow {
  return Object.fromEntries(Object.entries(row).filter(([field]) => !Object.hasOwn(fields, field)));
}

/**
 * A class whose objects are the rows of a table, stored and loaded one by one, in a directory that several processes of one
 * machine may open. Extend it with methods of your own: `class User extends model(users) {}`.
 */
export function model<Input, Row, Key, Fields extends StructFields, IndexName extends string>(
  definition: TableDefinition<Input, Row, Key, Fields, IndexName>,
): Model<Input, Row, Key, Fields, IndexName> {
  const rows = new ModelRows(definition as unknown as TableDefinition);
  const table = rows.definition;

  class RowObject {
    constructor(fields: AnyRow) {
      Object.assign(this, storedRows.has(fields) ? copyOf(fields) : checkPut(table, fields));
    }

    save(): Promise<void> {
      return save(rows, this);
    }

    async delete(): Promise<boolean> {
      return (await rows.call("delete", [keyOf(table, this as AnyRow)])) === true;
    }

    /** An object of this class, or of one that extends it, as a row has it. */
    static from(row: AnyRow): object {
      storedRows.add(row);
      const object = Reflect.construct(this, [row]) as object;
      knownRows.set(object, row);
      return object;
    }

    static open(target: string | BaseNode = `level:./data/${table.name}`): Promise<ModelStore> {
      return rows.open(target);
    }

    static async load(key: unknown): Promise<object | undefined> {
      const row = await rows.get(key);
      return row === undefined ? undefined : this.from(row);
    }

    static async exists(key: unknown): Promise<boolean> {
      return (await rows.get(key)) !== undefined;
    }

    static async delete(key: unknown): Promise<boolean> {
      keyText(table, key);
      return (await rows.call("delete", [key])) === true;
    }

    static async update(key: unknown, fn: (object: object) => AnyRow | Promise<AnyRow>): Promise<object> {
      for (;;) {
        const before = await rows.get(key);
        if (before === undefined) {
          throw new CollectionError("NOT_FOUND", `the model ${table.name} has no object ${JSON.stringify(key)}`);
        }
        const after = checkUpdate(table, before, await fn(this.from(before)));
        checkSameKey(table, key, after);
        if ((await rows.call("swap", [key, before, after])) !== true) continue;
        const own = Object.entries(before).filter(([field]) => Object.hasOwn(table.fields, field));
        return this.from({ ...after, ...Object.fromEntries(own) });
      }
    }

    static async *scan(range: object = {}): AsyncGenerator<object, void, undefined> {
      for await (const row of rows.scan(range)) yield this.from(row);
    }

    static scanIndex(index: string, value: IndexValue): AsyncGenerator<object, void, undefined> {
      return this.scan({ by: index, eq: value });
    }
  }
  return RowObject as unknown as Model<Input, Row, Key, Fields, IndexName>;
}
