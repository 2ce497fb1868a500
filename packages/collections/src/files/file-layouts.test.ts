// Wrapped arrays, files without a header, oversized rows, and cells that resemble each other.
import { gCounter } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

const schema = z.object({ id: z.string(), v: z.coerce.number(), w: z.number().optional() });
type Options = ImportOptions<Record<string, unknown>>;

async function read(
  name: string,
  text: string | ReadableStream<Uint8Array>,
  options: Options = {},
): Promise<unknown[]> {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  await importRows(table, typeof text === "string" ? new File([text], name) : text, { name, ...options });
  return [...table.rows()];
}

const ROWS = [
  { id: "a", v: 1.5 },
  { id: "b", v: 2.5 },
];
const ITEMS = JSON.stringify(ROWS);

describe("an array within an object", () => {
  it.each<[string, Options?]>([
    [`{"data": ${ITEMS}}`],
    [`{"note": "\\"[{", "errors": [], "error": null, "data": ${ITEMS}, "next": {"data": [1]}}`],
    [`{"tags": ["x"], "result": {"items": ${ITEMS}}}`],
    [`{"id": "x", "data": [{}], "r": {"\\u00e4": ${ITEMS}}}`, { arrayAt: "r.ä" }],
    [`{"data": ${ITEMS}}`, { row: ({ id, v = 0 }) => ({ id: String(id), v }) }],
    [`{"data": ${ITEMS}}`, { row: ({ id, v }) => ({ id: (id as string).trim(), v }) }],
    [`{"data": ${ITEMS}}`, { row: ({ id, v = 0 }) => ({ id: [id].join("-") || "-", v }) }],
    [`{"message": "Found 2", "data": ${ITEMS}}`],
    [`{"message": "OK", "status": 200, "items": ${ITEMS}}`],
    [`{"error": "ignored", "items": ${ITEMS}}`, { arrayAt: "items" }],
    [`{"total": 2, "data": ${ITEMS}}`, { row: (line) => ({ ...line, id: String(line["id"]) }) }],
    [`{"total": 2, "data": ${ITEMS}}`, { row: (line) => ({ ...line, id: (line["id"] as string).trim() }) }],
    [`{"v": 2, "data": ${ITEMS}}`, { row: ({ id }, { number }) => ({ id, v: number("v") }) }],
    [`{"items": ${ITEMS}, "total": 2}`, { row: (line) => (Number(line["v"]) > 1 ? line : undefined) }],
  ])("is read: %s", async (text, options) => {
    expect(await read("a.json", text, options)).toEqual(ROWS);
  });

  it("may be longer than a row", { tags: "deep" }, async () => {
    const data = ROWS.map((row) => ({ ...row, dropped: "x".repeat(3e6) }));
    expect(await read("a.json", JSON.stringify({ data }))).toEqual(ROWS);
  });

  it("is refused if an error follows more text than a row may have", { tags: "deep" }, async () => {
    const data = ROWS.map((row) => ({ ...row, dropped: "x".repeat(3e6) }));
    await expect(read("a.json", JSON.stringify({ data, error: "timeout" }))).rejects.toThrow(/an error.*arrayAt/);
  });

  describe("is not read in place of its object", () => {
    const parts = [{ sku: "nut", cost: { net: 1 } }];
    const kit = (members: object): string => JSON.stringify({ sku: "kit", cost: { net: 2 }, ...members, parts });
    const row: Options["row"] = ({ sku, cost, isDraft }) => {
      if (isDraft === true) throw new RangeError("a draft");
      return { id: sku, v: (cost as { net: unknown }).net };
    };

    it.each<[object, RegExp]>([
      [{ cost: { net: "on request" } }, /v "on request".*arrayAt to "parts"/],
      [{ isDraft: true }, /^a draft$/],
      [{ sku: "" }, /empty string/],
      [{ cost: undefined }, /the option row throws.*net.*arrayAt/],
    ])("if that has an error: %j", async (members, reason) => {
      for (const make of [row, ((line, place) => row({ ...line }, place)) satisfies typeof row])
        await expect(read("a.json", kit(members), { row: make })).rejects.toThrow(reason);
    });

    it.each(["undefined-size", "NaN"])("if its key is %j", async (sku) => {
      expect(await read("a.json", kit({ sku }), { row })).toEqual([{ id: sku, v: 2 }]);
    });

    it("if the schema makes the key, and refuses a member", async () => {
      await using node = await createNode({});
      const keyed = z
        .object({ sku: z.string(), cost: z.object({ net: z.number() }) })
        .transform(({ sku }) => ({ id: sku }));
      const table = await openTable(node, defineTable({ name: "items", key: "id", schema: keyed }));
      await expect(importRows(table, new File([kit({ cost: 5 })], "a.json"))).rejects.toThrow("cost 5");
    });
  });

  it("is part of an object that makes a row", async () => {
    let calls = 0;
    const row: Options["row"] = ({ data }) => ({ id: "x", v: ++calls * Number(Array.isArray(data)) });
    expect(await read("a.json", `{"data": ${ITEMS}, "id": "x", "v": 1}`)).toEqual([{ id: "x", v: 1 }]);
    expect(await read("a.json", `{"data": ${ITEMS}}`, { row })).toEqual([{ id: "x", v: 1 }]);
    const order = `{"isCancelled": true, "lines": ${ITEMS}}`;
    expect(await read("a.json", order, { row: (line) => (line["isCancelled"] ? undefined : line) })).toEqual([]);
    const draft = `{"isDraft": true, "data": ${ITEMS}}`;
    expect(await read("a.json", draft, { row: (line) => (line["isDraft"] ? undefined : line) })).toEqual([]);
    const kept = { row: (raw: unknown) => ({ id: "x", v: 1, raw }) };
    expect(await read("a.json", `{"data": ${ITEMS}}`, kept)).toEqual([{ id: "x", v: 1 }]);
  });

  it("does not empty a table if row skips its object, although that is allowed", async () => {
    await using node = await createNode({});
    const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
    await table.putAll(ROWS);
    const file = new File([`{"status": "ok", "items": ${ITEMS}}`], "a.json");
    const row: Options["row"] = (line) => (line["status"] === "active" ? line : undefined);
    const options: Options = { replace: true, allowEmpty: true, row };
    await expect(importRows(table, file, options)).rejects.toThrow(/empty the table.*arrayAt/);
    expect(await importRows(table, file, { ...options, onBad() {} })).toMatchObject({ bad: 1 });
    expect([...table.rows()]).toEqual(ROWS);
  });

  it.each<[string, RegExp, Options?]>([
    [`{"a": ${ITEMS}, "b": ${ITEMS}}`, /arrayAt to "a" or "b"/],
    [`{"a": ${ITEMS}}`, /no array at "b".*"a"/, { arrayAt: "b" }],
    [`{"data": ${ITEMS}`, /truncated/],
    [`{"data": ${ITEMS}} {}`, /more text/, { arrayAt: "data" }],
    [ITEMS, /omit the option/, { arrayAt: "data" }],
    [`{"errors": ${ITEMS}}`, /arrayAt/, { replace: true }],
    [`{"data": null, "problems": ${ITEMS}}`, /arrayAt/, { replace: true }],
    [`{"links": [{}], "data": ${ITEMS}}`, /several arrays.*arrayAt/, { row: ({ id }) => ({ id: String(id), v: 0 }) }],
    [`{"items": [], "categories": ${ITEMS}}`, /arrayAt to "items" or "categories"/],
    ['{"items": []}', /arrayAt to "items"/],
    ['{"data": [], "error": {"code": 401}}', /error in "error.code".*arrayAt/],
    ['{"data": [], "message": "Too many requests"}', /error in "message"/],
    [`{"message": "Too many requests", "details": ${ITEMS}}`, /error in "message"/],
    ['{"errors": []}', /\.id/, { replace: true }],
    ['{\n"data": [\n{"id": "a", "v": "x"}]}', /3.*item 1/],
  ])("is refused: %s", async (text, reason, options) => {
    await expect(read("a.json", text, options)).rejects.toThrow(reason);
  });
});

