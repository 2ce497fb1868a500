// Which functions of the option `row` make an empty cell remove its field. They are texts, so that no tool rewrites them.
import { runInThisContext } from "node:vm";
import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { defineTable, importRows, openTable } from "../index.ts";

type Row = Record<string, unknown>;

const schema = z.object({ id: z.string(), name: z.string(), note: z.string().optional() });
const SCOPE = `
  const b = (l) => ({ id: l.id, name: l.name }), log = () => {}, OFF = false, side = new Map(), __assign = Object.assign;
  const strip = (r) => (delete r.note, r), stored = (l) => t.get(l.id).note;
  const compact = (r) => Object.fromEntries(Object.entries(r).filter(([, cell]) => cell !== ""));`;

/** The note of the first row after an import whose first line has an empty cell. */
async function noteAfter(source: string, lines: string, header = "id,name,note"): Promise<string | undefined> {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  await table.putAll(["1", "2"].map((id) => ({ id, name: "old", note: "mine" })));
  const compile = runInThisContext(`(t) => { ${SCOPE} return ${source}; }`) as (t: unknown) => (line: Row) => Row;
  await importRows(table, new Blob([`${header}\n${lines}`]), { format: "csv", replace: true, row: compile(table) });
  expect(table.get("1")?.name).toBe("A");
  return table.get("1")?.note;
}

const REMOVING = [
  "(l) => ({ ...b(l), ...(l.note && { note: l.note }) })",
  '(l) => ({ ...b(l), ...(l["note"] !== "" ? { "note": String(l["note"]) } : {}), })',
  "(l) => ({ ...b(l), ...(l.note?.trim() ? { note: l.note.trim().toUpperCase() } : undefined) })",
  "(l) => ({ ...b(l), ...(l.note.length > 0 && { // it's free text\n note: l.note }) })",
  "({ id, name, note }, place) => (note ? { id, name, note } : { id, name })",
  "({ id, name, note }) => (!note ? { id, name } : { id, name, note })",
  "({ note, ...rest }) => ({ ...rest, ...(note && { note }) })",
  "(l) => l.note ? { id: `${l.id}`, name: l.name, note: l.note } : b(l)",
  '(l) => { const url = "https://x/" + l.id; log(url); const r = b(l); if (l.note) r.note = l.note; return r; }',
  "(l) => { const r = b(l); if (l.note) { log(l.id); r.note = l.note } if (l.name) r.name = l.name; return r }",
  "(l) => {\n const note = l.note.trim()\n const r = b(l)\n if (note)\n r.note = note\n return r\n}",
  "(l) => { if (!/^[^(']+$/.test(l.id)) return; if (!l.note) return b(l); return { ...b(l), note: l.note }; }",
  "(l) => { let r = b(l); if (l.note) r = { ...r, note: l.note }; return r; }",
  "function toRow(l) { const { id, name, note: text } = l; const r = { id, name, ...(text && { note: text }) }; return r; }",
  "({ row(l) { return { ...b(l), ...(Boolean(l.note) && { note: l.note }) }; } }).row",
  // As minifiers and compilers write them.
  "e=>{let t=b(e);return e.note&&(t.note=e.note),t}",
  'e=>{let{id:t,name:n,note:o}=e,r={id:t,name:n};return""===o||(r.note=o),r}',
  "({id:e,name:t,note:n})=>({id:e,name:t,...n!==``&&{note:n}})",
  "e=>e.id?{...b(e),...e.note&&{note:e.note}}:void 0",
  "e=>{if(e.id)return{...b(e),...e.note&&{note:e.note}}}",
  "(l) => (Object.assign(Object.assign({}, b(l)), (l.note && { note: l.note })))",
  "function (_a) { var id = _a.id, name = _a.name, note = _a.note; return (__assign({ id: id, name: name }, (note && { note: note }))); }",
];

