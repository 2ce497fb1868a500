// A field that `row` omits stays, as in 0.2.0, unless further calls show that it follows an empty cell; `d1668e8` removed it.
// One call cannot tell a function that ignores a column from one that omits an empty cell. The further calls repeat side
// effects, so they are limited to `replace`, and to a cell with the field's name that `row` has read.
import { createNode } from "@coppice/replication";
import { expect, test } from "vitest";
import { z } from "zod";
import { defineTable, importRows, openTable } from "../index.ts";

type Line = Readonly<Record<string, unknown>>;

const schema = z.object({ id: z.string(), name: z.string(), myNote: z.string().optional() });
const base = ({ id }: Line) => ({ id: String(id) });
const filled = (field: string, cell: unknown) => (cell ? { [field]: cell } : {});
const optional = (line: Line) => ({
  ...base(line),
  ...filled("name", line["name"]),
  ...filled("myNote", line["My note"]),
});

async function notesAfter(lines: string, options: object) {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  await table.putAll(["1", "2"].map((id) => ({ id, name: "old", myNote: "mine" })));
  await importRows(table, new Blob([`id,name,My note\n${lines}\n`]), {
    format: "csv",
    replace: true,
    row: optional,
    ...options,
  });
  return ["1", "2"].map((id) => table.get(id)?.myNote ?? "none").join();
}

test.for<[string, object, string]>([
  ["sets a field from a filled cell", {}, "none,none"],
  ["ignores the column", { row: base }, "mine,mine"],
  ["ignores it in one row", { row: (line: Line) => (line["id"] === "1" ? base(line) : optional(line)) }, "mine,none"],
  [
    "throws for the stored value",
    { row: (line: Line) => (line["My note"] ? JSON.parse("{") : base(line)) },
    "mine,mine",
  ],
  ["changes its line", { row: (line: Line) => optional(Object.assign(line, { "My note": "set" })) }, "set,set"],
  ["comes with keepOmitted", { keepOmitted: true }, "mine,mine"],
  ["comes without replace", { replace: false }, "mine,mine"],
])("empty cells under a function that %s", async ([, options, notes]) => {
  expect(await notesAfter("1,A,\n2,B,", options)).toBe(notes);
});

test("the last line of a key decides, and a required field stays", async () => {
  expect(await notesAfter("1,A,\n1,A,new\n2,,", {})).toBe("new,none");
});

test("a cell that a short line lacks removes nothing", async () => {
  expect(await notesAfter("1,A\n2,B,new", { onBad: () => {} })).toBe("mine,new");
});

test("a field stays that a function sets because of earlier lines", async () => {
  let last: unknown;
  const row = (line: Line) => ({ ...base(line), ...filled("myNote", (last = line["My note"] || last)) });
  expect(await notesAfter("1,A,\n2,B,new", { row })).toBe("mine,new");
});

test("a field stays if the function skips keys that it has seen", async () => {
  const seen = new Set();
  const row = (line: Line) => (seen.has(line["id"]) ? undefined : (seen.add(line["id"]), optional(line)));
  expect(await notesAfter("1,A,\n2,B,new", { row })).toBe("mine,new");
});

test("a function that numbers its rows gets all lines before any repetition", async () => {
  let count = 0;
  const row = (line: Line) => ({ ...optional(line), id: String(++count) });
  expect(await notesAfter("x,A,\nx,B,new", { row })).toBe("none,new");
});

test("the repetitions do not change what the function has put into a row", async () => {
  await using node = await createNode({});
  const listed = schema.extend({ seen: z.array(z.unknown()) });
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema: listed }));
  await table.put({ id: "1", name: "old", myNote: "mine", seen: [] });
  const seen: unknown[] = [];
  const row = (line: Line) => (seen.push(line["id"]), { name: "", ...optional(line), seen });
  await importRows(table, new Blob(["id,name,My note\n1,A,\n"]), { format: "csv", replace: true, row });
  expect(table.get("1")).toEqual({ id: "1", name: "A", seen: ["1"] });
});
