import { encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { KeyOrder } from "./key-order.ts";

it("finds the rows below an id, whatever was added and removed in which order", async () => {
  const id = fc.array(fc.integer({ min: 0, max: 20 }), { minLength: 1, maxLength: 3 });
  const step = fc.record({ id, isAdded: fc.boolean(), looks: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), id, (steps, prefix) => {
      const keys: string[] = [];
      const rows = new Map<string, number>();
      const order = new KeyOrder([], (row) => keys[row] ?? "");
      const below = encodeGroupPrefix(prefix);
      for (const { id: named, isAdded, looks } of steps) {
        const key = encodeGroupId(named);
        const row = rows.get(key);
        if (isAdded && row === undefined) {
          order.add(rows.set(key, keys.push(key) - 1).get(key) ?? 0);
        } else if (!isAdded && row !== undefined) {
          order.remove(row);
          rows.delete(key);
        }
        if (!looks) continue;
        const expected = [...rows.keys()].filter((known) => known.startsWith(below)).sort();
        expect([...order.below(below)].map((found) => keys[found])).toEqual(expected);
      }
    }),
  );
});
