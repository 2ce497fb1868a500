import { gCounter } from "@coppice/crdt";
import { expect, test } from "vitest";
import { Grove } from "./nodes.test-support.ts";

const broken: typeof gCounter = {
  ...gCounter,
  create: () => {
    throw new TypeError("no state");
  },
};

test("the caller that creates a group gets the error of a type that cannot make a state", async () => {
  await using grove = new Grove();
  const node = await grove.start("a", [], { types: [broken] });
  await expect(node.open(["c"], broken)).rejects.toThrow("no state");
});

test("a peer's group of such a type fails, and does not stay loading", async () => {
  await using grove = new Grove();
  const writer = await grove.start("a", []);
  await (await writer.open(["c"], gCounter)).mutate((counter) => counter.increment());
  const node = await grove.start("b", ["a"], { types: [broken] });
  await expect.poll(() => node.group(["c"])?.phase).toBe("failed");
});
