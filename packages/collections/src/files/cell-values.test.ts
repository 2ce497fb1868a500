import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { type BadLine, type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

type Options = ImportOptions<never>;

/** The values of the column `v`. */
async function read(
  text: string,
  v: z.ZodType,
  options: Options = {},
  other: z.ZodType = z.string(),
): Promise<unknown[]> {
  await using node = await createNode({});
  const schema = z.object({ id: z.string(), v, other: other.optional() });
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  await importRows(table, [Buffer.from(text)], { format: "csv", ...options });
  return Array.from(table.rows(), (row) => row.v);
}

const column = (...cells: string[]): string => `id;v\n${cells.map((cell, index) => `${index};${cell}\n`).join("")}`;
const ten = new Date("2026-01-31T10:00:00Z");
const tokyo = '"{""2026-01-31 19:00:00""}"';
const euros = z.preprocess((text) => (typeof text === "string" ? Number.parseFloat(text) * 100 : text), z.number());
const rounded = z.coerce.number().transform(Math.round);
const later = z.coerce.date().transform((date) => new Date(date.getTime() + 3_600_000));
const isoText = z.coerce.date().transform((date) => date.toISOString());
const piped = z.string().pipe(z.coerce.date());
const ofText = (parse: (text: string) => unknown, type: z.ZodType): z.ZodType =>
  z.preprocess((cell) => (typeof cell === "string" ? parse(cell) : cell), type);

describe("cells", () => {
  it.each<[string, z.ZodType, string[], unknown[], Options?]>([
    ["booleans", z.boolean(), ["t", "f", "1", "0", "True", "no", "1.0"], [true, false, true, false, true, false, true]],
    ["coerced booleans", z.coerce.boolean(), ["true", "false", "0", "1", "F"], [true, false, false, true, false]],
    ["a number or a boolean", z.union([z.number(), z.boolean()]), ["true", "1"], [true, 1]],
    ["numbers with a fallback", z.number().catch(0), ["5", "cheap", "2,5", "0"], [5, 0, 2.5, 0]],
    ["a fallback of another type", z.number().nullable().catch(null), ["5", "", "x"], [5, null, null]],
    ["booleans with a fallback", z.boolean().catch(false), ["1", "true", "x"], [true, true, false]],
    ["coerced numbers", z.coerce.number(), ["1.200", "2,5", "7"], [1200, 2.5, 7]],
    ["coerced numbers that are rounded", rounded, ["1.234", "2,5"], [1234, 3]],
    ["those with an option", rounded, ["1.234"], [1234], { decimal: "," }],
    ["those in a list", z.array(rounded), ["{1.234}"], [[1234]], { decimal: "," }],
    ["coerced days that are moved", later, ["01/02/2026"], [new Date("2026-02-01T01:00Z")], { dateOrder: "dmy" }],
    ["coerced times that are moved", later, ["2026-01-31 18:00"], [ten], { timeZone: "Asia/Tokyo" }],
    ["coerced dates", z.coerce.date(), ["01/02/2026", "31/01/2026"], [new Date("2026-02-01"), new Date("2026-01-31")]],
    ["a schema's own parser", euros, ["12", "1.5 €"], [1200, 150]],
    [
      "a parser that throws for other values",
      z.preprocess((text: string) => text.split("|"), z.array(z.string())),
      ["1|2"],
      [["1", "2"]],
    ],
    ["a parser that throws for an empty string", ofText(JSON.parse, z.unknown()), ['""', "5"], [undefined, 5]],
    ["a parser that knows one word", ofText((text) => text === "x", z.boolean()), ["x", "1"], [true, false]],
    [
      "a parser that agrees with JavaScript",
      ofText((text) => new Date(text), z.date()),
      ["01.02.2026", "5-Jan-26"],
      [new Date("2026-02-01"), new Date(2026, 0, 5)],
    ],
    [
      "that parser with an option",
      ofText((text) => new Date(text), z.date()),
      ["2026-01-31 19:00"],
      [ten],
      { timeZone: "Asia/Tokyo" },
    ],
    ["other words that are coerced", z.coerce.boolean(), ["x"], [true]],
    ["a number that only coercion reads", z.coerce.number(), ["0x10"], [16]],
    ["a coerced local time", z.coerce.date(), ["2026-01-31 10:00"], [new Date(2026, 0, 31, 10)]],
    [
      "coerced early milliseconds",
      z.coerce.date(),
      ["73526400000", "86400000"],
      [new Date("1972-05-01"), new Date("1970-01-02")],
    ],
    [
      "other coerced dates",
      z.coerce.date(),
      ["2026", "2026-01", "Jan 2026", "5-Jan-26", "Mon 1/5/2026", ten.toString(), "Sat Jan 31 10:00:00 +0000 2026"],
      [new Date("2026"), new Date("2026"), new Date(2026, 0), new Date(2026, 0, 5), new Date(2026, 0, 5), ten, ten],
      { dateOrder: "mdy" },
    ],
    [
      "dates as texts with the month first",
      isoText,
      ["01/02/2026"],
      [new Date(2026, 0, 2).toISOString()],
      { dateOrder: "mdy" },
    ],
    ["dates that only count as filled", z.coerce.boolean(), ["01/02/26"], [true], { trustSchema: true }],
    ["piped days", piped, ["01/02/2026"], [new Date("2026-02-01")], { dateOrder: "dmy" }],
    [
      "a trusted schema after a typing error",
      z.coerce.date(),
      ["13/01/2026", "01/02/2026"],
      [new Date("2026-01-13"), new Date(2026, 0, 2)],
      { trustSchema: true },
    ],
    ["coercion that is trusted", z.coerce.boolean(), ["false"], [true], { trustSchema: true }],
    ["a list with a fallback", z.array(z.coerce.boolean()).catch([]), ["{t,f}", "x"], [[true, false], []]],
    ["trimmed strings", z.string().trim(), [" 007", "1.234 "], ["007", "1.234"]],
    ["null beside a default", z.number().nullable().default(5), ["", "1"], [null, 1]],
    ["empty strings", z.string().nullable(), ['""', ""], ["", null]],
    ["a word for null", z.string().nullable(), ["NA", '"NA"', ""], [null, "NA", ""], { nullValue: "NA" }],
    ["other digits and signs", z.number(), ["(1,5)", "2,5-", "\u22123", "１，２５"], [-1.5, -2.5, -3, 1.25]],
    ["names of months", z.date(), ["31 Jan 2026", "January 31, 2026 10:00Z"], [new Date("2026-01-31"), ten]],
    ["offsets", z.date(), ["2026-01-31 15:30:00+05:30", "2026-01-31 10:00:00.000456+00"], [ten, ten]],
    ["local times", z.date(), ["2026-01-31 11:00", "1/31/2026 11:00:00 AM"], [ten, ten], { timeZone: "Europe/Berlin" }],
    ["summer time", z.date(), ["2026-07-01 12:00"], [new Date("2026-07-01T10:00Z")], { timeZone: "Europe/Berlin" }],
    ["the month first", z.date(), ["01/02/2026"], [new Date("2026-01-02")], { dateOrder: "mdy" }],
    ["seconds since 1970", z.date(), [String(ten.getTime() / 1000)], [ten], { epoch: "seconds" }],
    ["PostgreSQL's arrays", z.array(z.string()), ['"{a,""b,\\""c""}"', "{}"], [["a", 'b,"c'], []]],
    ["PostgreSQL's numeric arrays", z.array(z.number().nullable()), ["{1,2.5,NULL}"], [[1, 2.5, null]]],
    ["PostgreSQL's boolean arrays", z.array(z.boolean().nullable()), ["{t,f,NULL}"], [[true, false, null]]],
    ["PostgreSQL's arrays of times", z.array(z.date()), [tokyo], [[ten]], { timeZone: "Asia/Tokyo" }],
    ["integers of a data frame", z.bigint(), ["1.0", "9007199254740993"], [1n, 9007199254740993n]],
    ["coerced seconds", z.coerce.date(), ["1769853600", "0"], [ten, new Date(0)], { epoch: "seconds" }],
    [
      "coerced seconds with a bound",
      z.coerce.date().min(new Date("2000-01-01")),
      ["1769853600"],
      [ten],
      { epoch: "seconds" },
    ],
    ["coerced milliseconds", z.coerce.date(), ["1769853600000"], [ten]],
    ["a schema's own epoch", z.number().transform((ms) => new Date(ms)), ["5"], [new Date(5)]],
    [
      "coerced booleans in a list",
      z.array(z.coerce.boolean()),
      ["{t,f}", "[1,0]"],
      [
        [true, false],
        [true, false],
      ],
    ],
    ["coerced times in a list", z.array(z.coerce.date()), [tokyo], [[ten]], { timeZone: "Asia/Tokyo" }],
    ["fallbacks in a list", z.array(z.number().catch(0)), ["{5,x,NULL,0}"], [[5, 0, 0, 0]]],
    ["fallbacks of another type in a list", z.array(z.number().nullable().catch(null)), ["{5,x}"], [[5, null]]],
    ["a schema's own parser in a list", z.array(euros), ["{12}"], [[1200]]],
    ["a schema's own null in a list", z.array(z.number().nullable().transform(Number)), ["[null]"], [[0]]],
    ["PostgreSQL's bytea", z.instanceof(Uint8Array), ["\\x01ff"], [Uint8Array.of(1, 255)]],
  ])("are read: %s", async (_name, schema, cells, values, options) => {
    expect(await read(column(...cells), schema, options)).toEqual(values);
  });

  it.each<[z.ZodType, string[], string, Options?]>([
    [z.coerce.number(), ["9007199254740993"], "is not a number"],
    [z.coerce.number(), ["1.200", "2,5", "2.5"], "option decimal"],
    [z.number().catch(0), ["1,200"], "option decimal"],
    [z.number(), ["1.200", "2,5", "2.5"], "option decimal"],
    [z.number(), ["NA"], 'option nullValue to "NA"'],
    [z.date(), ["01/02/2026"], "option dateOrder"],
    [z.coerce.date(), ["01/02/2026", "31/01/2026", "01/31/2026"], "option dateOrder"],
    [z.coerce.date(), ["2026-02-30"], "is not a date"],
    [z.coerce.date(), ["2026-10-25 02:30"], "occurs twice", { timeZone: "Europe/Berlin" }],
    [rounded, ["9007199254740993"], "is not a number"],
    [z.coerce.date(), ["01/02/26", "13/02/2026"], 'v "01/02/26" has no century'],
    [z.coerce.date(), ["01/02/26", "13/02/26"], 'v "01/02/26" has no century'],
    [z.date(), ["01/31/26"], "has no century"],
    [z.date(), ["2026-02-30"], "a date is written as"],
    [z.date(), ["2026-01-31 10:00:00"], "option timeZone"],
    [z.date(), ["2026-10-25 02:30"], "occurs twice", { timeZone: "Europe/Berlin" }],
    [z.date(), ["2026-03-29 02:30"], "is skipped", { timeZone: "Europe/Berlin" }],
    [z.date(), ["1769853600"], "option epoch"],
    [z.coerce.date(), ["1769853600"], "option epoch"],
    [z.coerce.date(), ["20260131"], "option epoch"],
    [z.coerce.date(), ["1/31/26 19:00"], "has no century", { timeZone: "Asia/Tokyo" }],
    [z.coerce.date(), ["(5)"], "is a number"],
    [z.coerce.date(), ["1 234"], "is a number"],
    [z.coerce.date(), ["1769853600000000"], "option epoch"],
    [z.array(z.date()), [tokyo], "option timeZone"],
    [z.array(z.coerce.date()), ["[1769853600]"], "has 1769853600 at .0, which is a number"],
    [z.array(z.coerce.number()), ["{1,NULL}"], "has null at .1, which is not a number"],
    [z.array(z.coerce.number()), ["{9007199254740993}"], "is not a number"],
    [z.array(z.coerce.number().max(100)), ["{1.200}"], "only if it is misread", { decimal: "," }],
    [z.coerce.date().max(new Date("2000-01-01")), ["1769853600"], "only if it is misread", { epoch: "seconds" }],
    [z.bigint(), ["9007199254740992.0"], "expected bigint"],
    [z.date(), ["2026-01-31"], "timeZone must be", { timeZone: "Mars" }],
    [z.string(), ["a"], "delimiter must be", { delimiter: "" }],
  ])("are not guessed: %#", async (schema, cells, message, options) => {
    await expect(read(column(...cells), schema, options)).rejects.toThrow(message);
  });

  it.each(["Jan-26", "5-Jan", "5-Jan 10:00", "Jan 5-7", "TBD 1", "5-", "1/5", "Week 5 2026", "30-Feb-26", "no"])(
    "are not coerced to a date: %s",
    async (cell) => {
      for (const schema of [z.coerce.date(), z.coerce.date().optional()])
        await expect(read(column(cell), schema)).rejects.toThrow("a date is written as");
      await expect(read(column(`["${cell}"]`), z.array(z.coerce.date()))).rejects.toThrow("line 2: v");
    },
  );

  it.each(["5. 1. 2026", "5.1.2026.", "05 01 2026", "Mon 05/01/2026", "05/01/2026 10:00 EST"])(
    "are not coerced against the option dateOrder: %s",
    async (cell) => {
      await expect(read(column(cell), z.coerce.date(), { dateOrder: "dmy" })).rejects.toThrow("is not a date");
    },
  );

  it("that become texts are not swapped without the option", async () => {
    expect(await read(column("01/02/2026", "01/13/2026"), isoText)).toContain(new Date(2026, 0, 2).toISOString());
    for (const cells of [["01/02/2026", "01/13/2026", "13/01/2026"], ["01.02.2026"], ["01/02/2026", "13/01/2026"]])
      await expect(read(column(...cells), isoText)).rejects.toThrow("option dateOrder");
  });

  it("take their decimal mark from columns of numbers only", async () => {
    const text = "id;v;other\na;1.200;3.0\n";
    await expect(read(text, z.number())).rejects.toThrow("option decimal");
    expect(await read(text, z.number(), {}, z.number())).toEqual([1.2]);
    expect(await read(`${text}b;2,5;1\n`, z.number(), {}, z.number())).toEqual([1200, 2.5]);
    expect(await read('id,v\na,"1,250"\nb,"13,75"\n', z.number())).toEqual([1.25, 13.75]);
    expect(await read('id,v\na,"1,250"\n', z.number())).toEqual([1250]);
    await expect(read('{"id":"a","v":"1,250"}', z.number(), { format: "jsonl" })).rejects.toThrow("option decimal");
  });

  it.each(["01/02/26", "01/02/2026"])("of JSON Lines are not coerced in two date orders: %s", async (day) => {
    const text = [day, "13/02/2026"].map((v, id) => JSON.stringify({ id: String(id), v })).join("\n");
    const values = await read(text, z.coerce.date(), { format: "jsonl", onBad: () => {} });
    expect(values).toEqual([new Date("2026-02-13")]);
  });

  it("that contradict how earlier batches were read are refused", async () => {
    const lines = Array.from({ length: 1000 }, (_, id) => `${id},1.200\n`).join("");
    await expect(read(`id,v\n${lines}z,"2,5"\n`, z.number())).rejects.toThrow("another decimal mark");
  });

  it.each<[z.ZodType, unknown, unknown]>([
    [z.date(), ten, ten],
    [z.array(z.object({ at: z.date() })), [{ at: ten }], [{ at: ten }]],
    [z.array(z.date()), ["2026-02-01", "2026-01-31 10:00:00+00"], [new Date("2026-02-01"), ten]],
    [z.object({ day: z.string(), at: z.date() }), { day: "2026-02-01", at: ten }, { day: "2026-02-01", at: ten }],
    [z.string(), ten, ten.toISOString()],
    [z.boolean(), 0, false],
    [z.number().optional(), null, undefined],
    [z.coerce.date().optional(), null, undefined],
    [z.string().optional(), "", ""],
    [z.coerce.date(), ten.getTime() / 1000, ten],
    [z.array(z.coerce.date()), [ten, ten.toUTCString()], [ten, ten]],
    [
      z.looseObject({ at: z.coerce.date(), is: z.coerce.boolean() }),
      { at: "01/02/2026", is: "false", more: "f" },
      { at: new Date("2026-02-01"), is: false, more: "f" },
    ],
    [z.object({ own: z.stringbool(), is: z.coerce.boolean() }), { own: "on", is: "no" }, { own: true, is: false }],
  ])("are read from JSON Lines of other programs: %#", async (schema, v, value) => {
    expect(
      await read(JSON.stringify({ id: "a", v }), schema, { format: "jsonl", epoch: "seconds", dateOrder: "dmy" }),
    ).toEqual([value]);
  });

  it("with a long list of coerced values are validated as often as those with a short one", async () => {
    const validations = async (length: number): Promise<number> => {
      let count = 0;
      const list = z.preprocess((value) => (count++, value), z.array(z.coerce.boolean()));
      const cell = `{${Array.from({ length }, () => "f").join()}}`;
      expect(await read(column(cell), list)).toEqual([Array.from({ length }, () => false)]);
      return count;
    };
    expect(await validations(2000)).toBe(await validations(2));
  });

  it.each(["csv", "jsonl"] as const)("of a record in %s are validated as often if there are many", async (format) => {
    const validations = async (length: number): Promise<number> => {
      let count = 0;
      const cells = Array.from({ length }, (_, at) => [`day ${at}`, at % 2 === 0 ? "false" : "on"] as const);
      const days = z.record(z.string(), z.union([z.literal("on").transform(() => 1), z.coerce.boolean()]));
      const row = Object.fromEntries(cells);
      const schema = z.object({ id: z.string(), days: days.optional() }).catchall(days.valueType);
      await using node = await createNode({});
      const counted = z.preprocess((value) => (count++, value), schema);
      const table = await openTable(node, defineTable({ name: "items", key: "id", schema: counted }));
      const csv = `id,${Object.keys(row).join()}\na,${Object.values(row).join()}`;
      await importRows(table, new Blob([format === "csv" ? csv : JSON.stringify({ id: "a", days: row })]), { format });
      expect(table.get("a")?.days ?? table.get("a")).toMatchObject({ "day 0": false, "day 1": 1 });
      return count;
    };
    expect(await validations(600)).toBe(await validations(2));
  });

  it("are read behind a first column without a name", async () => {
    expect(await read(",id,v\n0,a,5\n", z.number())).toEqual([5]);
    const row = (cells: Readonly<Record<string, unknown>>): never => ({ id: cells[""], v: cells["v"] }) as never;
    expect(await read(",v\na,5\nb,6\n", z.number(), { row })).toEqual([5, 6]);
  });
});

describe("lines", () => {
  const schema = z.object({ id: z.string(), name: z.string(), price: z.number(), note: z.string().optional() });
  const stored = ["a", "b", "c"].map((id) => ({ id, name: "Old", price: 1, note: "kept" }));

  async function importOver(text: string, replace: boolean): Promise<Record<string, unknown>> {
    await using node = await createNode({});
    const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
    await table.putAll(stored);
    const reasons: BadLine["reason"][] = [];
    const onBad = ({ reason }: BadLine): number => reasons.push(reason);
    const result = await importRows(table, [Buffer.from(text)], { format: "csv", replace, onBad });
    return {
      ...result,
      reasons: reasons.join("\n"),
      names: Array.from(table.rows(), (row) => row.id + row.name).join(),
    };
  }

  it.each([true, false])("are each counted once, with replace: %s", async (replace) => {
    const text = "Title\nid,price,name,extra\na,1,X,1\na,2,Y,1\nid,price,name,extra\nd,3\ne,4,Z,1\nf,5,Z";
    const result = await importOver(text.replaceAll("\na,", "\nx,"), replace);
    expect(result).toMatchObject({ rows: 2, replaced: 1, bad: 3, skipped: 1, ignoredColumns: ["extra"] });
    expect(result["reasons"]).toMatch(/repeats the header\n.*too few cells.*\n.*truncated/);
    expect(result["names"]).toBe("aOld,bOld,cOld,eZ,xY");
  });

  it.each([
    ["a renamed column", "id,name,cost\na,X,2\n", "aOld,bOld,cOld"],
    ["a renamed optional column", "id,name,price,remark\na,X,2,kept\n", "aOld,bOld,cOld"],
    ["a mistyped cell", "id,name,price\na,X,2\nb,X,n/a\n", "aX,bOld"],
    ["a line without its key", "id,name,price\na,X,2\n,X,2\n", "aX,bOld,cOld"],
    ["a line that ends before a stored value", "id,name,price,note\na,X,2,\nb,X,2\n", "aX,bOld,cOld"],
    ["lines that end in another way", "id,name,price,note\na,X,2,\nb,X,2,x\rc\r\n", "aX,bOld,cOld"],
    ["a broken line", 'id,name,price\na,X,2\n"b,X,2\n', "aX,bOld,cOld"],
  ])("that are bad do not delete their rows: %s", async (_name, text, names) => {
    expect(await importOver(text, true)).toMatchObject({ bad: 1, names });
  });

  it("that end early remove no stored value, even if there are several", async () => {
    expect(await importOver("id,name,price,note\na,X,2\nb,X,2\nc,X,2,x\n", true)).toMatchObject({ bad: 2 });
    expect(await importOver("id,name,price,note\na,X,2\nb,X,2\nc,X,2,\n", true)).toMatchObject({ bad: 2 });
    expect(await importOver("id,price,name\na,2\nb,2\n", true)).toMatchObject({ bad: 2, names: "aOld,bOld,cOld" });
  });

  it("that are truncated are bad, even if others end early", async () => {
    const result = await importOver("id,name,price,note\nd,X,2\ne,X,2\nf,X,2", true);
    expect(result).toMatchObject({ rows: 2, bad: 1, reasons: expect.stringContaining("truncated") as string });
  });

  it("that end early are stored if no value is lost", async () => {
    expect(await importOver("id,name,price,note\nd,X,2\n", true)).toMatchObject({ bad: 0, names: "dX" });
  });

  it("with stray quotation marks do not affect the others", async () => {
    const lines = Array.from({ length: 600 }, (_, id) => (id % 2 === 0 ? `"k${id}"x,A,1\n` : `"k${id}","A\n\nB",1\n`));
    expect(await importOver(`id,name,price\n${lines.join("")}`, false)).toMatchObject({ rows: 300, bad: 300 });
  });
});
