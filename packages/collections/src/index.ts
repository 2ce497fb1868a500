export { between } from "./order/between.ts";
export { type CheckedRow, checkRows } from "./table/check-rows.ts";
export {
  type CompleteRow,
  type FieldMutators,
  type IndexSource,
  type IndexValue,
  type KeyOf,
  type TableDefinition,
  type TableOptions,
  defineTable,
  unchecked,
} from "./table/definition.ts";
export type { LoadOptions } from "./table/load-source.ts";
export { CollectionError, type CollectionErrorCode } from "./error.ts";
export {
  type Model,
  type ModelInstance,
  type ModelObject,
  type ModelRange,
  type ModelStore,
  model,
} from "./shared/model.ts";
export { type Partition, partitionOf } from "./table/partitions.ts";
export { type Query, type Reducer, count, sum } from "./table/query.ts";
export { type EntryRange, type OpenMapOptions, type PersistentMap, openMap } from "./shared/persistent-map.ts";
export type { StoreOptions } from "./shared/shared-rows.ts";
export { type ExportOptions, exportRows } from "./files/export-rows.ts";
export type { CellReaders } from "./files/cell-readers.ts";
export type { DateOptions } from "./files/file-style.ts";
export type { FileFormat } from "./files/format.ts";
export {
  type DirectoryProgress,
  type ImportJsonlOptions,
  type ImportedDirectory,
  importJsonl,
} from "./files/import-jsonl.ts";
export {
  type BadLine,
  type FilePlace,
  type ImportOptions,
  type ImportProgress,
  type ImportResult,
  importRows,
} from "./files/import-rows.ts";
export type { FileSource } from "./files/text-source.ts";
export type { Range } from "./order/range.ts";
export { type SetAsideTableWrite, setAsideWrites } from "./table/set-aside-writes.ts";
export type { OpenProgress, OpenTableOptions } from "./table/store.ts";
export {
  type RowSource,
  type RowUpdate,
  type Table,
  type TableHandle,
  type TableHandleOf,
  type TableOf,
  type WriteAllOptions,
  type WriteProgress,
  openTable,
} from "./table/table.ts";
export type { RowChange } from "./table/table-rows.ts";
export type { TableUndoManager, TableUndoStep } from "./table/table-undo.ts";
export { type TableWrite, transact } from "./table/transaction.ts";
export { keyOfText, rowsOfGroup } from "./table/group-rows.ts";
