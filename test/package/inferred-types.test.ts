// What strict TypeScript accepts without casts. The compiler checks this file.
import { type DomainPolicy, type NodeOptions, createClient, createNode, memoryStorage } from "coppice";
import type { TableOf, defineTable } from "coppice/collections";
import type { useAccess, usePresence } from "coppice/react";
import type { connectPage } from "coppice/tabs";
import { expect, expectTypeOf, test } from "vitest";

test("policies can come from a variable, and are then checked at the start", async () => {
  const policies = { texts: { publish: "at-once", durability: "log" } };
  const groupPolicies = [{ group: "a", publish: "at-once" }];
  await (await createNode({ policies, groupPolicies })).close();
  await (await createClient({ policies, storage: memoryStorage() })).close();
  expectTypeOf((connect: typeof connectPage) => connect({ policies, credential: "ann" })).toBeFunction();
  const wrong = { texts: { publish: "atonce" } };
  await expect(createNode({ policies: wrong })).rejects.toThrow('must be "after-commit" or "at-once"');
  // @ts-expect-error -- a misspelled literal
  await expect(createNode({ policies: { texts: { publish: "atonce" } } })).rejects.toThrow("publish");
});

test("the types of options still have exact words", () => {
  expectTypeOf<DomainPolicy["publish"]>().toEqualTypeOf<"after-commit" | "at-once" | undefined>();
  expectTypeOf<NonNullable<NodeOptions["policies"]>[string]>().toEqualTypeOf<DomainPolicy>();
  expectTypeOf<Parameters<typeof createNode>[0]>().toEqualTypeOf<NodeOptions>();
});

test("the hooks take a TableOf", () => {
  type Notes = TableOf<ReturnType<typeof defineTable<{ id: string }, { id: string }, "id">>>;
  expectTypeOf<Notes>().not.toBeNever();
  expectTypeOf<Notes>().toExtend<Parameters<typeof useAccess>[0]>();
  expectTypeOf<Notes>().toExtend<Parameters<typeof usePresence>[0]>();
});
