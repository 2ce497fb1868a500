// A generic coercion never settles an ambiguous cell, however it is declared. A function of the program does.
import { createRequire } from "node:module";
import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { z as z3 } from "zod/v3";
import { type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

type Name = "object" | "string" | "optional" | "pipe" | "trim" | "transform" | "toNumber" | "toBoolean" | "toDate";
const valibot = createRequire(new URL("../../../crdt/", import.meta.url))("valibot") as Record<
  Name,
  (...args: unknown[]) => object
>;

/** The stored value of a cell between semicolons, or the reason for which its line is bad. */
async function read(schema: object, cell: string, options: ImportOptions<never> = {}): Promise<unknown> {
  await using node = await createNode({});
  const table = await openTable(
    node,
    defineTable({ name: "items", key: "id", schema: schema as ReturnType<typeof zod> }),
  );
  let bad: string | undefined;
  await importRows(table, new File([`id;v\na;${cell}\n`], "a.csv"), {
    ...options,
    onBad: ({ reason }) => (bad = reason),
  });
  return bad ?? [table.get("a")?.v].flat()[0];
}

const zod = (v: z.ZodType) => z.object({ id: z.string(), v });
const zod3 = (v: z3.ZodType) => z3.object({ id: z3.string(), v });
const piped = (action: object) =>
  valibot.object({ id: valibot.string(), v: valibot.optional(valibot.pipe(valibot.string(), valibot.trim(), action)) });
const blankless = (cell: unknown): unknown => (cell === "" ? undefined : cell);
const ACTIONS = { number: valibot.toNumber, boolean: valibot.toBoolean, date: valibot.toDate };

const SCHEMAS: Record<string, (to: keyof typeof ACTIONS) => object> = {
  plain: (to) => zod(z.coerce[to]()),
  "with a default": (to) => zod(z.nullable(z.coerce[to]()).default(null)),
  "with a fallback": (to) => zod(z.nullable(z.coerce[to]()).catch(null)),
  "behind a string": (to) => zod(z.string().pipe(z.coerce[to]() as z.ZodType<unknown, string>)),
  "before a transform": (to) =>
    zod(
      z.pipe(
        z.coerce[to](),
        z.transform((value) => [value]),
      ),
    ),
  "behind a function for other cells": (to) => zod(z.preprocess(blankless, z.coerce[to]().optional())),
  "in a union": (to) => zod(z.union([z.literal("-"), z.coerce[to]()])),
  "in a list": (to) => zod(z.array(z.coerce[to]())),
  "of Zod 3": (to) => zod3(z3.preprocess(blankless, z3.coerce[to]().optional())),
  "of Zod 3 in a list": (to) => zod3(z3.array(z3.string().pipe(z3.coerce[to]()))),
  "of Valibot": (to) => piped(ACTIONS[to]()),
  "of an unknown library": (to) => ({ "~standard": zod(z.coerce[to]())["~standard"] }),
};

describe.each(Object.entries(SCHEMAS))("a coercion %s", (name, schemaOf) => {
  const cell = (to: keyof typeof ACTIONS, text: string, options?: ImportOptions<never>) =>
    read(schemaOf(to), name.endsWith("list") ? `["${text}"]` : text, options);

  it("takes no unknown word for true", async () => {
    for (const text of ["FALSCH", "YANLIŞ", "0,00", "unchecked"]) expect(await cell("boolean", text)).toBe(false);
    for (const text of ["vrai", "x", "checked"]) expect(await cell("boolean", text)).toBe(true);
    expect(await cell("boolean", "nee")).toContain("option row");
  });

  it("needs the decimal mark", async () => {
    expect(await cell("number", "1.200")).toContain("option decimal");
    expect(await cell("number", "1.200", { decimal: "," })).toBe(1200);
    expect(await cell("number", "1.200", { decimal: "." })).toBe(1.2);
    expect(await cell("number", "1.5", { decimal: "," })).toBe(1.5);
  });

  it("trusts what the option row has changed", async () => {
    const changing = (from: string, to: string): ImportOptions<never> => ({
      row: ({ id, v }) => ({ id, v: String(v).replace(from, to) }) as never,
    });
    expect(await cell("number", "1,202", { ...changing(",", "."), decimal: "," })).toBe(1.202);
    expect(await cell("boolean", "1", changing("1", "paid"))).toBe(true);
    const day = await cell("date", "04.03.2026", changing("04.03.", "03/04/"));
    expect([new Date("2026-03-04"), new Date(2026, 2, 4)]).toContainEqual(day);
    expect(await cell("date", "04.03.2026", { ...changing("04.03.", "03/04/"), dateOrder: "dmy" })).toEqual(day);
    expect(await cell("date", "04.03.2026", changing("04.03.", "4/3/"))).toContain("option dateOrder");
    for (const text of ["01/02", "01022026"])
      expect(await cell("date", text, changing(text, "01/02/2026"))).toContain("option dateOrder");
  });

  it("needs the order of day and month", async () => {
    for (const text of ["03/04/2026", "mar. 03/04/2026"])
      expect(await cell("date", text)).toContain("option dateOrder");
    expect(await cell("date", "03/04/2026", { dateOrder: "dmy" })).toEqual(new Date("2026-04-03"));
    expect(await cell("date", "03/14/2026", { dateOrder: "dmy" })).toContain("option dateOrder");
  });
});

it.each<[object, string, unknown]>([
  [zod(z.preprocess((cell) => Number(String(cell).replace(",", ".")), z.number())), "1.200", 1.2],
  [zod(z.preprocess((cell) => String(cell).replace(",", "."), z.coerce.number())), "1,200", 1.2],
  [zod(z.preprocess((cell) => (cell === "si" ? true : cell), z.coerce.boolean())), "si", true],
  [zod(z.preprocess((cell) => cell !== "nee", z.boolean())), "misschien", true],
  [zod3(z3.preprocess((cell) => new Date(String(cell)), z3.date())), "03/04/2026", new Date(2026, 2, 4)],
  [piped(valibot.transform((cell: string) => Number(cell))), "1.200", 1.2],
  [zod(z.boolean().catch(true)), "misschien", true],
])("a function or a fallback of the program decides: %#", async (schema, cell, value) => {
  expect(await read(schema, cell)).toEqual(value);
});

it.each([zod(z.coerce.bigint()), zod(z.preprocess(Number, z.number())), piped(valibot.transform(Number))])(
  "BigInt and Number are generic: %#",
  async (schema) => {
    expect(await read(schema, "1.200")).toContain("option decimal");
    expect(Number(await read(schema, "1.200", { decimal: "," }))).toBe(1200);
  },
);

describe("a program that edits a number's text", () => {
  const editing = (from: string, to: string): ImportOptions<never> => ({
    decimal: ",",
    row: ({ id, v }) => ({ id, v: String(v).replace(from, to) }) as never,
  });

  it.each([z.number(), z.coerce.number()])("decides the point that it writes, and no other", async (type) => {
    expect(await read(zod(type), "1,125", editing(",", "."))).toBe(1.125);
    expect(await read(zod(type), "1.200 €", editing(" €", ""))).toBe(1200);
  });

  it("leaves the mark to the file if it only strips a unit", async () => {
    const schema = zod(z.preprocess((cell) => String(cell).replace("€", ""), z.coerce.number()));
    expect(await read(schema, "1.200 €", { decimal: "," })).toBe(1200);
    expect(await read(schema, "1.200 €")).toContain("set the option decimal");
  });
});

it("a blank cell is no zero", async () => {
  expect(await read(zod(z.coerce.number().optional()), " ")).toBeUndefined();
  expect(await read(zod(z.coerce.number()), " ")).toContain("is not a number");
});

it("a later item of a JSON array shows the decimal mark", async () => {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema: zod(z.coerce.number()) }));
  await importRows(table, new File(['[{"id": "a", "v": "1.200"}, {"id": "b", "v": "2,5"}]'], "a.json"));
  expect([...table.rows()].map(({ v }) => v)).toEqual([1200, 2.5]);
});
