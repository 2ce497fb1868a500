// Imports and table writes as programs make them. Each release runs them as they are.
//
// `like` names the release whose rows the checkout must store, where the two differ. `former` has the options of
// `defineTable` and `importRows` with which the checkout must store those of d1668e8 instead.
import { z } from "zod";

const [FIRST, SECOND] = ["d1668e8", "0.2.0"];

const id = z.string();
const item = z.object({ id, name: z.string(), note: z.string().optional() });
const ofText = (parse, type) => z.preprocess((cell) => (typeof cell === "string" ? parse(cell) : cell), type);

/** Imports files in turn. A list stands for JSON Lines. */
const imports =
  (schema, files, options = {}) =>
  async (program) => {
    const table = await program.open({ schema });
    for (const file of files) await program.load(table, file, options);
  };
const cells = (v, ...texts) =>
  imports(z.object({ id, v }), [`id,v\n${texts.map((text, at) => `${at},${text}\n`).join("")}`]);
const values = (v, ...list) => imports(z.object({ id, v }), [list.map((value, at) => ({ id: String(at), v: value }))]);

const trusted = { like: SECOND, former: { file: { trustSchema: true } } };

const VALUES = {
  "plain cells": { run: cells(z.union([z.number(), z.boolean(), z.date()]), "2.5", "TRUE", "2026-01-31") },
  "a thousands comma between commas": { like: FIRST, run: cells(z.number(), '"1,250"') },
  "the end of a day": { like: FIRST, run: cells(z.date(), "2026-01-31T24:00:00Z") },
  "coerced milliseconds": {
    like: FIRST,
    run: values(z.coerce.date(), 641_520_000_000, 73_526_400_000, 0, -86_400_000),
  },
  "a coerced local time": { like: FIRST, run: cells(z.coerce.date(), "2026-01-31 10:00:00", "1/31/26") },
  "coerced local times in a list": { like: FIRST, run: values(z.array(z.coerce.date()), ["2026-01-31T10:00"]) },
  "a coerced mark": { like: FIRST, run: cells(z.coerce.boolean(), "x") },
  "a coerced null": { like: FIRST, run: values(z.coerce.number(), null, "0x10") },
  "a fallback for an unclear value": { like: FIRST, run: values(z.date().nullable().catch(null), 5, "01/02/2026") },
  "a parser of local times": {
    like: FIRST,
    run: cells(
      ofText((text) => new Date(text), z.date()),
      "2026-01-31 10:00",
    ),
  },
  "a parser of one word": {
    like: FIRST,
    run: cells(
      ofText((text) => text === "x", z.boolean()),
      "x",
      "1",
    ),
  },
  "a parser of JSON": { like: FIRST, run: cells(ofText(JSON.parse, z.string().optional()), '"""5"""', '""') },
  "a parser of strings only": {
    like: FIRST,
    run: imports(z.object({ id, v: z.preprocess((text) => text.split("|"), z.array(id)) }), [
      "id,v\na,1|2\n",
      "id,v\na,3\n",
    ]),
  },
  "a coerced number that is rounded": {
    ...trusted,
    run: imports(z.object({ id, v: z.coerce.number().transform(Math.round) }), ["id;v\na;1.234\n"], { decimal: "," }),
  },
  "a coerced false": { ...trusted, run: cells(z.coerce.boolean(), "false") },
  "a coerced day": { ...trusted, run: cells(z.coerce.date(), "1/31/2026") },
  "coerced seconds": { ...trusted, run: values(z.coerce.date(), 1_769_853_600) },
  "a number with a fallback": { ...trusted, run: cells(z.number().catch(0), "5") },
  "null beside a default": { ...trusted, run: cells(z.number().nullable().default(5), "") },
  "a quoted empty cell": { ...trusted, run: cells(z.string().optional(), '""') },
};

const numbered = { row: (line) => (/^\d+$/.test(line.id) ? line : undefined) };
const sparse = ({ Nr, Titel, Notiz }) => ({ id: Nr, name: Titel, ...(Notiz && { note: Notiz }) });
const optional = (line) => ({ id: line.id, name: line.name, ...(line.note && { note: line.note }) });
const longer = (line) => ({ id: line.id, name: line.name, ...(line.note.length > 1 && { note: line.note }) });
const german = (...notes) => `Nr,Titel,Notiz\n${notes.map((note, at) => `${at},Nut,${note}\n`).join("")}`;
const NOTED = "id,name,note\n1,Nut,old\n2,Bolt,old\n";
const whole = { like: SECOND, former: { file: { wholeRows: true } } };

