import { type Node, createNode } from "@coppice/replication";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { type BadLine, type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

const product = z.object({
  id: z.string(),
  name: z.string(),
  price: z.number(),
  stock: z.int().optional(),
  since: z.date().optional(),
  isNew: z.boolean().optional(),
  tags: z.array(z.string()).optional(),
});
const products = defineTable({ name: "products", key: "id", schema: product });

type Product = z.infer<typeof product>;

const CLEAN = `id,name,price,stock
007,"Nut, large",1.25,5
008,"Bolt
of two lines",12,0
009,"5"" pipe",1234.5,
`;
const ROWS = [
  { id: "007", name: "Nut, large", price: 1.25, stock: 5 },
  { id: "008", name: "Bolt\nof two lines", price: 12, stock: 0 },
  { id: "009", name: '5" pipe', price: 1234.5 },
];

let node: Node;
beforeAll(async () => {
  node = await createNode({});
});
afterAll(() => node.close());

/** What is in a new table after the import of a file. */
async function read(content: string | Uint8Array, options: ImportOptions<Product> = {}): Promise<Product[]> {
  using table = await openTable(node, products);
  table.deleteAll({});
  const { rows } = await importRows(table, new Blob([content as string]), { name: "shop.csv", ...options });
  expect(rows).toBe(table.size);
  return [...table.rows()];
}

function utf16(text: string, isBig: boolean): Uint8Array {
  const bytes = Buffer.from(`\u{feff}${text}`, "utf16le");
  return isBig ? bytes.swap16() : bytes;
}

const german = CLEAN.replaceAll(/,(?! large)/g, ";").replaceAll(".", ",");

describe("a table of rows", () => {
  // Both parities of length, because a decoder of UTF-16 fails by itself on an odd one. The long text fills several chunks.
  const texts = [CLEAN, `${CLEAN}\n`, CLEAN + "\n".repeat(100_000), CLEAN + "\n".repeat(100_001)];
  it.each<[string, string, (text: string) => Uint8Array]>([
    ["utf-8", "with", (text) => Buffer.from(`\u{feff}${text}`)],
    ["utf-16le", "with", (text) => utf16(text, false)],
    ["utf-16be", "with", (text) => utf16(text, true)],
    ["utf-8", "without", (text) => Buffer.from(text)],
    ["utf-16le", "without", (text) => utf16(text, false).subarray(2)],
    ["utf-16be", "without", (text) => utf16(text, true).subarray(2)],
  ])("in %s %s a byte-order mark is refused in another encoding", async (right, mark, encode) => {
    const lenient = { replace: true, columns: ["id"], fromLine: 2, row: () => undefined, onBad() {} };
    const wrong = ["utf-8", "utf-16le", "utf-16be", "windows-1252"].filter((each) => each !== right);
    // Unmarked UTF-8 is valid windows-1252.
    if (right === "utf-8" && mark === "without") wrong.pop();
    const error = mark === "with" ? `asks for { encoding: "${right}" }` : "or name its encoding";
    for (const content of texts.map(encode)) {
      expect(await read(content, { encoding: right })).toEqual(await read(CLEAN));
      for (const encoding of wrong) await expect(read(content, { ...lenient, encoding })).rejects.toThrow(error);
    }
  });

  it.each<[string, string | Uint8Array]>([
    ["clean", CLEAN],
    ["with a byte-order mark", `\u{feff}${CLEAN}`],
    ["with line ends of Windows", CLEAN.replaceAll("\n", "\r\n")],
    ["with line ends of an old Mac", CLEAN.replaceAll("\n", "\r")],
    ["with both line ends", CLEAN.replace("stock\n", "stock\r\n").replace("5\n", "5\r\n")],
    ["without a last line end", CLEAN.trimEnd()],
    ["with semicolons and decimal commas", german],
    ["with a line that tells the delimiter", `sep=;\n${german}`],
    ["with tabs", CLEAN.replaceAll(/,(?! large)/g, "\t")],
    ["with empty lines", CLEAN.replaceAll(/(?<=^(?:id|007).*)\n/gm, "\n\n,,,\n  \n")],
    ["with a title above the header", `Products of the shop\n\n"As of, say, May"\n${CLEAN}`],
    ["with empty columns behind", CLEAN.replaceAll(/(?<=^(?:id|007|of|009).*)\n/gm, ",,\n")],
    ["with quotation marks around all", CLEAN.replaceAll(/(?<=^|,)([\w.]+)(?=,|$)/gm, '"$1"')],
    ["with numbers as a spreadsheet shows them", CLEAN.replace("1234.5", '"1,234.50"').replace("12,0", "1.2E+01,0")],
    ["with a space behind each comma", CLEAN.replaceAll(/,(?! large)/g, ", ")],
    ["with a space behind most commas", CLEAN.replaceAll(/,(?! large|")/g, ", ")],
    ["with a header in capitals", CLEAN.replace("id,name,price,stock", "ID,Name,PRICE,Stock")],
    ["with spaces in the header", CLEAN.replace("id,name", " id , name ")],
  ])("%s reads as the clean one", async (_name, content) => {
    expect(await read(content)).toEqual(ROWS);
  });

  it("finds its header below a line as wide, and above a row that names the key", async () => {
    expect(await read("Exported,by,Ann\nid,name,price\n1,Nut,2\n")).toMatchObject([{ id: "1" }]);
    expect(await read("ID,Name,Price\nid,Indonesia,2\n")).toEqual([{ id: "id", name: "Indonesia", price: 2 }]);
  });

  it("keeps a quoted CRLF only if its lines end in LF", async () => {
    expect(await read('id,name,price\n1,"x\r\ny",2\n')).toMatchObject([{ name: "x\r\ny" }]);
    expect(await read('id,name,price\r\n1,"x\r\ny",2\r\n')).toMatchObject([{ name: "x\ny" }]);
  });

  it("in another encoding is read when that is named", async () => {
    const latin = Buffer.from("id,name,price\n1,Größe,2\n", "latin1");
    await expect(read(latin)).rejects.toThrow("shop.csv, line 2: is not text in UTF-8: save the file as UTF-8, or");
    expect(await read(latin, { encoding: "windows-1252" })).toEqual([{ id: "1", name: "Größe", price: 2 }]);
  });

  it("has the types of the schema, and text where that takes it", async () => {
    const content = 'id,name,price,isNew,since,tags\n1,007,3,TRUE,2026-01-31,"[""a""]"\n2,true,4,false,,\n';
    expect(await read(content)).toEqual([
      { id: "1", name: "007", price: 3, isNew: true, since: new Date("2026-01-31"), tags: ["a"] },
      { id: "2", name: "true", price: 4, isNew: false },
    ]);
  });

  it("is made by a function where the file has other names", async () => {
    const rows = await read("Nr.;Titel;Preis\n1;Nut;2,5\n", {
      row: (cells) => ({
        id: `p${String(cells["Nr."])}`,
        name: cells["Titel"] as string,
        price: cells["Preis"] as never,
      }),
    });
    expect(rows).toEqual([{ id: "p1", name: "Nut", price: 2.5 }]);
  });
});

describe("what cannot be read is told by file and line", () => {
  const HEADER = "id,name,price\n";

  it.each([
    ["a value that the schema refuses", "1,Nut,cheap\n", 2, 'price "cheap": Invalid input: expected number'],
    ["an empty cell that is needed", "1,Nut,\n", 2, "price is empty: "],
    ["a delimiter in a cell", "1,Nut,2\n2,Nut, large,3\n", 3, '"3" is in column 4, which has no name'],
    [
      "a quotation mark that stays open",
      '1,Nut,2\n2,"Bolt,3\n3,Pipe,4\n',
      3,
      "has a quotation mark that is not closed",
    ],
    ["a mark within a quoted cell", '1,"5" pipe",2\n', 2, "has a quotation mark that is not closed"],
    ["no key", ",Nut,2\n", 2, "not an empty string"],
    ["a key that a spreadsheet has shortened", "4.00123E+12,Nut,2\n", 2, "a spreadsheet has shortened"],
  ])("%s", async (_name, lines, line, reason) => {
    const bad: BadLine[] = [];
    const rows = await read(HEADER + lines, { onBad: (found) => bad.push(found) });
    expect(bad).toEqual([{ file: "shop.csv", line, reason: expect.stringContaining(reason) as string }]);
    expect(rows.length).toBe(lines.trimEnd().split("\n").length - 1);
    await expect(read(HEADER + lines)).rejects.toMatchObject({
      code: "INVALID_FILE",
      message: expect.stringContaining(`shop.csv, line ${line}: `) as string,
    });
  });

  it("a number that may be two", async () => {
    const content = "id;name;price\n1;Nut;1.234\n";
    await expect(read(content)).rejects.toThrow('line 2: price "1.234" may be 1234 or 1.234: set the option decimal');
    expect(await read(content, { decimal: "," })).toMatchObject([{ price: 1234 }]);
    expect(await read(content, { decimal: "." })).toMatchObject([{ price: 1.234 }]);
    expect(await read(`${content}2;Bolt;0,5\n`)).toMatchObject([{ price: 1234 }, { price: 0.5 }]);
  });

  it.each([
    ["a header without the key", "No,name\n1,Nut\n", 'shop.csv, line 1: no header has a column "id", but "No", "name"'],
    [
      "a row that names the key",
      "code,name\nde,Germany\nID,Indonesia\nit,Italy\n",
      'no header has a column "id", but "code"',
    ],
    ["a first row that names the key", "code;name\nid;Indonesia\n", 'no header has a column "id", but "code"'],
    ["a single column that names the key", "code\nde\nid\nit\n", 'no header has a column "id", but "code"'],
    ["no header at all", "\n", "shop.csv: is empty"],
    ["a workbook", "PK\u0003\u0004…", "shop.csv: is a workbook"],
    ["two columns of one name", "id,id\n1,2\n", 'shop.csv, line 1: two columns are named "id"'],
  ])("%s", async (_name, content, message) => {
    await expect(read(content)).rejects.toThrow(message);
  });
});

describe("JSON Lines", () => {
  const format = "jsonl";
  const lines = '{"id":"1","name":"Nut","price":2}\n{"id":"2","name":"Größe","price":3}\n';

  it.each<[string, string | Uint8Array]>([
    ["clean", lines],
    ["with a byte-order mark and line ends of Windows", `\u{feff}${lines.replaceAll("\n", "\r\n")}`],
    ["with empty lines", lines.replaceAll("\n", "\n\n")],
    ["with line ends of an old Mac", lines.replaceAll("\n", "\r")],
    ["without a last line end", lines.trimEnd()],
  ])("%s", async (_name, content) => {
    expect((await read(content, { format })).map(({ name }) => name)).toEqual(["Nut", "Größe"]);
  });

  it.each([
    ["no JSON", "{nonsense}", "is not JSON"],
    ["a list", "[1]", "is not an object"],
    ["a part of a larger text", "[", "write each row on one line"],
    [
      "a number that would be rounded",
      '{"id":"3","name":"x","price":9007199254740993}',
      "has a number that cannot be kept",
    ],
    ["a row that the schema refuses", '{"id":"3","name":"x"}', "expected number"],
  ])("names the line of %s", async (_name, line, reason) => {
    const bad: BadLine[] = [];
    const rows = await read(`${lines}${line}\n`, { format, onBad: (found) => bad.push(found) });
    expect([rows.length, bad]).toEqual([
      2,
      [{ file: "shop.csv", line: 3, reason: expect.stringContaining(reason) as string }],
    ]);
  });
});

describe("an import", () => {
  it("of a file that replaces the table changes nothing when it fails", async () => {
    using table = await openTable(node, products);
    table.deleteAll({});
    table.put({ id: "old", name: "Old", price: 1 });
    const options = { name: "shop.csv", replace: true } as const;
    await expect(importRows(table, new Blob(["id,name,price\n1,Nut,2\n2,Bolt,\n"]), options)).rejects.toThrow("line 3");
    expect([...table.rows()].map(({ id }) => id)).toEqual(["old"]);
    expect(await importRows(table, new Blob([CLEAN]), options)).toMatchObject({ rows: 3, bad: 0 });
    expect([...table.rows()]).toEqual(ROWS);
  });

  it("tells how far it is, and ends when it is aborted, with the source", { tags: "deep" }, async () => {
    using table = await openTable(node, products);
    table.deleteAll({});
    const aborting = new AbortController();
    let isClosed = false;
    async function* endless(): AsyncGenerator<Uint8Array, undefined> {
      try {
        yield Buffer.from("id,name,price\n");
        for (let id = 0; ; id += 100) {
          yield Buffer.from(Array.from({ length: 100 }, (_, at) => `${id + at},Nut,2\n`).join(""));
        }
      } finally {
        isClosed = true;
      }
    }
    const seen: number[] = [];
    const importing = importRows(table, endless(), {
      format: "csv",
      signal: aborting.signal,
      onProgress: ({ rows }) => {
        seen.push(rows);
        if (rows >= 3000) aborting.abort(new Error("enough"));
      },
    });
    await expect(importing).rejects.toThrow("enough");
    expect([seen, isClosed, table.size]).toEqual([[1000, 2000, 3000], true, 3000]);
  });
});

it.each([",", ", ", ";", "\t"])("reads a file in which every cell is quoted, parted by %j", async (delimiter) => {
  const text = '"id"|"name"|"price"\n"a"|" Nut, large"|"2"\n'.replaceAll("|", delimiter);
  expect(await read(text)).toEqual([{ id: "a", name: " Nut, large", price: 2 }]);
});
