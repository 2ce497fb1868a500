// Imports into a table that has rows.
import { pnCounter } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type ImportOptions, defineTable, importRows, openTable, unchecked } from "../index.ts";

const schema = z.object({
  id: z.int(),
  email: z.string(),
  note: z.string().optional(),
  plan: z.string().default("free"),
  cents: z.number().transform((euros) => euros * 100),
});
const fields = { visits: pnCounter };
const users = defineTable({ name: "users", key: "id", schema, fields, indexes: { email: "email" }, unique: ["email"] });

async function start() {
  const node = await createNode({});
  onTestFinished(() => node.close());
  const table = await openTable(node, users);
  await table.putAll(["a", "b", "c"].map((email, at) => ({ id: at + 1, email, note: "keep", plan: "pro", cents: 1 })));
  const bad: string[] = [];
  const load = (text: string, options: ImportOptions<z.input<typeof schema>>) =>
    importRows(table, new Blob([text]), {
      name: "users.csv",
      onBad: ({ line, reason }) => bad.push(`${line}: ${reason}`),
      ...options,
    });
  const emails = (): string => Array.from(table.rows(), ({ id, email }) => `${id}${email}`).join();
  return { table, bad, load, emails, first: table.getOrThrow(1) };
}

describe.each([false, true])("with replace: %s", (replace) => {
  it("a field without a column keeps its value, and an empty cell removes it", async () => {
    const { table, load, first } = await start();
    await load("id,email,cents\n1,x,100\n4,d,2\n", { replace });
    expect(table.get(1)).toEqual({ ...first, email: "x" });
    expect(table.get(4)).toEqual({ id: 4, email: "d", plan: "free", cents: 200, visits: 0 });
    await load("id,note,plan\n1,,\n", { replace });
    expect(table.get(1)).toEqual({ id: 1, email: "x", plan: "free", cents: 100, visits: 0 });
  });

  it("a required field needs a column for new rows, and where a column seems to be renamed", async () => {
    const { table, bad, load, first } = await start();
    expect(await load("id,note\n1,new\n4,new\n", { replace })).toMatchObject({ rows: 1, bad: 1 });
    await load("id,mail,note,plan,cents\n1,x,other,pro,1\n", { replace });
    expect(bad).toEqual([expect.stringMatching(/^3: .*email/), expect.stringMatching(/^2: .*"mail".*email/)]);
    expect(table.get(1)).toEqual({ ...first, note: "new" });
  });

  it("the option row removes a field with undefined, and a line of JSON is a whole row", async () => {
    const { table, load, first } = await start();
    await load("id\n1\n", { replace, row: ({ id }) => ({ id: Number(id), note: undefined }) });
    expect(table.get(1)).toEqual({ ...first, note: undefined });
    await load('{"id":1,"email":"a","cents":1}', { replace, format: "jsonl" });
    expect(table.get(1)?.plan).toBe("free");
  });

  it.each([
    ["without its column", "csv", "count,id\n2,1\n", 0],
    ["in its column", "csv", "state,count,id\narchived,2,1\n", 0],
    ["in JSON Lines", "jsonl", '{"id":1,"count":2,"state":"archived"}', 0],
    ["but not in another row", "csv", "state,count,id\narchived,2,1\narchived,2,2\n", 1],
    ["but not beside another invalid cell", "csv", "id,count\n1,2\n1,many\n", 1],
    ["but not if the line has another one", "csv", "id,count,state\n1,2,archived\n1,3,lost\n", 1],
  ] as const)("a stored value of a newer version is accepted %s", async (_name, format, text, bad) => {
    await using node = await createNode({});
    const open = (states: [string, ...string[]]) =>
      openTable(
        node,
        defineTable({
          name: "tasks",
          key: "id",
          schema: z.object({ state: z.enum(states), count: z.int(), id: z.int() }),
        }),
      );
    const [older, newer] = [await open(["open"]), await open(["open", "archived"])];
    newer.put({ id: 1, count: 1, state: "archived" });
    expect(await importRows(older, new Blob([text]), { format, replace, onBad: () => {} })).toMatchObject({
      rows: 1,
      bad,
    });
    expect([...newer.rows()]).toEqual([{ id: 1, count: 2, state: "archived" }]);
  });

  it("a line of JSON is bad if an unknown field may be a stored one that it lacks", async () => {
    const { table, bad, load, first } = await start();
    const line = (more: object): string => JSON.stringify({ id: 1, email: "a", plan: "pro", cents: 100, ...more });
    await load(line({ rev: 2, remark: "keep" }), { replace, format: "jsonl" });
    expect(bad).toEqual([expect.stringMatching(/"remark".*note/)]);
    expect(table.get(1)).toEqual(first);
    await load(line({ rev: 2 }), { format: "jsonl" });
    await load(line({ id: 2, email: "b", remark: "keep" }), { format: "jsonl", wholeRows: true });
    expect(Array.from(table.rows(), ({ note }) => note)).toEqual([undefined, undefined, "keep"]);
  });

  it("a line that the table refuses is reported with its number", async () => {
    const { bad, load, emails } = await start();
    const text = "id,email,cents,visits\n4,b,1,\n2,b,1,\n5,e,1,\n6,e,1,\n7,g,1,0.5\n";
    expect(await load(text, { replace })).toMatchObject({ rows: 2, bad: 3, replaced: 0 });
    expect(bad.map((line) => line.split(":")[0])).toEqual(["2", "5", "6"]);
    expect(emails()).toBe(replace ? "2b,5e" : "1a,2b,3c,5e");
  });
});

