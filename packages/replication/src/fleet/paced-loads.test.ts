import { lwwMap } from "@coppice/crdt";
import { memoryFleet } from "@coppice/storage/fleet";
import { expect, test } from "vitest";
import { createNode } from "../index.ts";

test("large groups are decoded one after the other, and a small one passes them", async () => {
  const [database, plain, applied] = [memoryFleet(), lwwMap<string>(), [] as string[]];
  const names = ["A", "B", "C", "small"];
  await using writer = await createNode({ fleet: database.journal() });
  for (const name of names) {
    const map = await writer.open([name], plain);
    for (const key of ["x", "y"])
      await map.mutate((draft) => draft.set(key, name === "small" ? name : name.repeat(9000)), { ack: "log" });
  }
  const apply: typeof plain.apply = (state, operation, ...rest) => {
    const result = plain.apply(state, operation, ...rest);
    applied.push(/small|A(?=AA)|B(?=BB)|C(?=CC)/.exec(JSON.stringify(plain.value(state)))?.[0] ?? "");
    return result;
  };
  const type = { ...plain, apply };
  await using reader = await createNode({ fleet: database.journal(), limits: { stepBytesMax: 4096 } });
  await Promise.all(names.map((name) => reader.open([name], type)));
  expect(applied.join(" ")).toBe("A small small A B B C C");
});
