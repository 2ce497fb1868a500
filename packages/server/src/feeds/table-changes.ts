// Turns the change of a group into that of a table.
import { type TableDefinition, keyOfText, rowsOfGroup } from "@coppice/collections";
import { CrdtError, type SealedState, sealedState } from "@coppice/crdt";
import type { FeedUser } from "@coppice/replication";
import type { FeedSink } from "@coppice/replication/internal";
import type { TableChange } from "./options.ts";

/** The key under which a group stores the version of its schema. A row with that key has another text. */
const STAMP = "$schema";

/** By the texts of their keys. */
export function rowsOf(
  table: TableDefinition,
  ...[{ group, keys }, content]: Parameters<FeedSink["read"]>
): Map<string, object> {
  if (content === undefined) return new Map();
  // An acknowledgement would cover these writes, and a later key would not bring them to the sink.
  if (table.type.encryption !== undefined && sealedState.locked(content.state as SealedState) > 0)
    throw new CrdtError("NO_KEY", "the keys of the feed's table do not decrypt all writes; add the missing key");
  const type = table.type.encryption === undefined ? table.type : content.type;
  return rowsOfGroup(table, group, type.view(content.state as never) as never, keys);
}

export function usersOf(table: TableDefinition, users: readonly FeedUser[]): FeedUser<unknown>[] {
  return users.map((user) => ({
    ...user,
    keys: user.keys?.filter((text) => text !== STAMP).map((text) => keyOfText(table, text)),
  }));
}

export function tableReader(table: TableDefinition): FeedSink["read"] {
  return (change, content) => {
    const rows = [...rowsOf(table, change, content).values()];
    return (users): TableChange<object, unknown> => ({
      ...change,
      keys: change.keys?.map((text) => keyOfText(table, text)),
      rows,
      users: usersOf(table, users),
    });
  };
}
