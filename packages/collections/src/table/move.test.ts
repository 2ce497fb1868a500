import {
  cappedCounter,
  list,
  lwwRegister,
  mvRegister,
  orLog,
  orSet,
  pnCounter,
  rowMap,
  struct,
  tree,
} from "@coppice/crdt";
import { createMemoryNetwork, createNode, createUndoManager } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { expect, it, vi } from "vitest";
import { z } from "zod";
import { checkRows, defineTable, openTable } from "../index.ts";

const layout = { name: "issues", key: ["project", "id"], partitionBy: "project" } as const;
const schema = z.object({ project: z.string(), id: z.string().max(3), about: z.object({ title: z.string() }) });
const former = defineTable({ ...layout, schema, fields: { stats: struct({ votes: pnCounter }) } });
const current = defineTable({
  ...layout,
  schema: schema.extend({ due: z.date(), about: z.object({ title: z.string(), lang: z.string() }) }),
  fields: {
    stats: struct({ votes: pnCounter, owner: lwwRegister<string>() }),
    steps: list<string>(),
    tags: orSet<string>(),
    log: orLog<string>(),
    state: mvRegister<string>(),
    seats: cappedCounter,
    parts: rowMap<{ size: number }>(),
    outline: tree<string>(),
  },
});

it.for([
  ["former", former],
  ["current", current],
] as const)("a move by the %s version keeps every field, also through a rebase", async ([, definition]) => {
  const network = createMemoryNetwork();
  await using server = await createNode({
    types: [current.type],
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: {
      identify: (id) => ({ id, rules: { write: [["issues"]] } }),
      checks: [checkRows(current, ({ after }) => (after?.id === "bad" ? "no" : undefined))],
    },
    onNotice() {},
  });
  const there = await openTable(server, current);
  const plain = { project: "web", id: "a", due: new Date(5), about: { title: "Crash", lang: "en" } };
  there.put(plain);
  const row = await there.change(["web", "a"], (fields) => {
    fields.stats.votes.increment(2);
    fields.stats.owner.set("ann");
    for (const step of ["one", "two", "three"]) fields.steps.push(step);
    fields.steps.move(2, 0);
    fields.tags.add("bug");
    for (const entry of ["opened", "seen"]) fields.log.append(entry);
    fields.state.set("open");
    fields.seats.raiseLimit(4);
    fields.seats.increment(1);
    for (const size of [1, 2]) fields.parts.set("p", { size });
    for (const id of ["z", "y"]) fields.outline.create(id, id);
  });
  await using ann = await createNode({
    types: [definition.type],
    transport: network.transport("ann"),
    credential: "ann",
    onNotice() {},
  });
  await ann.connect("memory:/server");
  const table = await openTable(ann, definition as typeof former);
  await vi.waitUntil(() => table.size === 1, 20_000);
  table.put({ ...plain, project: "api", id: "bad" });
  table.move(["web", "a"], ["api", "b"]);
  await vi.waitUntil(() => there.first()?.id === "b", 20_000);
  expect([...there.rows()]).toEqual([{ ...row, project: "api", id: "b" }]);
  await there.move(["api", "b"], ["web", "a"]);
  expect((await there.change(["web", "a"], ({ steps }) => steps.push("four"))).steps).toEqual([...row.steps, "four"]);
});

it("a move is one step, keeps its unique values, and changes nothing if it throws", async () => {
  await using node = await createNode({});
  const users = defineTable({
    name: "users",
    key: "id",
    schema: z.object({ id: z.string().max(3), mail: z.string() }),
    indexes: { mail: "mail" },
    unique: ["mail"],
  });
  const table = await openTable(node, users);
  const rows = ["a", "b"].map((id) => ({ id, mail: id }));
  await table.putAll(rows);
  const manager = createUndoManager(table);
  for (const [from, to, code] of [
    ["x", "y", "NOT_FOUND"],
    ["a", "b", "NOT_UNIQUE"],
    ["a", "long", "INVALID_VALUE"],
  ] as const)
    expect(() => table.move(from, to)).toThrow(expect.objectContaining({ code }));
  expect([await table.move("a", "a"), manager.canUndo]).toEqual([rows[0], false]);
  expect([await table.move("a", "c"), table.has("a")]).toEqual([{ id: "c", mail: "a" }, false]);
  await manager.undo();
  expect([...table.rows()]).toEqual(rows);
});
