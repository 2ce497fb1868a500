/// <reference lib="esnext.disposable" preserve="true" />
import "@coppice/storage/dispose-symbols";
import { type StructFields, type StructValue, isEqualValue } from "@coppice/crdt";
import type { BaseNode } from "@coppice/replication";
import { type RowWrite, checkPut, initialOf, planPut, planUpdate } from "../table/checked-row.ts";
import { checkNames, checkNoOptions } from "@coppice/storage/basics";
import type { StorageTarget } from "@coppice/storage/registry";
import { copyOf } from "../copy-of.ts";
import type { IndexValue, TableDefinition } from "../table/definition.ts";
import { CollectionError } from "../error.ts";
import type { Range } from "../order/range.ts";
import { keyOf } from "../order/row-key.ts";
import { modelName } from "./map-table.ts";
import { ModelRows } from "./model-rows.ts";
import { differingFields, readOrStored } from "../table/read-row.ts";
import { SharedRows, type StoreOptions } from "./shared-rows.ts";
import type { RowUpdate } from "../table/table.ts";
import type { AnyRow } from "../table/table-index.ts";
import { ObjectMemory } from "./object-memory.ts";

/** The methods of a model's objects. */
export interface ModelObject {
  /**
   * Stores the object, and resolves once it is stored. For an object that was loaded or saved before, only the
   * changed fields are written, so concurrent changes to other fields survive. A deleted object is stored again whole.
   */
  save(): Promise<void>;
  /** Deletes the stored object with this key, and resolves to whether it existed. */
  delete(): Promise<boolean>;
}

/** The open storage of a model. */
export interface ModelStore extends AsyncDisposable {
  /** Resolves once all writes are on stable storage. */
  sync(): Promise<void>;
  /** Idempotent; the model rejects with `CLOSED` until it is opened again. */
  close(): Promise<void>;
}

/** A range without functions, so that it can be sent to another process. */
export type ModelRange<IndexName extends string> = Omit<Range<never, IndexName>, "filter">;

/** An object of a model: its row's fields, the values of its merged fields when it was loaded, and its methods. */
export type ModelInstance<Row, Fields extends StructFields> = Row & StructValue<Fields> & ModelObject;

type Constructor<Instance> = abstract new (...parameters: never[]) => Instance;

/** A class whose objects are rows; the result of {@link model}. */
export interface Model<Input, Row, Key, Fields extends StructFields, IndexName extends string> {
  /** A new object, with the schema's defaults. Throws `CrdtError` `INVALID_VALUE`. */
  new (fields: Input): ModelInstance<Row, Fields>;
  /**
   * Opens the model's storage: a URI, a directory, or a node that replicates it. The default is `./data/` plus the
   * table's name. Rejects as `openMap` does.
   */
  open(target?: string | StorageTarget | BaseNode, options?: StoreOptions): Promise<ModelStore>;
  /** Resolves to the object with a key, or to undefined. */
  load<Instance>(this: Constructor<Instance>, key: Key): Promise<Instance | undefined>;
  /** Resolves to whether an object with this key is stored. */
  exists(key: Key): Promise<boolean>;
  /** Deletes an object, and resolves to whether it existed. */
  delete(key: Key): Promise<boolean>;
  /**
   * Applies the changes that `fn` returns, and resolves to the object. If another process has changed the object
   * meanwhile, `fn` is called again. Rejects with `NOT_FOUND`, or with `OUTCOME_UNKNOWN` if the process that owns the
   * storage exited before it responded.
   */
  update<Instance>(
    this: Constructor<Instance>,
    key: Key,
    fn: (object: Instance) => RowUpdate<Input> | Promise<RowUpdate<Input>>,
  ): Promise<Instance>;
  /** Iterates over the objects of a range, by default all. */
  scan<Instance>(this: Constructor<Instance>, range?: ModelRange<IndexName>): AsyncGenerator<Instance, void, undefined>;
  /** Iterates over the objects that have a value in an index. */
  scanIndex<Instance>(
    this: Constructor<Instance>,
    index: IndexName,
    value: IndexValue,
  ): AsyncGenerator<Instance, void, undefined>;
}

