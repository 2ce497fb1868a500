// JSON arrays, headers, what the option `row` receives, and how sources end.
import { once } from "node:events";
import { createReadStream, existsSync, readdirSync, readlinkSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pnCounter } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { type BadLine, defineTable, exportRows, importRows, openTable, unchecked } from "../index.ts";

type Row = { id: string; [field: string]: unknown };

async function start() {
  const [node, folder] = [await createNode({}), await mkdtemp(join(tmpdir(), "coppice-shapes-"))];
  onTestFinished(() => node.close().then(() => rm(folder, { recursive: true })));
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema: unchecked<Row>() }));
  return { node, folder, table };
}

const json = (text: string): File => new File([text], "a.json");
const csv = (text: string): File => new File([text], "a.csv");

describe("a JSON array", () => {
  const rows = [{ id: "a", text: 'ä"}],\\', list: [{}, [1]] }, { id: "b" }];

  it.each([
    JSON.stringify(rows),
    `\u{feff}${JSON.stringify(rows, undefined, 2).replaceAll("\n", "\r\n")}\r\n`,
    rows.map((row) => JSON.stringify(row, undefined, 2)).join("\n"),
  ])("is read whole or byte by byte: %#", async (text) => {
    for (const source of [json(text), Array.from(Buffer.from(text), (byte) => Uint8Array.of(byte))]) {
      const { table } = await start();
      await importRows(table, source, { name: "a.json" });
      expect([...table.rows()]).toEqual(rows);
    }
  });

  it("is written before its end is read", async () => {
    const { table } = await start();
    function* chunks(): Generator<Uint8Array> {
      yield Buffer.from(JSON.stringify(Array.from({ length: 1000 }, (_, id) => ({ id: String(id) }))).slice(0, -1));
      expect(table.size).toBe(1000);
      yield Buffer.from("]");
    }
    expect(await importRows(table, chunks(), { format: "json" })).toMatchObject({ rows: 1000 });
  });

  it("has its bad items reported by line and number", async () => {
    const [{ table }, bad] = [await start(), [] as BadLine[]];
    await importRows(table, json('[{"id":"a"},"x,]",\r\n{id:1},{},{"id":"b"},null]'), {
      onBad: (line) => bad.push(line),
    });
    expect(bad.map(({ line, reason }) => `${line} ${/item \d/.exec(reason)?.[0]}`)).toEqual([
      "1 item 2",
      "2 item 3",
      "2 item 4",
      "2 item 6",
    ]);
    expect(table.size).toBe(2);
  });

  it.each([
    ["", "is empty"],
    ['[{"id":"c"}', "truncated"],
    ['[{"id":"c"},{"id', "truncated"],
    ['[{"id":"c"}{"id":"d"}]', "after item 1: expected a comma"],
    ['[{"id":"c},\n{"id":"d"}]', "a string is not closed"],
    ["[][]", "expected the end"],
    ["id,name", "expected an array"],
  ])("that is broken replaces nothing: %s", async (text, message) => {
    const { table } = await start();
    await table.putAll(rows);
    await expect(importRows(table, json(text), { replace: true, onBad: () => {} })).rejects.toThrow(message);
    expect([...table.rows()]).toEqual(rows);
  });

  it.each([[rows], [[]]])("is exported: %#", async (stored) => {
    const { table, folder } = await start();
    await table.putAll(stored);
    await exportRows(table, join(folder, "a.json"));
    expect(JSON.parse(await readFile(join(folder, "a.json"), "utf8"))).toEqual(stored);
  });
});

it("a header names a merged field in any letter case", async () => {
  const definition = defineTable({
    name: "parts",
    key: "sku",
    schema: z.object({ sku: z.string() }),
    fields: { stock: pnCounter },
  });
  const table = await openTable((await start()).node, definition);
  await importRows(table, csv("Parts,2026\nSku, STOCK \na,14\n"));
  expect(table.get("a")?.stock).toBe(14);
});

describe("the option row", () => {
  it("gets repeated columns and those without a name, and may skip a line that is too long", async () => {
    const { table } = await start();
    const row = (line: Partial<Row>) => (line.id === "sum" ? undefined : line);
    const file = csv("id,u,,u,u_2,\na,1,2,3,4,5\nsum,1,2,3,4,5,6\nb,1,2,3,4,5,6\n");
    expect(await importRows(table, file, { row, onBad: () => {} })).toMatchObject({ rows: 1, skipped: 1, bad: 1 });
    expect(table.get("a")).toEqual({ id: "a", u: "1", column_3: "2", u_3: "3", u_2: "4", column_6: "5" });
  });

  it.each(["json", "jsonl"] as const)("gets the values of %s that cannot be stored", async (format) => {
    const { table } = await start();
    const file = json('{"key":{"$oid":"a"},"long":9007199254740993,"at":{"$date":"2026-01-31"}}');
    await importRows(table, file, {
      format,
      row: ({ key, ...rest }) => ({ id: (key as { $oid: string }).$oid, ...rest }),
    });
    expect(table.get("a")).toEqual({ id: "a", long: "9007199254740993", at: new Date("2026-01-31") });
    await expect(importRows(table, file, { format, row: (line) => ({ ...line, id: "b" }) })).rejects.toThrow("$oid");
  });
});

describe("a source is closed", () => {
  const EXITS = [{ name: "a.xlsx" }, { signal: AbortSignal.abort() }, { encoding: "none" }, { delimiter: "" }];

  it.runIf(existsSync("/proc/self/fd")).each([...EXITS, {}])("if it is a path: %#", async (options) => {
    const { table, folder } = await start();
    await writeFile(join(folder, "a.csv"), "no table\n".repeat(20_000));
    await expect(importRows(table, join(folder, "a.csv"), options)).rejects.toBeDefined();
    const isOpen = (descriptor: string): boolean => {
      try {
        return readlinkSync(`/proc/self/fd/${descriptor}`).startsWith(folder);
      } catch {
        return false;
      }
    };
    expect(readdirSync("/proc/self/fd").filter(isOpen)).toEqual([]);
  });

  it.each(EXITS)("if it is a stream: %#", async (options) => {
    const [{ table }, cancel] = [await start(), vi.fn<() => void>()];
    const web = new ReadableStream({ start: (queue) => queue.enqueue(Buffer.from("id\na\n")), cancel });
    const file = createReadStream(import.meta.filename);
    const closed = once(file, "close").catch(() => {});
    for (const source of [web, file])
      await expect(importRows(table, source, { name: "a.csv", ...options })).rejects.toBeDefined();
    expect(cancel).toHaveBeenCalledOnce();
    await closed;
  });

  it("if it stalls and the import is aborted", async () => {
    const [{ table }, cancel, stop] = [await start(), vi.fn<() => void>(), new AbortController()];
    const source = new ReadableStream({ pull: () => stop.abort("enough"), cancel }, { highWaterMark: 0 });
    await expect(importRows(table, source, { format: "json", signal: stop.signal })).rejects.toBe("enough");
    expect(cancel).toHaveBeenCalledOnce();
  });
});

it.each([",", ";", "\t"])("an export with %j quotes the delimiters of other locales", async (delimiter) => {
  const { table, folder } = await start();
  await table.put({ id: "a;=1+1", "b;c": "a\t=1", d: "a,=1" });
  await exportRows(table, join(folder, "a.csv"), { delimiter });
  const text = await readFile(join(folder, "a.csv"), "utf8");
  for (const cell of ["a;=1+1", "b;c", "a\t=1", "a,=1"]) expect(text).toContain(`"${cell}"`);
});