describe("replace with a file that has no rows", () => {
  async function replace(name: string, text: string, options: Options): Promise<[unknown, unknown[]]> {
    await using node = await createNode({});
    const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
    await table.putAll(ROWS);
    const outcome = await importRows(table, new File([text], name), { replace: true, ...options }).catch(String);
    return [outcome, [...table.rows()]];
  }
  const active: Options["row"] = (line) => (line["State"] === "active" ? { id: line["SKU"], v: 1 } : undefined);

  const uncalled = (): never => expect.unreachable();

  describe.each<[string, string, Options?]>([
    ["a.jsonl", ""],
    ["a.jsonl", "\ufeff\r\n\r\n"],
    ["a.json", "[]"],
    ["a.json", '{"data": []}'],
    ["a.json", '{"data": []}', { row: active }],
    ["a.json", '{"data": [], "status": "OVER_QUOTA"}'],
    ["a.json", '{"data": [], "message": "Your key has expired"}', { arrayAt: "data" }],
    ["a.json", '{"data": [], "errors": [{"message": "timeout"}]}', { arrayAt: "data" }],
    ["a.json", '{"success": false, "data": [ ]}', { arrayAt: "data" }],
    ["a.json", '{"error": "rate limited"}', { row: active }],
    ["a.json", '{"errors": ["rate limited"]}', { row: active }],
    ["a.json", '{"SKU": "a", "State": "sold"}', { row: active }],
    ["a.jsonl", '{"error": "first"}\n{"error": "second"}\n', { row: active }],
    ["a.csv", "id,v\n"],
    ["a.csv", "Title\n\nID;V\n;\n"],
    ["a.csv", "Kind\nsold\n", { row: active }],
    ["a.csv", "Unauthorized", { row: uncalled }],
    ["a.csv", "Too many requests, try again later\n", { row: uncalled }],
    ["a.csv", "429,Too Many Requests\n", { row: uncalled }],
    ["a.csv", '{"error":"rate limited","code":429}', { row: uncalled }],
    ["a.csv", "<html><body>Sorry;later</body></html>", { row: uncalled }],
    ["a.csv", "Referenz;Empfänger;Betrag in EUR\r\n", { row: uncalled }],
    ["a.csv", "Article\n", { columns: ["Article"], fromLine: 2, row: uncalled }],
  ])("%s with %j", (name, text, options = {}) => {
    it("keeps the table, also with onBad", async () => {
      const refused = [expect.stringMatching(/yields no row.*allowEmpty/), ROWS];
      expect(await replace(name, text, options)).toEqual(refused);
      expect(await replace(name, text, { ...options, onBad() {} })).toEqual(refused);
    });

    it("empties the table with allowEmpty", async () => {
      const result = expect.objectContaining({ rows: 0, bad: 0 });
      expect(await replace(name, text, { ...options, allowEmpty: true })).toEqual([result, []]);
    });

    it("needs no option if the table is empty", async () => {
      expect(await read(name, text, { ...options, replace: true })).toEqual([]);
    });
  });

  it.each<[string, string, Options?]>([
    ["a.csv", ""],
    ["a.csv", "\n", { columns: ["id", "v"] }],
    ["a.json", '{"items": []}'],
    ["a.json", '{"data": [], "message": "Nothing found"}'],
  ])("is invalid unless allowEmpty is set: %s with %j", async (name, text, options = {}) => {
    expect(await replace(name, text, options)).toEqual([expect.stringMatching(/is empty|yields no row/), ROWS]);
    expect(await replace(name, text, { ...options, allowEmpty: true })).toMatchObject([{ rows: 0, bad: 0 }, []]);
  });

  it.each<[string, Options?]>([['{"error": "rate limited"}'], [`{"data": null, "errors": ${ITEMS}}`]])(
    "keeps the table if all lines are bad, also with allowEmpty: %s",
    async (text) => {
      expect(await replace("a.json", text, { allowEmpty: true, onBad() {} })).toMatchObject([{ bad: 1 }, ROWS]);
    },
  );

  it.each([
    "<html>\r\n<head><title>502 Bad Gateway</title></head>\r\n<body>\r\n</body>\r\n</html>\r\n",
    "Service unavailable; try later\n",
    "Rate limit of 1,000 requests exceeded\n",
  ])("keeps the table if row finds nothing in %j", async (text) => {
    const [, rows] = await replace("a.csv", text, {
      row: (line) => (line["SKU"] ? { id: line["SKU"], v: 1 } : undefined),
    });
    expect(rows).not.toEqual([]);
  });
});

