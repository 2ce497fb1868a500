// Every kind of write that changes nothing when it is repeated.
import * as Automerge from "@automerge/automerge";
import { type AnyCrdtType, type MutateOptions, type Node, createUndoManager, gSet, lwwMap } from "coppice";
import { automergeDoc } from "coppice/automerge";
import { defineTable, importRows, model, openMap, openTable, transact, unchecked } from "coppice/collections";
import { createKey, sealed } from "coppice/sealed";
import { yjsDoc } from "coppice/yjs";
import * as Y from "yjs";

export interface Row {
  readonly id: string;
  readonly n: number;
}

export const set = gSet<string>();
const [map, yjs, automerge, secret] = [
  lwwMap<number>(),
  yjsDoc(),
  automergeDoc(),
  sealed(gSet<string>(), [createKey()]),
];

export const rows = (name: string) => defineTable({ name, key: "id", schema: unchecked<Row>() });
export const TYPES: readonly AnyCrdtType[] = [set, map, yjs, automerge, secret, rows("any").type];

export type Attempt = (options: MutateOptions) => PromiseLike<unknown>;
/** Prepares a group of this name, and returns the write. */
type Route = (node: Node, name: string) => Promise<Attempt>;

const ROW = { id: "a", n: 2 };
const file = (): Blob => new Blob([JSON.stringify(ROW)]);

async function filled(node: Node, name: string) {
  const table = await openTable(node, rows(name));
  await table.put({ id: "a", n: 1 });
  return table;
}

const onTable =
  (write: (table: Awaited<ReturnType<typeof filled>>, options: MutateOptions) => PromiseLike<unknown>): Route =>
  async (node, name) => {
    const table = await filled(node, name);
    return (options) => write(table, options);
  };

/** These take an acknowledgement level. */
export const ROUTES: Record<string, Route> = {
  async mutate(node, name) {
    const replica = await node.open(name, set);
    return (options) => replica.mutate((items) => items.add("a"), options);
  },
  async batch(node, name) {
    const replica = await node.open(name, map);
    await replica.mutate((entries) => entries.set("a", 1));
    return (options) => replica.batch((entries) => entries.delete("a"), options);
  },
  async undo(node, name) {
    const replica = await node.open(name, map);
    const manager = createUndoManager(replica);
    await replica.mutate((entries) => entries.set("a", 1));
    return (options) => manager.undo(options);
  },
  async sealed(node, name) {
    const replica = await node.open(name, secret);
    return (options) => replica.mutate((items) => items.add("a"), options);
  },
  async yjs(node, name) {
    const [replica, source] = [await node.open(name, yjs), new Y.Doc()];
    source.getText("text").insert(0, "a");
    return (options) => replica.mutate(({ doc }) => Y.applyUpdate(doc, Y.encodeStateAsUpdate(source)), options);
  },
  async automerge(node, name) {
    const [replica, changes] = [await node.open(name, automerge), Automerge.getAllChanges(Automerge.from({ a: 1 }))];
    return (options) => replica.mutate((doc) => doc.applyChanges(changes), options);
  },
  "transact-put": onTable((table, options) => transact(() => table.put(ROW), options)),
  "transact-update": onTable((table, options) => transact(() => table.update("a", { n: 2 }), options)),
  "transact-delete": onTable((table, options) => transact(() => table.delete("a"), options)),
  "transact-delete-all": onTable((table, options) => transact(() => table.deleteAll({}), options)),
  async "table-undo"(node, name) {
    const table = await filled(node, name);
    const manager = createUndoManager(table);
    await table.put(ROW);
    return (options) => manager.undo(options);
  },
};

/** These wait for the journal. */
export const PLAIN_ROUTES: Record<string, Route> = {
  put: onTable((table) => table.put(ROW)),
  update: onTable((table) => table.update("a", { n: 2 })),
  delete: onTable((table) => table.delete("a")),
  "delete-all": onTable((table) => table.deleteAll({})),
  "put-all": onTable((table) => table.putAll([ROW])),
  "replace-all": onTable((table) => table.replaceAll([ROW])),
  "replace-all-by-nothing": onTable((table) => table.replaceAll([])),
  import: onTable((table) => importRows(table, file(), { format: "jsonl" })),
  "import-replace": onTable((table) => importRows(table, file(), { format: "jsonl", replace: true })),
  "map-set": (node, name) => onMap(node, name, (entries) => entries.set("a", 2)),
  "map-update": (node, name) => onMap(node, name, (entries) => entries.update("a", () => 2)),
  "map-delete": (node, name) => onMap(node, name, (entries) => entries.delete("a")),
  "map-clear": (node, name) => onMap(node, name, (entries) => entries.clear()),
  async "model-delete"(node, name) {
    const Item = model(rows(name));
    await Item.open(node);
    await new Item(ROW).save();
    return () => Item.delete("a");
  },
};

/** Each attempt uses another handle, as another process would: the calls of one handle wait for each other. */
async function onMap(
  node: Node,
  name: string,
  write: (entries: Awaited<ReturnType<typeof openMap>>) => Promise<unknown>,
): Promise<Attempt> {
  const handles = await Promise.all([1, 2, 3].map(() => openMap(node, { name })));
  for (const handle of handles) await Promise.all([handle.set("a", 1), handle.size()]);
  return () => write(handles.pop() as (typeof handles)[number]);
}
