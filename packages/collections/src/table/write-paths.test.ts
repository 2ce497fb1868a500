// Each rule for writes, by each way of writing a row.
import { list, lwwRegister, mvRegister, orSet, pnCounter } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type TableOf, defineTable, exportRows, importRows, model, openTable, transact, unchecked } from "../index.ts";
import { Pair } from "../nodes.test-support.ts";

const layout = {
  name: "users",
  key: "id",
  partitions: 2,
  fields: { visits: pnCounter, tags: orSet<string>(), steps: list<string>() },
} as const;
const users = defineTable({
  ...layout,
  schema: z.object({
    id: z.string(),
    email: z.string().trim(),
    state: z.enum(["open", "done"]).default("open"),
    address: z.object({ city: z.string() }).optional(),
    due: z.date().optional(),
  }),
  indexes: { email: "email", due: "due", tag: ({ tags }) => tags },
  unique: ["email", "tag"],
});
const anything = defineTable({ ...layout, schema: unchecked<{ id: string; [field: string]: unknown }>() });

class User extends model(users) {}

type Users = TableOf<typeof users>;
type Input = Parameters<Users["put"]>[0];

async function start() {
  const notices: string[] = [];
  const node = await createNode({ onNotice: ({ code }) => void notices.push(code) });
  const store = await User.open(node);
  onTestFinished(async () => {
    await store.close();
    await node.close();
  });
  return { table: await openTable(node, users), stored: await openTable(node, anything), notices };
}

const withOthers = (table: Users, row: Input): Input[] => [...table.rows({ filter: ({ id }) => id !== row.id }), row];

async function viaFile(table: Users, rows: readonly Input[], format: "csv" | "jsonl", replace: boolean): Promise<void> {
  await using node = await createNode({});
  const source = await openTable(node, defineTable({ name: "source", key: "id", schema: unchecked<Input>() }));
  for (const row of rows) source.put(row);
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  await exportRows(source, new WritableStream({ write: (chunk: Uint8Array) => void chunks.push(chunk.slice()) }), {
    format,
  });
  await importRows(table, new Blob(chunks), { format, replace });
}

/** Each stores one row, whether its key is new or not. */
const PATHS: Record<string, (table: Users, row: Input) => unknown> = {
  put: (table, row) => table.put(row),
  update: (table, row) => (table.has(row.id) ? table.update(row.id, row) : table.put(row)),
  putAll: (table, row) => table.putAll([row]),
  replaceAll: (table, row) => table.replaceAll(withOthers(table, row)),
  transact: (table, row) => transact(() => table.put(row)),
  "an import of JSON Lines": (table, row) => viaFile(table, [row], "jsonl", false),
  "an import of CSV": (table, row) => viaFile(table, [row], "csv", false),
  "an import with replace": (table, row) => viaFile(table, withOthers(table, row), "jsonl", true),
  "save of a new object": (_table, row) => new User(row).save(),
  "save of a loaded object": async (_table, row) =>
    Object.assign((await User.load(row.id)) ?? new User(row), row).save(),
  "update of a model": (table, row) => (table.has(row.id) ? User.update(row.id, () => row) : new User(row).save()),
};

const ann = { id: "ann", email: "a" };
const merged = { visits: 5, tags: ["early"], steps: ["b", "a"] };

/** The other paths lead through the same code as one of these, and are left to the deep run. */
const QUICK = new Set(["update", "replaceAll", "an import of CSV", "save of a loaded object"]);