describe("the options columns and fromLine", () => {
  const columns = ["id", "v"];
  it.each<[string, Options]>([
    ["a,1.5\nb,2.5", { columns }],
    ["a;1,5\r\nb;2,5\r\n", { columns }],
    ["1, a, x, 1.5, y\n2, b,x, 2.5, y\n", { columns: ["", "id", "", "v", ""] }],
    ["a\t1.5\nb\t2.5\n", { columns: ["key", "v"], row: ({ key, v }) => ({ id: key, v }) }],
    ["Key,Amount\na,1.5\nb,2.5\n", { columns, fromLine: 2 }],
    [
      "Bill\nid,v,x\na\t,1.5\t,1\tx\t\nb\t,2.5\t,1\tx\t\n",
      { fromLine: 2, row: ({ id, v }) => ({ id: String(id).trim(), v }) },
    ],
    ['a,1.5,"x\ny"\rb,2.5,z\r', { columns: [...columns, ""] }],
    ["Account,1,2\nid;v\na;1,5\nb;2,5\n", { fromLine: 2, row: (line) => line }],
  ])("read %j", async (text, options) => {
    expect(await read("a.csv", text, options)).toEqual(ROWS);
  });

  it.each<[string, Options, string]>([
    ["a,1,2\n", { columns }, "in the option columns"],
    ["ID,v\na,1\n", { columns }, "is a header"],
    ["", { columns, replace: true }, "is empty"],
    ["a,1\n", {}, "needs the option columns"],
    [
      `Report\n${"Title\n".repeat(25)}id,v\na,1\n`,
      { row: (line) => line },
      "if line 1 is not the header, set the option fromLine",
    ],
    [
      `${"Title\n".repeat(25)}id,v\na,1\n`,
      { row: (line) => (line["Title"] === "Title" ? undefined : line) },
      "fromLine",
    ],
    [`${"Title\n".repeat(25)}id,v\na,1\n`, { row: (line) => line }, "repeats the header; if line 1 is not the header"],
    [`${"Title\n".repeat(25)}id,v\na,1\n`, {}, "set the option fromLine"],
    ["ID,V\na,1\n", { row: ({ id, v }) => ({ id, v }) }, 'gets the columns "ID", "V"'],
    ["a,1\n", { columns: ["key", "v"] }, "lacks the key field id"],
    ["a,1\n", { columns: ["id", "id"] }, "different names"],
    ["a,1\n", { columns, fromLine: 0 }, "positive integer"],
    ["[]", { columns, format: "json" }, 'of the format "csv"'],
  ])("refuse %j with %j", async (text, options, reason) => {
    await expect(read("a.csv", text, options)).rejects.toThrow(reason);
  });
});