const KEEPING = [
  // The cell is only read, or goes elsewhere.
  "({ id, name, note }) => ({ id, name })",
  "(l) => { if (l.note) l.note = l.note.trim(); return b(l); }",
  '(l) => { if (!l.note) l.note = "n/a"; log(l.note); return b(l); }',
  "(l) => { if (!l.id) return undefined; l.note = l.note.trim(); return b(l); }",
  '(l) => { if (!l.id) { throw Error("no id"); } l.note = l.note.trim(); return b(l); }',
  "(l) => { for (const k in l) l[k] = l[k].trim(); return b(l); }",
  "(l) => { const a = {}; if (l.note) a.note = l.note; side.set(l.id, a); return b(l); }",
  "(l) => { log(l.note ? { id: l.id, note: l.note } : { id: l.id }); return b(l); }",
  "(l) => { const n = l.note?.trim(); log({ note: n }); return b(l); }",
  "(l) => { const parse = (x) => { return { ...b(x), note: x.note }; }; const { id, name } = parse(l); return { id, name }; }",
  "(l) => { function unused() { return { ...(l.note && { note: l.note }) }; } return b(l); }",
  '(l) => { const old = t.get(l.id) ?? { note: "" }; if (old.note !== l.note) log("differs"); return b(l); }',
  "(l) => ({ ...b(l), more: { ...(l.note && { note: l.note }) } })",
  "(l) => (l.note ? { ...b(l), note: l.note } : {}, b(l))",
  '(l) => { log("; return l.note && { note: l.note };"); return b(l); }',
  "(l) => ({ ...b(l), /* ...(l.note && { note: l.note }) */ })",
  // The field is removed again.
  "(l) => { const r = { ...l }; if (r.note) r.note = r.note.trim(); delete r.note; return r; }",
  "(l) => { const r = b(l); if (l.note) r.note = l.note; delete r.note; return r; }",
  "(l) => { const r = b(l); if (l.note) r.note = l.note; strip(r); return r; }",
  "(l) => { let r = b(l); if (l.note) r.note = l.note; r = b(l); return r; }",
  "(l) => strip({ ...b(l), ...(l.note && { note: l.note }) })",
  // The condition is not a plain test of the cell.
  "({ id, name, note }) => ({ id, name, ...(OFF && { note }) })",
  "({ id, name, note }) => ({ id, name, ...(OFF && note && { note }) })",
  "({ id, name, note }) => (t.get(id) ? { id, name } : { id, name, note })",
  '({ id, name, note }) => (note ? { id, name, note } : t.has(id) ? { id, name } : { id, name, note: "new" })',
  '(l) => ({ ...b(l), ...(l.note.startsWith("!") && { note: l.note }) })',
  "(l) => ({ ...b(l), ...(l.note && l.note !== stored(l) && { note: l.note }) })",
  '(l) => (l.note === "-" ? { ...b(l), note: undefined } : b(l))',
  "(l) => { const r = b(l); if (OFF) if (l.note) r.note = l.note; return r; }",
  "(l) => { const r = b(l); if (OFF)\n if (l.note)\n r.note = l.note\n return r; }",
  "(l) => { const r = b(l); if (!OFF) log(); else if (l.note) r.note = l.note; return r; }",
  "(l) => { const r = b(l); if (OFF) { if (l.note) r.note = l.note; } return r; }",
  "(l) => { const r = b(l); if (t.has(l.id)) return r; if (l.note) r.note = l.note; return r; }",
  '({ id, name, note }) => { if (t.has(id)) note = ""; return { id, name, ...(note && { note }) }; }',
  "(l) => { l = b(l); return { ...l, ...(l.note && { note: l.note }) }; }",
  // The value is not the cell's alone.
  "(l) => ({ ...b(l), note: l.note || stored(l) })",
  '(l) => ({ ...b(l), ...(l.note && { note: stored(l) + "; " + l.note }) })',
  "(l) => ({ ...b(l), ...(l.note && { note: `${stored(l)}; ${l.note}` }) })",
  '(l) => ({ ...b(l), ...(l.note && { note: "seen" }) })',
  "(l) => ({ ...t.get(l.id), ...b(l), ...(l.note && { note: l.note }) })",
  // The source does not show what happens.
  "(l) => compact({ id: l.id, name: l.name, note: l.note })",
  "((l) => ({ ...b(l), ...(l.note && { note: l.note }) })).bind(null)",
];

describe.each([
  ["all lines", "1,A,\n2,B,\n"],
  ["some lines", "1,A,\n2,B,x\n"],
])("a cell that is empty in %s", (_name, lines) => {
  it.each(REMOVING)("removes the field under %j", async (source) => {
    expect(await noteAfter(source, lines)).toBeUndefined();
  });

  it.each(KEEPING)("keeps the field under %j", async (source) => {
    expect(await noteAfter(source, lines)).toBe("mine");
  });

  it.each(["Größe (cm)", String.raw`Gr\xF6\u00dfe (cm)`])("removes a field of another name: %s", async (column) => {
    const source = `(l) => ({ ...b(l), ...(l["${column}"] && { note: l["${column}"] }) })`;
    expect(await noteAfter(source, lines, "id,name,Größe (cm)")).toBeUndefined();
  });
});

it("a cell that a short line lacks removes no field", async () => {
  expect(await noteAfter("(l) => ({ ...b(l), ...(l.note && { note: l.note }) })", "1,A\n2,B,x\n")).toBe("mine");
});