const LINES = {
  "row skips a footer": { like: FIRST, run: imports(item, ["id,name\n1,Nut\nTotal: 1"], numbered) },
  "row skips a second header": { like: FIRST, run: imports(item, ["id,name\n1,Nut\nid,name\n2,Bolt\n"], numbered) },
  "row gets a short line of a new row": { ...whole, run: imports(item, ["id,note,name\n1,a\n"], numbered) },
  "row gets a short line that has a default": {
    run: imports(item.extend({ note: id.nullable().default("none") }), ["id,name,note\n1,Nut\n"], numbered),
  },
  "row clones its line": {
    run: imports(item, [NOTED, "id,name,note\n1,Nut,\n"], { row: (line) => structuredClone(line), replace: true }),
  },
  // The table, the line and the result of `row` are the same as in "row omits a field of all lines".
  "row ignores a column whose cell is empty": {
    ...whole,
    run: async ({ open, load }) => {
      const table = await open({ schema: item });
      await load(table, NOTED);
      await load(table, "id,name,note\n1,Nut,\n", { row: ({ note: _note, ...rest }) => rest, replace: true });
    },
  },
  "row gets a short line": { ...whole, run: imports(item, [NOTED, "id,name,note\n1,Nut\n2,Bolt,\n"], numbered) },
  "a feed loses a note": {
    like: FIRST,
    run: imports(item, [[{ id: "1", name: "Nut", note: "old", rev: 1 }], [{ id: "1", name: "Nut", rev: 2 }]]),
  },
  "a feed renames a note": {
    ...whole,
    run: imports(item, [[{ id: "1", name: "Nut", note: "old" }], [{ id: "1", name: "Nut", remark: "new" }]]),
  },
  "a file leaves out its empty last cells": { ...whole, run: imports(item, ["id,note,name\n1,a\n2,b\n"]) },
  "short lines lack stored values": { ...whole, run: imports(item, [NOTED, "id,name,note\n1,Nut\n2,Bolt\n"]) },
  "short lines and a truncated one": { ...whole, run: imports(item, ["id,name,note\n1,Nut\n2,Bolt\n3,Scr"]) },
  "a wide title and a schema without a shape": {
    ...whole,
    run: imports(
      item.transform((row) => row),
      ["Exported,today\nid,name\n1,Nut\n"],
    ),
  },
  "row omits a field of some lines": {
    like: FIRST,
    run: imports(item, [NOTED, "id,name,note\n1,Nut,\n2,Bolt,new\n"], { row: optional, replace: true }),
  },
  "row omits a field with keepOmitted": {
    ...whole,
    run: imports(item, [NOTED, "id,name,note\n1,Nut,\n"], { row: optional, replace: true, keepOmitted: true }),
  },
  "row omits a field of all lines": {
    like: FIRST,
    run: imports(item, [NOTED, "id,name,note\n1,Nut,\n"], { row: optional, replace: true }),
  },
  "row omits a field whose column has another name and no values": {
    ...whole,
    run: imports(item, [german("a"), german("")], { row: sparse, replace: true }),
  },
  "row omits a field whose column has another name": {
    ...whole,
    run: imports(item, [german("a", "b"), german("", "b")], { row: sparse, replace: true }),
  },
  "row omits a field for a filled cell": {
    ...whole,
    run: imports(item, [NOTED, "id,name,note\n1,Nut,-\n"], { row: longer, replace: true }),
  },
  "row omits a field under another condition": {
    like: FIRST,
    run: imports(item, [NOTED, "id,name,note\n1,Nut,\n2,Bolt,new\n"], { row: longer, replace: true }),
  },
  "row omits a field without replace": { ...whole, run: imports(item, [german("a"), german("")], { row: sparse }) },
  "a file lacks a column": { ...whole, run: imports(item, [NOTED, "id,name\n1,Nut\n"], { replace: true }) },
  "a single short line": { ...whole, run: imports(item, [NOTED, "id,name,note\n1,Nut,\n2,Bolt"]) },
  "a bad line with replace": {
    like: SECOND,
    run: imports(item, [NOTED, "id,name,note\n1,Nut,\n2,Bolt,,stray\n"], { replace: true, onBad: () => {} }),
  },
};

const ANN = { id: "ann", name: "Ann" };
const locked = { version: 2, writableFrom: 2 };
const drop = ({ card: _card, ...rest }) => rest;

/** Writes to a row that another version has stored with a card number. */
const migration = (options, write) => async (program) => {
  await (await program.open({ schema: item.extend({ card: z.string() }) })).put({ ...ANN, card: "1111" });
  await write(await program.open({ schema: item, ...options }));
};
const putAll = (table) => table.putAll([...table.rows()]);
const replaceAll = (table) => table.replaceAll([...table.rows()]);
const update = (table) => table.update("ann", { note: "new" });
const erasing = { like: SECOND, former: { table: { keepUnknownFields: false } } };

const WRITES = {
  "update keeps an unknown field": { run: migration({}, update) },
  "putAll keeps an unknown field that it is given": { run: migration(locked, putAll), former: erasing.former },
  "putAll after read drops a field": { like: FIRST, run: migration({ ...locked, read: drop }, putAll) },
  "replaceAll after read drops a field": { like: FIRST, run: migration({ ...locked, read: drop }, replaceAll) },
  "update after read drops a field": { like: FIRST, run: migration({ ...locked, read: drop }, update) },
  "putAll after read picks its fields": {
    like: FIRST,
    run: migration({ ...locked, read: (row) => item.parse(row) }, putAll),
  },
  "read drops a field that older versions may write": { ...erasing, run: migration({ read: drop }, putAll) },
  "replaceAll is given an unknown field": { ...erasing, run: migration({}, replaceAll) },
  "put without an unknown field": { ...erasing, run: migration({}, (table) => table.put(ANN)) },
  "update after read adds a field": {
    ...erasing,
    run: migration({ read: (row) => ({ ...row, name: "A" }) }, (table) => table.update("ann", { note: "new" })),
  },
};

const PAGE = { id: "home", visits: 5, steps: ["a"] };
const counted = (write) => async (program) =>
  write(await program.open({ schema: z.object({ id }), fields: program.fields }), program);
const ignoring = { like: SECOND, former: { table: { initialValues: false } } };

const MERGED = {
  "put with merged fields": { ...ignoring, run: counted((table) => table.put(PAGE)) },
  "replaceAll with merged fields": { ...ignoring, run: counted((table) => table.replaceAll([PAGE])) },
  "an import with merged fields": {
    ...ignoring,
    run: counted((table, { load }) => load(table, [PAGE], { replace: true })),
  },
  "an import with an invalid counter": {
    ...ignoring,
    run: counted((table, { load }) => load(table, "id,visits\na,many\n")),
  },
};

export const CASES = { ...VALUES, ...LINES, ...WRITES, ...MERGED };
