// The JSON of changes in webhooks, in pieces of a bounded size.
import { type TableDefinition, keyOfText } from "@coppice/collections";
import { builtinTypes, keyCollector, valueToJson } from "@coppice/crdt";
import type { FeedChange, FeedUser } from "@coppice/replication";
import type { FeedSink } from "@coppice/replication/internal";
import { rowsOf, usersOf } from "./table-changes.ts";

/** Without `key`, the value of a group that is not a map. Without `value`, a removal, unless it is omitted. */
interface Entry {
  readonly key?: unknown;
  readonly value?: unknown;
  readonly isOmitted?: true;
}

export interface Outgoing {
  readonly change: Omit<FeedChange, "users">;
  readonly entries: readonly Entry[];
  readonly users: readonly FeedUser<unknown>[];
}

export function tableOutgoing(table: TableDefinition): FeedSink["read"] {
  return (change, content) => {
    const rows = rowsOf(table, change, content);
    const entries = Array.from(change.keys ?? rows.keys(), (text) => ({
      key: keyOfText(table, text),
      value: rows.get(text),
    }));
    return (users): Outgoing => ({ change, entries, users: usersOf(table, users) });
  };
}

export const groupOutgoing: FeedSink["read"] = (change, content) => {
  const entries = entriesOf(change, content);
  return (users): Outgoing => ({ change, entries, users });
};

function entriesOf(...[{ keys }, content]: Parameters<FeedSink["read"]>): Entry[] {
  if (content === undefined) return [];
  const { type: own, state, isReadable } = content;
  // A node keeps one type of each name, which may declare other fields than this group has.
  const type = builtinTypes.find((each) => each.name === own.name && each.apply === own.apply) ?? own;
  if (!isReadable) return [{ isOmitted: true }];
  if (keyCollector(type, state, new Set()) === undefined) return [{ value: type.value(state) ?? null }];
  if (keys !== undefined && (type.name === "lwwmap" || type.name === "rowmap")) {
    const view = type.view(state) as { get(key: string): unknown };
    return keys.map((key) => ({ key, value: view.get(key) }));
  }
  const all = type.value(state) as Record<string, unknown>;
  return (keys ?? Object.keys(all)).map((key) => ({ key, value: Object.hasOwn(all, key) ? all[key] : undefined }));
}

export interface List {
  /** Changes without the brackets. */
  readonly text: string;
  /** False if it replaces a group that has further pieces. A late duplicate would remove those, since it has their position. */
  readonly isRepeatable: boolean;
}

/** Each has at most `bytesMax`. */
export function* listsOf(changes: readonly Outgoing[], bytesMax: number): Generator<List> {
  let [list, bytes] = [[] as string[], 0];
  for (const change of changes) {
    let pieces = 0;
    for (const piece of piecesOf(change, bytesMax)) {
      const size = Buffer.byteLength(piece);
      if (list.length > 0 && bytes + size > bytesMax) {
        yield { text: list.join(), isRepeatable: pieces !== 1 || change.change.keys !== undefined };
        [list, bytes] = [[], 0];
      }
      list.push(piece);
      pieces++;
      bytes += size + 1;
    }
  }
  if (list.length > 0) yield { text: list.join(), isRepeatable: true };
}

/** Only the first piece replaces the group, and only the last has its version. So a receiver treats all pieces alike. */
function* piecesOf(outgoing: Outgoing, bytesMax: number): Generator<string> {
  const { keys, version, ...rest } = outgoing.change;
  const lists = { entries: [] as string[], users: [] as string[] };
  const take = (replaces: boolean, isLast: boolean): string => {
    const head = JSON.stringify({ ...rest, version: isLast ? version : "", replaces }).slice(0, -1);
    return `${head},"entries":[${lists.entries.splice(0).join()}],"users":[${lists.users.splice(0).join()}]}`;
  };
  const room = bytesMax - Buffer.byteLength(take(false, true));
  let [left, replaces] = [room, keys === undefined];
  for (const [list, text] of itemsOf(outgoing, room)) {
    const size = Buffer.byteLength(text);
    if (size > room) throw new RangeError("a key is too long for a request; raise bodyBytesMax");
    if (size > left) {
      yield take(replaces, false);
      [left, replaces] = [room, false];
    }
    lists[list].push(text);
    left -= size + 1;
  }
  yield take(replaces, true);
}

function* itemsOf({ entries, users }: Outgoing, room: number): Generator<readonly ["entries" | "users", string]> {
  const fitting = (item: object, shorter: object): string => {
    const text = JSON.stringify(item);
    return Buffer.byteLength(text) <= room ? text : JSON.stringify(shorter);
  };
  for (const entry of entries) {
    const value = entry.value === undefined ? undefined : valueToJson(entry.value);
    yield ["entries", fitting({ ...entry, value }, { key: entry.key, isOmitted: true })];
  }
  for (const user of users) yield ["users", fitting(user, { ...user, keys: undefined })];
}
