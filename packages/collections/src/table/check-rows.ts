// The check that a server runs on its users' writes to a table.
import { CrdtError, type StructFields, Trial, isEqualValue } from "@coppice/crdt";
import { type Check, type CheckFunction, type CheckedChange, ReplicationError } from "@coppice/replication";
import { uniqueValues } from "@coppice/replication/internal";
import type { GroupId } from "@coppice/storage";
import { isRecord } from "../copy-of.ts";
import { CollectionError } from "../error.ts";
import { rowKeyText } from "../order/row-key.ts";
import type { CompleteRow, IndexSource, TableDefinition } from "./definition.ts";
import { validateChange, valueAt } from "./foreign-values.ts";
import { partitionOfGroup, partitionOfRow } from "./partitions.ts";
import { readOrStored, without } from "./read-row.ts";
import { requestRows } from "./request-rows.ts";
import { type AnyRow, TableIndex } from "./table-index.ts";

/** A change of one row of a table. */
export interface CheckedRow<Row> extends CheckedChange<Row> {
  /** Returns all rows of the group as they would be after the whole write, in no particular order. It reads each of them. */
  readonly rows: () => readonly Row[];
}

/**
 * Creates a check for `access.checks` that covers all groups of a table. Each changed row must pass the table's schema, and have
 * its proper key and partition. Then `check` is called, with rows as the table returns them, merged fields included.
 * Unique indexes are enforced within each group. Throws `INVALID_OPTIONS` for an encrypted table.
 *
 * @param check returns the reason for a refusal. Without it, only the schema is enforced
 *
 * @example
 * ```ts
 * import { createNode, precheck } from "coppice";
 * import { checkRows, defineTable, openTable, unchecked } from "coppice/collections";
 *
 * const bids = defineTable({ name: "bids", key: "id", schema: unchecked<{ id: string; price: number }>() });
 * const checks = [checkRows(bids, ({ after }) => (after && after.price < 0 ? "no negative prices" : undefined))];
 *
 * // A server takes them as `access.checks`. A page can run them too:
 * const node = await createNode({ types: [bids.type] });
 * precheck(node, { user: { id: "ann" }, checks });
 * const table = await openTable(node, bids);
 * try {
 *   table.put({ id: "b1", price: -1 });
 * } catch (error) {
 *   console.log(String(error)); // ReplicationError: no negative prices
 * }
 * await node.close();
 * ```
 */
export function checkRows<Input, Row, Key, Fields extends StructFields, IndexName extends string, Last>(
  table: TableDefinition<Input, Row, Key, Fields, IndexName, Last>,
  check?: CheckFunction<CheckedRow<CompleteRow<Row, Fields>>>,
): Check {
  const definition = table as unknown as TableDefinition;
  if (typeof definition?.type?.apply !== "function") throw new TypeError("checkRows takes a result of defineTable");
  if (definition.type.encryption !== undefined) {
    const message = `the table ${definition.name} is encrypted, so a server cannot check its rows; use onWrite`;
    throw new ReplicationError("INVALID_OPTIONS", message);
  }
  if (check !== undefined && typeof check !== "function")
    throw new TypeError(`checkRows takes a function, not ${typeof check}`);
  const shown = (stored: unknown): AnyRow | undefined =>
    stored === undefined ? undefined : readOrStored(definition, stored as AnyRow);
  const judgeShown: Check["judge"] = ({ user, group, key, before, after }, values) => {
    const fault =
      after === undefined
        ? undefined
        : findFault(definition, group, key, before as AnyRow | undefined, after as AnyRow);
    if (fault !== undefined) return `row ${JSON.stringify(key)}: ${fault}`;
    const rows = (): unknown => Array.from(values?.() ?? [], shown);
    return check?.({ user, group, before, after, rows } as CheckedRow<CompleteRow<Row, Fields>>);
  };
  const unique = [...definition.indexes]
    .filter(([name]) => definition.unique.has(name))
    .map(([name, source]) => {
      const index = new TableIndex(source as IndexSource<AnyRow>);
      return { name, textsOf: (stored: unknown) => index.uniqueTexts(shown(stored)) };
    });
  return {
    below: [definition.name],
    type: definition.type,
    isKeyed: true,
    Trial,
    version: definition.version?.version,
    judge:
      definition.read === undefined
        ? judgeShown
        : (change, values) =>
            judgeShown({ ...change, before: shown(change.before), after: shown(change.after) }, values),
    judgeShown,
    judgeId: (group) =>
      partitionOfGroup(definition, group) === undefined
        ? `rows belong in another group of the table ${definition.name}`
        : undefined,
    prepare: (mutator) => requestRows(definition, mutator),
    ...(unique.length > 0 && { uniqueValues: uniqueValues(unique) }),
  };
}

function findFault(
  definition: TableDefinition,
  group: GroupId,
  key: string,
  before: AnyRow | undefined,
  after: AnyRow,
): string | undefined {
  const { schema, fieldNames, name } = definition;
  try {
    const plain = without(after, fieldNames);
    const output = validateChange(schema, plain, () => before && without(before, fieldNames)) as AnyRow;
    const coerced = findCoerced(plain, output, before, "");
    if (coerced !== undefined) return coerced;
    if (rowKeyText(definition, after) !== key) return `the row is stored under another key than its own`;
    const place = partitionOfGroup(definition, group);
    if (place !== undefined && place.partition === partitionOfRow(definition, key, after)) return undefined;
    return `the row belongs in another group of the table ${name}`;
  } catch (error) {
    if (error instanceof CrdtError || error instanceof CollectionError) return error.message;
    throw error;
  }
}

/** A value that is valid only after coercion would reach readers as it is. */
function findCoerced(value: unknown, output: unknown, before: unknown, path: string): string | undefined {
  if (value === undefined) return undefined;
  if (typeof value !== typeof output)
    return isEqualValue(value, before) ? undefined : `expected ${typeof output}, received ${typeof value} (at ${path})`;
  const isList = Array.isArray(value) && Array.isArray(output) && value.length === output.length;
  if (!isList && !isRecord(value)) return undefined;
  for (const field in output as AnyRow) {
    const [part, made] = [(value as AnyRow)[field], (output as AnyRow)[field]];
    const fault = part === made ? undefined : findCoerced(part, made, valueAt(before, [field]), `${path}.${field}`);
    if (fault !== undefined) return fault;
  }
  return undefined;
}