describe("tabs", () => {
  const row: Options["row"] = ({ id, v }) => ({ id: String(id).trim(), v: String(v).trim() });
  it.each([
    ["id,v\n", "a\t,1.5\t\nb\t,2.5\t\n"],
    ["id\t,v\t\n", "a\t,1.5\t\nb\t,2.5\t\n"],
    ["Bill\r\nid;v\r\n", "a\t;1.5\t\r\nb\t;2.5\t\r\n"],
    ["id,v\n", '"a\t",1.5\t\n"b\t",2.5\t\n'],
  ])("at the ends of cells are not the delimiter: %j %j", async (header, lines) => {
    expect(await read("a.csv", header + lines.repeat(5), { row })).toEqual(ROWS);
  });

  it.each(["id\tv\tx\na\t1.5\t,5\nb\t2.5\t;\n", "id\tv\t\na\t1.5\t\nb\t2.5\t\n"])(
    "between cells stay the delimiter: %j",
    async (text) => {
      expect(await read("a.csv", text, { row })).toEqual(ROWS);
    },
  );
});

describe("an oversized row", { tags: "deep" }, () => {
  it.each([
    ["a.json", '[{"id": "'],
    ["a.jsonl", '{"id": "'],
    ["a.csv", "id,v\n"],
  ])("of %s is not read to its end", async (name, start) => {
    let parts = 0;
    const stream = new ReadableStream<Uint8Array>({
      pull: (out) => (parts > 40 ? out.close() : out.enqueue(Buffer.from(parts++ === 0 ? start : "x".repeat(1e6)))),
    });
    await expect(read(name, stream)).rejects.toThrow("is longer than");
    expect(parts).toBeLessThan(10);
  });

  describe.each([", ", "||"])("with a quoted cell between %j", (delimiter) => {
    const line = (...cells: string[]): string => `${cells.join(delimiter)}\n`;
    const inner = line("a", "9", '""x""') + "x|y|z|1\t2\t3\t4\t5\n".repeat(30);
    const start = line("id", "v", "note") + line("a", "1.5", "");
    const options = { format: "csv", ...(delimiter === "||" && { delimiter }), row: (cells: object) => cells } as const;
    const inParts = (text: string, size: number): ReadableStream<Uint8Array> =>
      ReadableStream.from(
        Array.from({ length: Math.ceil(text.length / size) }, (_, at) =>
          Buffer.from(text.slice(at * size, (at + 1) * size)),
        ),
      );
    const cell = inner.repeat(10_000);

    it.each([
      ["many lines", line("c", "1", `"${cell}"`)],
      ["a long first line", line("c", "1", `"${"x".repeat(5e6)}\n${inner}"`)],
      ["a second cell", line("c", `"${cell}"`, `"\n${inner}"`)],
      ["a long bare cell before it", line(`5" ${"x".repeat(5e6)}`, "1", `"\n${inner}"`)],
    ])("is one bad line: %s", async (_name, long) => {
      const bad: number[] = [];
      const text = start + long + line("b", "2.5", "") + line("d", "many", "");
      expect(await read("a", inParts(text, 400_001), { ...options, onBad: (each) => bad.push(each.line) })).toEqual(
        ROWS,
      );
      expect(bad).toEqual([3, text.split("\n").length - 1]);
    });

    it.each(["", '"x\n'])("stops the import if the cell does not end: %j", async (rest) => {
      const source = inParts(start + line("c", "1", `"${cell}`) + rest, 1e7);
      await expect(read("a", source, { ...options, onBad() {} })).rejects.toThrow(/line 3: is longer.*quotation mark/);
    });
  });

  it("is one bad line, and is not parsed", async () => {
    const bad: string[] = [];
    const text = `[{"x": [${"{},".repeat(6e5)}broken]}, {"x": "${"x".repeat(5e6)}"}, ${ITEMS.slice(1)}`;
    expect(await read("a.json", text, { onBad: ({ reason }) => bad.push(reason) })).toEqual(ROWS);
    expect(bad).toEqual([expect.stringMatching(/too many.*item 1/), expect.stringMatching(/longer.*item 2/)]);
  });
});

