// @module-tag deep
import { createNode } from "@coppice/replication";
import { expect, test } from "vitest";
import { defineTable, openTable, unchecked } from "../index.ts";

const HOUR = 3_600_000;
const services = defineTable({ name: "services", key: "id", schema: unchecked<{ id: string; port: number }>() });

test("a write of an equal row refreshes it, and tells no subscriber", async () => {
  let aheadMs = 0;
  const policies = { services: { expireAfterMs: HOUR } };
  await using node = await createNode({ policies, now: () => Date.now() + aheadMs });
  const table = await openTable(node, services);
  for (const id of ["put", "update", "idle"]) await table.put({ id, port: 1 });
  let changes = 0;
  table.subscribe(() => void changes++);
  const [row, initial] = [table.get("put"), changes];
  const announce = async () => {
    await Promise.all([table.put({ id: "put", port: 1 }), table.update("update", { port: 1 })]);
    aheadMs += HOUR / 4;
    return table.get("idle");
  };
  await expect.poll(announce, { interval: 250, timeout: 60_000 }).toBeUndefined();
  expect(table.get("put")).toBe(row);
  expect([table.get("update")?.port, changes - initial]).toEqual([1, 1]);
});
