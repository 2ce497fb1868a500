import type { Value } from "@coppice/crdt";
import type { TableDefinition } from "../table/definition.ts";
import type { AnyRow } from "../table/table-index.ts";

/**
 * What can be done to the rows of persistent maps and models, wherever they are open: in this process or in another one of
 * this machine. Arguments and answers are plain values.
 *
 * | operation | arguments                | answers                                                                  |
 * |-----------|--------------------------|--------------------------------------------------------------------------|
 * | `get`     | key                      | the row, if there is one                                                 |
 * | `put`     | row                      | the row                                                                  |
 * | `save`    | row, the row as it was   | the row, of which only the fields were written that differ from what was |
 * | `swap`    | key, the row as it was   | true, once there is the new row, or none without one; false, and nothing |
 * |           | or null, the new or null | is written, where the row is not as it was                               |
 * | `delete`  | key                      | whether it was there                                                     |
 * | `scan`    | range, the last place    | place and row, of some hundred rows                                      |
 * |           | or null, the scan's id   |                                                                          |
 * | `size`    |                          | how many rows there are                                                  |
 * | `sync`    |                          | nothing, once all that was written is on stable storage                  |
 *
 * With the argument true, `sync` waits only until the table is in the journal.
 *
 * Models add arguments, and only they use `save`. With these, rows are as they are stored, before `read`:
 *
 * | operation     | further arguments                 | answers                                                       |
 * |---------------|-----------------------------------|---------------------------------------------------------------|
 * | `get`         | true                              | the row                                                       |
 * | `put`, `save` | for `put` null; the terms         | the row or null, and false if nothing was written because the |
 * |               |                                   | row is not as it was (for `put`: because there is one)        |
 * | `swap`        | the terms                         | also the new row                                              |
 * | `delete`      | the terms                         |                                                               |
 */
export type RowOperation = "get" | "put" | "save" | "swap" | "delete" | "scan" | "size" | "sync";

/** What the process that stores a row needs to know about the writer and its `RowWrite`. */
export interface WriteTerms {
  readonly version: NonNullable<TableDefinition["version"]> | null;
  readonly filled: readonly string[] | null;
  readonly merged: AnyRow | null;
  readonly named: readonly string[] | null;
}

export interface RowService {
  /** Rejects with the errors of tables, and with {@link LinkLost} where the rows are in another process that has ended. */
  call(table: string, operation: RowOperation, args: readonly Value[]): Promise<readonly Value[]>;
  close(): Promise<void>;
}

/** The process that has the rows open has ended, or closes. */
export class LinkLost extends Error {
  override readonly name = "LinkLost";
  /** Whether the operation may have been carried out. */
  readonly mayBeDone: boolean;

  constructor(mayBeDone: boolean) {
    super("the process that owns the storage has exited");
    this.mayBeDone = mayBeDone;
  }
}