describe("a decimal point that row has written", () => {
  const pointed = (cell: unknown): string => String(cell).replace(",", ".");
  it.each(["15.01.2026", "11.2021", "1.202", "No. 1.202"])("stays one beside %s", async (other) => {
    const row: Options["row"] = ({ id, x }) => ({ id, v: pointed(x) });
    expect(await read("a.csv", `id;x;y\na;1,202;${other}\n`, { row, decimal: "," })).toEqual([{ id: "a", v: 1.202 }]);
  });

  it("is refused if nothing tells it from a cell", async () => {
    const row: Options["row"] = ({ id, x, y }) => ({ id, v: pointed(x), w: y });
    await expect(read("a.csv", "id;x;y\na;1,202;1.202\n", { row, decimal: "," })).rejects.toThrow("readers number");
  });

  it.each(["0.00", ".5"])("as the default %s decides nothing for the cells of its field", async (text) => {
    const row: Options["row"] = ({ id, x }) => ({ id, v: x === "" ? text : x });
    await expect(read("a.csv", "id;x\na;1.202\nb;\n", { row })).rejects.toThrow("set the option decimal");
    expect(await read("a.csv", "id;x\na;1.202\nb;\nc;2,5\n", { row })).toMatchObject([
      { v: 1202 },
      { v: Number(text) },
      { v: 2.5 },
    ]);
  });

  // Work that grows with the cube of the equal cells would take hours.
  it("is read in a row of 2 000 equal cells", { tags: "deep" }, async () => {
    await using node = await createNode({});
    const days = Array.from({ length: 2000 }, (_, day) => `day${day}`);
    const wide = z.object({ id: z.string() }).catchall(z.coerce.number());
    const table = await openTable(node, defineTable({ name: "items", key: "id", schema: wide }));
    const file = new File([`id;${days.join(";").toUpperCase()}\na${";1,202".repeat(days.length)}\n`], "a.csv");
    const row = (line: Record<string, unknown>) =>
      Object.entries(line).map(([name, cell]) => [name.toLowerCase(), pointed(cell)]);
    await importRows(table, file, { row: (line) => Object.fromEntries(row(line)) });
    expect(days.filter((day) => table.get("a")?.[day] !== 1.202)).toEqual([]);
  });

  it("decides nothing for other columns", async () => {
    const row: Options["row"] = ({ id, x, y }) => ({ id, v: pointed(x), w: y });
    expect(await read("a.csv", "id;x;y\na;2,5;3.000\nb;1,202;1.202\n", { row })).toEqual([
      { id: "a", v: 2.5, w: 3000 },
      { id: "b", v: 1.202, w: 1202 },
    ]);
  });
});