describe.each(Object.entries(PATHS))("%s", (name, path) => {
  const options = QUICK.has(name) ? {} : { tags: "deep" };
  const write = async (table: Users, row: object): Promise<unknown> => await path(table, row as Input);

  it("applies the schema", options, async () => {
    const { table } = await start();
    await write(table, { id: "ann", email: " a " });
    await expect(write(table, { ...ann, state: "odd" })).rejects.toThrow("state");
    expect(table.get("ann")).toMatchObject({ ...ann, state: "open" });
  });

  it("refuses a unique value of another row, in any partition and in a merged field", options, async () => {
    const { table } = await start();
    await write(table, { ...ann, tags: ["x"] });
    await write(table, { id: "eve", email: "e" });
    for (const id of ["bob", "cy", "eve"]) await expect(write(table, { id, email: "a" })).rejects.toThrow("unique");
    await expect(write(table, { id: "bob", email: "b", tags: ["x"] })).rejects.toThrow("unique");
    expect(Array.from(table.rows(), ({ email }) => email)).toEqual(["a", "e"]);
  });

  it("starts the merged fields of a new row with the given values, once", options, async () => {
    const { table, notices } = await start();
    await write(table, { ...ann, ...merged });
    await write(table, { ...ann, ...merged });
    expect([table.get("ann"), notices]).toEqual([{ ...ann, state: "open", ...merged }, []]);
  });

  it("refuses a value that a merged field cannot hold", options, async () => {
    const { table } = await start();
    await expect(write(table, { ...ann, visits: 1, tags: 5 })).rejects.toThrow("tags");
    expect(table.size).toBe(0);
  });

  it("keeps the merged fields of an existing row, and reports another value", options, async () => {
    const { table, notices } = await start();
    const stale = table.put({ ...ann, ...merged }).result;
    table.change("ann", ({ visits }) => visits.increment());
    await write(table, { ...stale, email: "b" });
    expect([table.get("ann"), notices]).toEqual([{ ...stale, email: "b", visits: 6 }, ["FIELD_IGNORED"]]);
  });

  it("stores a date that was changed in place, in indexes and queries too", options, async () => {
    const { table, stored } = await start();
    const row = table.put({ ...ann, due: new Date(1000) }).result;
    const early = table.query({ by: "due", lt: new Date(1500) });
    const seen: unknown[] = [];
    early.subscribe(() => {});
    table.subscribe(([change]) => seen.push(change?.before?.due, change?.after?.due));
    row.due?.setTime(2000);
    await write(table, row);
    expect(stored.get("ann")?.["due"]).toEqual(new Date(2000));
    expect([...table.rows({ by: "due", eq: new Date(2000) })]).toEqual([...table.rows({ by: "due" })]);
    expect([early.getSnapshot(), seen]).toEqual([[], [new Date(1000), new Date(2000)]]);
  });

  it("keeps fields and nested fields that the schema does not know", options, async () => {
    const { table, stored } = await start();
    stored.put({ ...ann, phone: "1", address: { city: "Rom", zip: "00100" } });
    await write(table, { ...ann, address: { city: "Rome" } });
    expect(stored.get("ann")).toMatchObject({ phone: "1", address: { city: "Rome", zip: "00100" } });
  });

  it("never replaces an enum value that the schema does not know", options, async () => {
    const { table, stored } = await start();
    stored.put({ ...ann, state: "blocked" });
    // A constructor validates without the stored row.
    const isRefused = name === "save of a new object";
    const outcome = await write(table, { ...table.get("ann"), email: " b " }).then(() => "stored", String);
    expect(outcome).toContain(isRefused ? "state" : "stored");
    expect(stored.get("ann")).toMatchObject({ email: isRefused ? "a" : "b", state: "blocked" });
  });
});

it("an import of CSV reports the column of a register, whose type it cannot know", async () => {
  await using node = await createNode({});
  const fields = { pin: lwwRegister(), visits: pnCounter };
  const table = await openTable(
    node,
    defineTable({ name: "t", key: "id", schema: z.object({ id: z.string() }), fields }),
  );
  const result = await importRows(table, new Blob(["id,pin,visits\na,007,2\nb,,\nc,,many\n"]), {
    format: "csv",
    onBad: () => {},
  });
  expect(result).toMatchObject({ rows: 2, bad: 1, ignoredColumns: ["pin"] });
  expect(Array.from(table.rows(), ({ pin, visits }) => [pin, visits])).toEqual([
    [undefined, 2],
    [undefined, 0],
  ]);
});

it("change refuses a unique value of another row", async () => {
  const { table } = await start();
  table.put({ ...ann, ...merged });
  table.put({ id: "bob", email: "b" });
  expect(() => table.change("bob", ({ tags }) => tags.add("early"))).toThrow("unique");
  expect(table.get("bob")?.tags).toEqual([]);
});

it("replaceAll lets two rows exchange their unique values", async () => {
  const { table } = await start();
  await table.putAll([ann, { id: "bob", email: "b" }]);
  await table.replaceAll([
    { id: "ann", email: "b" },
    { id: "bob", email: "a" },
  ]);
  expect(table.first({ by: "email", eq: "a" })?.id).toBe("bob");
});