describe("replace", () => {
  it("without onBad names the line of a repeated unique value, and changes nothing", async () => {
    const { table, emails } = await start();
    const importing = importRows(table, new Blob(["id,email\n1,x\n2,x\n"]), { name: "users.csv", replace: true });
    await expect(importing).rejects.toMatchObject({ code: "INVALID_FILE", cause: { code: "NOT_UNIQUE" } });
    await expect(importing).rejects.toThrow("line 3");
    expect(emails()).toBe("1a,2b,3c");
  });

  it.each([
    ["exchanges unique values", "1,b,1\n2,a,1\n", "1b,2a", 0],
    ["passes on the value of a deleted row", "4,a,1\n", "4a", 0],
    ["does not pass on the value of a refused row", "1,b,1\n2,c,1\n4,d,1\n3,d,1\n", "1a,2b,3c,4d", 3],
    ["does not pass on the value of a bad line's row", "1,b,1\n2,x,many\n4,d,1\n", "1a,2b,4d", 2],
    ["deletes nothing if the table refuses all lines", "1,b,1\n2,x,many\n", "1a,2b,3c", 2],
  ])("%s", async (_name, lines, expected, bad) => {
    const { load, emails } = await start();
    expect(await load(`id,email,cents\n${lines}`, { replace: true })).toMatchObject({ bad });
    expect(emails()).toBe(expected);
  });

  it.each([false, true])(
    "removes a field that the option row leaves out for an empty cell; wholeRows: %s",
    async (wholeRows) => {
      const { table, load } = await start();
      await load("id,email,cents,note\n1,a,1,\n2,b,2,new\n", {
        replace: true,
        wholeRows,
        row: ({ note, ...rest }) => ({ ...rest, ...(note !== "" && { note: note as string }) }),
      });
      expect(Array.from(table.rows(), ({ note }) => note)).toEqual([undefined, "new"]);
    },
  );

  it("calls the option row once for each line, and keeps a field whose cell it does not read", async () => {
    const { table, load, first } = await start();
    const calls: unknown[] = [];
    const row = (line: Readonly<Record<string, unknown>>) => (calls.push(line), { id: Number(line["Nr"]) });
    await load("Nr,Note\n1,\n", { replace: true, row });
    expect(calls).toEqual([{ Nr: "1", Note: "" }]);
    expect([...table.rows()]).toEqual([first]);
  });

  it.each(["Nr\n1\n4\n", "Nr,Note\n1,\n4,\n", "Nr,Note\n1,\n2,x\n4,x\n"])(
    "keeps a field that the option row sets for new rows only: %j",
    async (text) => {
      const { table, load, first } = await start();
      const row = ({ Nr, Note }: Readonly<Record<string, unknown>>) => ({
        id: Number(Nr),
        ...(!table.has(Number(Nr)) && { email: "d", cents: 1, note: Note === "x" ? "x" : "new" }),
      });
      expect(await load(text, { replace: true, row })).toMatchObject({ bad: 0 });
      expect(table.get(1)).toEqual(first);
    },
  );

  it("keeps a field whose column only selects lines, or goes to another field", async () => {
    const { table, load } = await start();
    await load("id,note\n1,\n2,\n3,gone\n", {
      replace: true,
      row: ({ id, note }) => (note === "" ? { id: Number(id) } : undefined),
    });
    expect(table.get(1)?.note).toBe("keep");
    await load("id,note\n1,\n", { replace: true, row: ({ id, note }) => ({ id: Number(id), email: note as string }) });
    expect(table.get(1)).toMatchObject({ email: "", note: "keep" });
  });

  it("keeps a field whose empty column becomes the 0 of another", async () => {
    const { table, load } = await start();
    await load("id,note\n1,\n", { replace: true, row: ({ id, note }) => ({ id: Number(id), cents: Number(note) }) });
    expect(table.get(1)).toMatchObject({ cents: 0, note: "keep" });
  });

  it.each([
    ["a footer with a line end", "Total: 1\n", "1a", 0],
    ["a footer after all rows", "2,b\n3,c\nTotal: 3", "1a,2b,3c", 0],
    ["a truncated row that is new", "9", "1a,2b,3c", 1],
    ["a truncated row", "2", "1a,2b,3c", 1],
    ["a comment that a CR joins with a row", "#\r2,b\n", "1a,2b,3c", 1],
  ])("the option row skips %s", async (_name, end, expected, bad) => {
    const { load, emails } = await start();
    const result = await load(`id,email\n1,a\n${end}`, {
      replace: true,
      row: (line) => (Number(line["id"]) > 0 && line["email"] !== "" ? line : undefined),
    });
    expect(result).toMatchObject({ bad, skipped: 1 - bad });
    expect(emails()).toBe(expected);
  });

  it.for([{}, { row: (line: object) => line }])(
    "deletes no row for lines that lack their key cell: %#",
    async (more) => {
      const { load, emails } = await start();
      const result = await load("id,cents,email\n1,1,a\n20,7\n30,8\n", { replace: true, ...more });
      expect([result.bad, emails()]).toEqual([2, "1a,2b,3c"]);
    },
  );

  it("changes no row for a short line that has the key of another row in its key column", async () => {
    await using node = await createNode({});
    const stock = z.object({ id: z.string(), name: z.string(), parent: z.string() });
    const table = await openTable(node, defineTable({ name: "stock", key: "id", schema: stock }));
    const load = (lines: string) =>
      importRows(table, new Blob([`name,id,parent\n${lines}`]), { format: "csv", replace: true, onBad: () => {} });
    await load("A,1,\nB,2,1\n");
    expect(await load("A,1\n2,1\n")).toMatchObject({ rows: 0, bad: 2 });
    expect(Array.from(table.rows(), ({ name }) => name)).toEqual(["A", "B"]);
  });

  it("deletes no row because a line of data or of a title names the key", async () => {
    await using node = await createNode({});
    const table = await openTable(
      node,
      defineTable({ name: "languages", key: "id", schema: unchecked<{ id: string }>() }),
    );
    const load = (text: string) => importRows(table, new Blob([text]), { format: "csv", replace: true });
    await load("Exported,today\nSorted by,id\n\nid,name\nen,English\n");
    await expect(load("code,name\nen,English\nid,Indonesian\nit,Italian\n")).rejects.toThrow("no header has");
    expect([...table.rows()]).toEqual([{ id: "en", name: "English" }]);
  });

  it("a line is bad if the option row returns null", async () => {
    const { load } = await start();
    expect(await load("id\n1\n", { replace: true, row: () => null as never })).toMatchObject({ bad: 1 });
  });

  it.for([{ notes: ["keep"] }, { meta: { note: "keep" } }])("keeps a string that JSON has moved: %j", async (moved) => {
    const { table, load, first } = await start();
    await load(JSON.stringify({ ...first, note: undefined, ...moved }), { replace: true, format: "jsonl" });
    expect(table.get(1)).toEqual(first);
  });

  const omit = (line: object, key: string) => Object.fromEntries(Object.entries(line).filter(([name]) => name !== key));
  it.for<(line: Readonly<Record<string, unknown>>) => Record<string, unknown>>([
    ({ note: _note, ...rest }) => rest,
    (line) => omit({ ...line }, "note"),
    (line) => {
      const copy = { ...line };
      copy["note"] = String(copy["note"]).trim();
      return omit(copy, "note");
    },
    ({ id, note }) => (note === "skip" ? {} : { id }),
  ])("keeps a field whose column the option row drops or only reads: %s", async (row) => {
    const { table, load, first } = await start();
    await load("id,note\n1,\n", { replace: true, row });
    expect([...table.rows()]).toEqual([first]);
  });

  it.each(["id,note\n1,\n2,\n", "id,note\n1,\n2,x\n"])("lets the option row clone a line: %j", async (text) => {
    const { table, load, first } = await start();
    await load(text, { replace: true, row: (line) => ({ id: Number(structuredClone(line)["id"]) }) });
    expect(table.get(1)).toEqual(first);
  });

  it("calls the option row once for each line, with an object that it can clone", async () => {
    const { table, load } = await start();
    let id = 0;
    const copy = structuredClone;
    await load("id,note\n7,\n8,\n", { replace: true, row: (line) => ({ id: ++id, ...(copy(line) && {}) }) });
    expect(Array.from(table.rows(), (row) => [row.id, row.note])).toEqual([
      [1, "keep"],
      [2, "keep"],
    ]);
  });

  it.each(["note", "email", "plan"])(
    "keeps the %s that a short line lacks, also under the option row",
    async (field) => {
      const { table, bad, load, first } = await start();
      await load("Nr,Text\n1\n2,x\n", { replace: true, row: ({ Nr, Text }) => ({ id: Number(Nr), [field]: Text }) });
      expect(bad).toEqual([expect.stringContaining("too few cells")]);
      expect(table.get(1)).toEqual(first);
    },
  );

  it.each(["1,\n2,x\n", "2,x\n1,\n"])(
    "keeps a field with keepOmitted if the option row filters out all empty cells: %j",
    async (lines) => {
      const { table, load, first } = await start();
      await load(`id,note\n${lines}`, {
        replace: true,
        keepOmitted: true,
        row: (line) => Object.fromEntries(Object.entries(line).filter(([, cell]) => cell !== "")),
      });
      expect(table.get(1)).toEqual(first);
    },
  );

  it("keeps an edit of another field that was made while the file was read", async () => {
    const { table, load } = await start();
    await load("id,email\n1,x\n", { replace: true, onProgress: () => void table.update(1, { note: "edited" }) });
    expect([...table.rows()]).toMatchObject([{ email: "x", note: "edited" }]);
  });
});