it.each([
  ["1.200,50", ",", 1200],
  ["1.200.300,5 EUR", ",", 1_200_300],
  ["1,200.50", ".", 1200],
] as const)("%s keeps the format of its file when row cuts the decimals off", async (cell, decimal, w) => {
  const row: Options["row"] = ({ id, x }) => ({ id, v: 0, w: String(x).split(decimal)[0] });
  expect(await read("a.csv", `id;x\na;${cell}\n`, { row, decimal })).toEqual([{ id: "a", v: 0, w }]);
});

it("a column of text is no counter whose name has another letter case", async () => {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema, fields: { votes: gCounter } }));
  const load = (text: string) => importRows(table, new File([text], "a.csv"), { onBad() {} });
  expect(await load("id,v,Votes\na,1,many\n")).toMatchObject({ rows: 1, ignoredColumns: ["Votes"] });
  expect(await load("id,v,Votes\nb,1,3\nc,1,many\n")).toMatchObject({ rows: 1, bad: 1 });
  expect(table.get("b")?.votes).toBe(3);
});

describe("a line of sums", () => {
  it.each(["id,v\na,1.5\nb,2.5\nTotal,4\n", "id;v\na;1,5\nb;2,5\nGrand total:;4,00\n"])(
    "is a bad line: %j",
    async (text) => {
      await expect(read("items.csv", text)).rejects.toThrow("has the sums of the lines above it");
      expect(await read("items.csv", text, { onBad: () => {} })).toEqual(ROWS);
    },
  );

  it("is a row if its numbers are not the sums, or with trustSchema", async () => {
    expect(await read("items.csv", "id,v\na,1.5\nb,2.5\nTotal,5\n")).toHaveLength(3);
    expect(await read("items.csv", "id,v\na,1.5\nb,2.5\nTotal,4\n", { trustSchema: true })).toHaveLength(3);
  });
});
