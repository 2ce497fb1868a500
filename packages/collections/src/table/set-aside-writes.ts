import type { StructFields } from "@coppice/crdt";
import type { SetAsideWrite, SetAsideGroup } from "@coppice/replication";
import { keyOfText } from "../order/row-key.ts";
import type { TableDefinition } from "./definition.ts";

/** A write to a table that is set aside. */
export interface SetAsideTableWrite<Key> extends Omit<SetAsideWrite, "keys"> {
  /** The keys of the rows that it has changed. For an encrypted table, only the result of `node.readSetAside` has them. */
  readonly keys: readonly Key[];
}

/** Returns the writes of an entry of `node.listSetAside()` with the keys of their rows; none if it is of another table. */
export function setAsideWrites<Input, Row, Key, Fields extends StructFields, IndexName extends string, Last>(
  table: TableDefinition<Input, Row, Key, Fields, IndexName, Last>,
  { id, writes = [] }: SetAsideGroup,
): SetAsideTableWrite<Key>[] {
  const definition = table as unknown as TableDefinition;
  if (typeof id === "string" || id[0] !== definition.name) return [];
  return writes.map((write) => ({ ...write, keys: write.keys.map((text) => keyOfText(definition, text) as Key) }));
}
