// Reads rows from the state of one group, without opening the table.
import type { RowMapView, StoredRow } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import { copyOf, hasMutablePart } from "../copy-of.ts";
import { keyOfText as parseKey } from "../order/row-key.ts";
import type { TableDefinition } from "./definition.ts";
import { layoutConflict, partitionOfGroup } from "./partitions.ts";
import { readOrStored } from "./read-row.ts";

/** Returns the key of a row from the text under which it is stored, as in the `keys` of `access.onWrite`. */
export function keyOfText<Key>(
  table: Pick<TableDefinition<unknown, unknown, Key>, "keyFields" | "isKeyList" | "types">,
  text: string,
): Key {
  if (!Array.isArray(table?.keyFields) || typeof text !== "string")
    throw new TypeError("keyOfText takes a result of defineTable and a string");
  return parseKey(table as TableDefinition, text) as Key;
}

/**
 * Some rows of a group, or all, as a table shows them, by the texts of their keys. Throws `LAYOUT_CONFLICT`.
 *
 * @internal For the other packages of this project.
 */
export function rowsOfGroup(
  table: TableDefinition,
  group: GroupId,
  view: RowMapView<StoredRow>,
  texts: Iterable<string> = view.keys(),
): Map<string, object> {
  if (partitionOfGroup(table, group) === undefined) throw layoutConflict(table, group);
  const rows = new Map<string, object>();
  for (const text of texts) {
    const stored = view.get(text);
    const row = stored && readOrStored(table, stored);
    if (row !== undefined) rows.set(text, hasMutablePart(row) ? copyOf(row) : row);
  }
  return rows;
}