it("a transaction exchanges unique values by way of a third one", async () => {
  const { table } = await start();
  await table.putAll([ann, { id: "bob", email: "b" }]);
  await transact(() => {
    expect(() => table.update("ann", { email: "b" })).toThrow("unique");
    table.update("ann", { email: "spare" });
    table.update("bob", { email: "a" });
    table.update("ann", { email: "b" });
  });
  expect(Array.from(table.rows(), ({ email }) => email)).toEqual(["b", "a"]);
});

it.for(["putAll", "replaceAll", "import", "import with replace"] as const)(
  "%s takes the later of two rows with one key, with its merged fields",
  async (path) => {
    const { table, notices } = await start();
    const later = { id: "ann", email: "b", visits: 7, tags: ["early", "late"] };
    const rows = [{ ...ann, ...merged }, later];
    const file = new Blob([rows.map((row) => JSON.stringify(row)).join("\n")]);
    if (path === "putAll" || path === "replaceAll") await table[path](rows);
    else await importRows(table, file, { format: "jsonl", replace: path !== "import" });
    expect([table.get("ann"), notices]).toEqual([{ ...later, state: "open", steps: [] }, []]);
  },
);

it("putAll lets a row of a later turn win, unless the merged fields were changed in between", async () => {
  await using pair = await Pair.start();
  const [table, other] = [await openTable(pair.a, anything), await openTable(pair.b, anything)];
  const others = Array.from({ length: 998 }, (_, n) => ({ id: `r${n}` }));
  const both = (visits: number) => ["ann", "bob"].map((id) => ({ id, visits }));
  await table.putAll([...both(5), ...others, ...both(7)], {
    onProgress: ({ rows }) => void (rows === 1000 && table.change("bob", ({ visits }) => visits.increment())),
  });
  await pair.converged();
  for (const each of [table, other]) expect([each.get("ann")?.visits, each.get("bob")?.visits]).toEqual([7, 6]);
});

it("replaceAll keeps an unknown field that changed while it read its source", async () => {
  const { table, stored } = await start();
  stored.put({ ...ann, phone: "1" });
  await table.replaceAll(
    (function* () {
      yield { ...ann, email: "b" };
      stored.update("ann", { phone: "2" });
    })(),
  );
  expect(stored.get("ann")).toMatchObject({ email: "b", phone: "2" });
});

it.for(["putAll", "replaceAll"] as const)(
  "%s stores each state of an object that its source reuses",
  async (method) => {
    const { stored } = await start();
    const row = { id: "", bytes: new Uint8Array(1) };
    await stored[method](
      (function* () {
        for (const n of [1, 2]) yield Object.assign(row, { id: `r${n}`, bytes: row.bytes.fill(n) });
      })(),
    );
    expect(Array.from(stored.rows(), ({ bytes }) => bytes)).toEqual([Uint8Array.of(1), Uint8Array.of(2)]);
  },
);

it("a change in place is stored by no other write, and is taken back with its transaction", async () => {
  const { table } = await start();
  table.put({ ...ann, due: new Date(1000) }).result.due?.setTime(2000);
  expect(table.update("ann", { email: "b" }).result.due).toEqual(new Date(1000));
  const attempt = (): void => {
    table.update("ann", ({ due }) => (due?.setTime(3000), { due }));
    throw new Error("no");
  };
  expect(() => transact(attempt)).toThrow("no");
  expect(table.first({ by: "due", eq: new Date(1000) })?.due).toEqual(new Date(1000));
});

it("a merged field that cannot be made of plain data refuses a copy, and the transaction can go on", async () => {
  await using node = await createNode({});
  const fields = { stock: mvRegister<number>() };
  const table = await openTable(
    node,
    defineTable({ name: "t", key: "id", schema: unchecked<{ id: string }>(), fields }),
  );
  const [full, empty] = [
    { id: "a", stock: [3, 4] },
    { id: "b", stock: [] },
  ];
  transact(() => {
    expect(() => table.put(full)).toThrow("t.stock");
    table.put(empty);
  });
  expect([...table.rows()]).toEqual([empty]);
});
