import { expect, test } from "vitest";
import { Inventory, readInventory } from "./inventory.ts";

test.each([1, 2, 3])(
  "an append that fails halfway leaves no damage, and its lines follow: append %i",
  async (failing) => {
    let [stored, appends] = ["", 0];
    const text = {
      read: async () => stored,
      tail: async (length: number) => stored.slice(-length),
      replace: async (next: string) => void (stored = next),
      async append(lines: string) {
        const fails = ++appends === failing;
        stored += fails ? lines.slice(0, lines.length / 2) : lines;
        if (fails) throw new Error("EIO");
      },
    };
    const inventory = new Inventory(text);
    await inventory.open();
    for (const key of ["sa!", "sb!"]) {
      inventory.add([{ group: { key, epoch: 1, time: 0, type: "lww" }, isNew: true } as never]);
      await inventory.synced();
    }
    await inventory.remove(["sa!"], { sync: async () => {} } as never);
    await inventory.close();
    const { entries, damaged } = await readInventory(text);
    expect([[...entries.keys()], damaged]).toEqual([["sb!"], 0]);
  },
);