/** What a model knows about one of its objects. */
interface Known {
  /** The row when the object was loaded or last saved: as stored, and as `read` showed it. */
  row?: { readonly stored: AnyRow; readonly shown: AnyRow };
  /** Of a new object: the fields that the schema filled in. */
  readonly defaults?: AnyRow;
  /** The fields at the latest `save` that is still under way. */
  saving?: AnyRow | undefined;
}

const knownOf = new ObjectMemory<Known>();

/** Rows that come from the storage: what others have written is not checked. */
const storedRows = new WeakSet<object>();

/** The storage of a model, while it is open. */
class ModelStorage {
  readonly #definition: TableDefinition;
  #rows: ModelRows | undefined;

  constructor(definition: TableDefinition) {
    this.#definition = definition;
    // This process may have to serve the model to others before it opens it.
    modelName(definition);
  }

  async open(target: string | StorageTarget | BaseNode, options: StoreOptions): Promise<ModelStore> {
    checkNames("open", options, ["durability"]);
    if (this.#rows !== undefined) {
      throw new TypeError(`the model ${this.#definition.name} is open: close the result of its open() first`);
    }
    const shared = new SharedRows(target, options);
    const rows = new ModelRows(this.#definition, shared);
    this.#rows = rows;
    const close = async (): Promise<void> => {
      if (this.#rows === rows) this.#rows = undefined;
      await rows.close();
    };
    try {
      await shared.open();
    } catch (error) {
      await close();
      throw error;
    }
    return { sync: () => rows.sync(), close, [Symbol.asyncDispose]: close };
  }

  get rows(): ModelRows {
    if (this.#rows !== undefined) return this.#rows;
    throw new CollectionError("CLOSED", `the model ${this.#definition.name} is not open: await its open() first`);
  }
}

/** What an object has of its own, but for fields without a value. */
function rowOf(object: object): AnyRow {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));
}

/** How to write a new object: as `put` does, where the constructor's defaults are no edits. */
function planNew(definition: TableDefinition, given: AnyRow, defaults: AnyRow, stored: AnyRow | undefined): RowWrite {
  const write = planPut(definition, given, () => stored);
  if (stored === undefined) return write;
  const filled = Object.keys(defaults).filter(
    (field) => !Object.hasOwn(stored, field) && isEqualValue(given[field], defaults[field]),
  );
  return { ...write, filled: [...(write.filled ?? []), ...filled] };
}

function store(definition: TableDefinition, rows: ModelRows, known: Known, given: AnyRow): Promise<AnyRow> {
  const { row, saving = given, defaults = {} } = known;
  if (row === undefined) return rows.save(undefined, (stored) => planNew(definition, given, defaults, stored));
  // An object under another key, or one that was deleted, is stored whole, with what this version does not know.
  const planWhole = (stored: AnyRow | undefined): RowWrite => planPut(definition, given, () => stored ?? row.stored);
  if (!isEqualValue(keyOf(definition, given), keyOf(definition, row.shown))) return rows.save(undefined, planWhole);
  const changed = [...differingFields(row.shown, given), ...differingFields(saving, given)];
  const changes = Object.fromEntries(changed.map((field) => [field, given[field]]));
  return rows.save(row.stored, (stored) => {
    if (stored === undefined) return planWhole(undefined);
    // A save names the whole object, except for what others have changed since it was read.
    const others = differingFields(row.shown, readOrStored(definition, stored));
    const named = Object.keys(given).filter((field) => !others.includes(field));
    return { ...planUpdate(definition, stored, changes), named: [...named, ...changed] };
  });
}

async function save(definition: TableDefinition, rows: ModelRows, object: object): Promise<void> {
  const known = knownOf.get(object) ?? {};
  const given = copyOf(rowOf(object));
  const storing = store(definition, rows, known, given);
  known.saving = given;
  const stored = await storing.finally(() => {
    if (known.saving === given) known.saving = undefined;
  });
  const shown = readOrStored(definition, stored);
  // It takes on what others have changed, but not over what the program has changed while it was being saved.
  for (const field of Object.keys({ ...known.row?.shown, ...shown })) {
    if (!isEqualValue((object as AnyRow)[field], given[field])) continue;
    if (shown[field] === undefined) Reflect.deleteProperty(object, field);
    else if (!isEqualValue(shown[field], given[field])) Reflect.set(object, field, copyOf(shown[field]));
  }
  knownOf.set(object, Object.assign(known, { row: { stored, shown } }));
}

/** Gives a new object its fields. */
function initialize(definition: TableDefinition, object: object, fields: AnyRow): void {
  const row = checkPut(definition, fields);
  Object.assign(object, row, initialOf(definition, fields));
  const defaults = Object.entries(row).filter(([field]) => fields[field] === undefined);
  knownOf.set(object, { defaults: copyOf(Object.fromEntries(defaults)) });
}

/** An object of a model's class, or of one that extends it; undefined if there is no row. */
function objectOf(
  definition: TableDefinition,
  type: new (fields: AnyRow) => object,
  stored?: AnyRow,
): object | undefined {
  if (stored === undefined) return undefined;
  const shown = readOrStored(definition, stored);
  storedRows.add(shown);
  const object = new type(shown);
  knownOf.set(object, { row: { stored, shown } });
  return object;
}

/**
 * Returns a class whose objects are the rows of a table, in a directory that several processes of one machine can open.
 * Extend it with your own methods: `class User extends model(users) {}`.
 */
export function model<Input, Row, Key, Fields extends StructFields, IndexName extends string>(
  definition: TableDefinition<Input, Row, Key, Fields, IndexName>,
): Model<Input, Row, Key, Fields, IndexName> {
  const table = definition as unknown as TableDefinition;
  const storage = new ModelStorage(table);

  class RowObject {
    constructor(fields: AnyRow) {
      knownOf.admit(this);
      if (storedRows.has(fields)) Object.assign(this, copyOf(fields));
      else initialize(table, this, fields);
    }

    async save(): Promise<void> {
      checkNoOptions("save", arguments[0]);
      await save(table, storage.rows, this);
    }

    async delete(): Promise<boolean> {
      checkNoOptions("delete", arguments[0]);
      return await storage.rows.delete(keyOf(table, this as AnyRow));
    }

    static open(
      target: string | StorageTarget | BaseNode = `level:./data/${table.name}`,
      options: StoreOptions = {},
    ): Promise<ModelStore> {
      return storage.open(target, options);
    }

    static async load(key: unknown): Promise<object | undefined> {
      return objectOf(table, this, await storage.rows.get(key));
    }

    static async exists(key: unknown): Promise<boolean> {
      return (await storage.rows.get(key)) !== undefined;
    }

    static async delete(key: unknown): Promise<boolean> {
      checkNoOptions("delete", arguments[1]);
      return await storage.rows.delete(key);
    }

    static async update(key: unknown, fn: (object: object) => AnyRow | Promise<AnyRow>): Promise<object | undefined> {
      checkNoOptions("update", arguments[2]);
      const after = await storage.rows.update(key, (before) => fn(objectOf(table, this, before) as object));
      return objectOf(table, this, after);
    }

    static async *scan(range: object = {}): AsyncGenerator<object, void, undefined> {
      for await (const row of storage.rows.scan(range)) {
        const object = objectOf(table, this, row);
        if (object !== undefined) yield object;
      }
    }

    static scanIndex(index: string, value: IndexValue): AsyncGenerator<object, void, undefined> {
      return this.scan({ by: index, eq: value });
    }
  }
  return RowObject as unknown as Model<Input, Row, Key, Fields, IndexName>;
}
