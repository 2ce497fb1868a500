// Writes to the table. Each function makes its changes within a transaction, and returns what it has done.
import type { Random } from "../../simulation/random.ts";
import { DIGITS, rowCells } from "./cells.ts";
import { BAD, type Board, partsOf } from "./groups.ts";
import type { Action, History } from "./history.ts";

export interface WriteContext {
  readonly group: string;
  /** The client's name. */
  readonly author: string;
  /** A value that no other write uses. It starts with the author and a dot. */
  readonly token: string;
  /** Whether to make a write that the server's check refuses, if the kind of write allows that. */
  readonly isInvalid: boolean;
  readonly history: History;
  readonly random: Random;
}

type Change = Action["changes"][number];

export function writeRow(table: Board, context: WriteContext): Action {
  const lasting = Array.from(table.rows(), ({ id }) => id).filter((id) => id.startsWith("row"));
  const choice = context.random.float();
  if (choice < 0.08 || lasting.length === 0) return createLastingRow(table, context);
  if (choice < 0.25) return writeOwnRow(table, context);
  if (choice < 0.35) return writeContestedRow(table, context);
  return editLastingRow(table, context.random.pick(lasting), context);
}

/** A row that nobody deletes, and in which all clients have cells. */
function createLastingRow(table: Board, { group, token, isInvalid }: WriteContext): Action {
  const id = `row-${token}`;
  void table.put({ board: partsOf(group)[1], id, title: token, ...(isInvalid && { note: BAD + token }) });
  return { kind: "put", changes: [[rowCells(group, id).title(), token]], isInvalid, row: id, createsRow: true };
}

/** A row that only this client puts, updates and deletes. */
function writeOwnRow(table: Board, { group, author, token, random }: WriteContext): Action {
  const [board, id] = [partsOf(group)[1], `own-${author}-${random.int(2)}`];
  const kind = table.has([board, id]) ? random.pick(["put", "update", "delete"]) : "put";
  if (kind === "put") void table.put({ board, id, title: token });
  else if (kind === "update") void table.update([board, id], { title: token });
  else void table.delete([board, id]);
  return { kind, changes: [[rowCells(group, id).title(), kind === "delete" ? undefined : token]], row: id };
}

/** A row that all clients change in every way. It has no cells, and only needs to converge. */
function writeContestedRow(table: Board, { group, token, random }: WriteContext): Action {
  const [board, id] = [partsOf(group)[1], `contested-${random.int(2)}`];
  const writes = {
    put: () => table.put({ board, id, title: token }),
    delete: () => table.delete([board, id]),
    update: () => table.update([board, id], { title: token }),
    count: () => table.change([board, id], ({ count }) => count.increment()),
    tag: () => table.change([board, id], ({ tags }) => tags.add(token)),
    item: () => table.change([board, id], ({ items }) => items.insert(0, token)),
  };
  const kind = table.has([board, id]) ? random.pick(["delete", "update", "count", "tag", "item"] as const) : "put";
  void writes[kind]();
  return { kind, changes: [], row: id };
}

function editLastingRow(table: Board, id: string, context: WriteContext): Action {
  const { group, token, isInvalid, random } = context;
  const edits = editsOf(table, id, context);
  const chosen = random.chance(0.2)
    ? (["field", "count", "item"] as const)
    : [random.pick(["field", "tag", "item", "count", "remove"] as const)];
  if (isInvalid) void table.update([partsOf(group)[1], id], { note: BAD + token });
  const kinds = isInvalid && random.chance(0.5) ? [] : chosen;
  return { kind: kinds.join("+") || "note", changes: kinds.map((kind) => edits[kind]()), isInvalid, row: id };
}

function editsOf(table: Board, id: string, { group, author, token, history, random }: WriteContext) {
  const key: [string, string] = [partsOf(group)[1], id];
  const cells = rowCells(group, id);
  const edits = {
    field(): Change {
      void table.update(key, { [author]: token, shared: token });
      return [cells.field(author), token];
    },
    tag(): Change {
      void table.change(key, ({ tags }) => tags.add(token));
      return [cells.tag(token), 1];
    },
    item(): Change {
      const position = random.int((table.get(key)?.items.length ?? 0) + 1);
      void table.change(key, ({ items }) => items.insert(position, token));
      return [cells.item(token), 1];
    },
    count(): Change {
      const position = history.next(`${group} ${id}`);
      if (position >= DIGITS) return edits.tag();
      void table.change(key, ({ count }) => count.increment(4 ** position));
      return [cells.digit(position), 1];
    },
    remove(): Change {
      const { tags = [], items = [] } = table.get(key) ?? {};
      const [tag, item] = [tags, items].map((all) => ownAmong(all, author, random));
      if (item !== undefined && random.chance(0.5)) {
        void table.change(key, (fields) => fields.items.delete(items.indexOf(item)));
        return [cells.item(item), 0];
      }
      if (tag === undefined) return edits.field();
      void table.change(key, (fields) => fields.tags.delete(tag));
      return [cells.tag(tag), 0];
    },
  };
  return edits;
}

/** One of the tokens that an author has written, if there is any. */
export function ownAmong(tokens: readonly string[], author: string, random: Random): string | undefined {
  const own = tokens.filter((token) => token.startsWith(`${author}.`));
  return own[random.int(own.length)];
}
