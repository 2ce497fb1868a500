import { type GroupId, encodeGroupId } from "@coppice/storage";
import { expect, test } from "vitest";
import { Account } from "./account.ts";
import { hint, largestShares } from "./largest-shares.ts";

const FILE = "0f8fad5b-d9cb-469f-a165-70867728950e";
const INDEX = new Set([encodeGroupId(["photos", "index"])]);

function fullAccount(): Account {
  const account = new Account("ann");
  const add = (id: GroupId, bytes: number): void => account.add(encodeGroupId(id), bytes);
  add(["notes", "a"], 1500);
  for (const part of [0, 1, "manifest"]) add(["photos", FILE, part], 1000);
  account.keep(9000, 0);
  return account;
}

test("a file is one item with the size of its parts", () => {
  expect(largestShares(fullAccount(), 10, INDEX)).toEqual([
    { group: `photos/${FILE}`, bytes: 3000, keys: [] },
    { group: "notes/a", bytes: 1500, keys: [] },
  ]);
});

test("ids of that form without an index are listed one by one", () => {
  expect(largestShares(fullAccount(), 2, new Set()).map(({ group }) => group)).toEqual([
    "notes/a",
    `photos/${FILE}/:0`,
  ]);
});

test("a refusal names a file once, and follows the usage", () => {
  const account = fullAccount();
  expect(hint(account, INDEX)).toBe(`. It has the most in photos/${FILE}, notes/a`);
  account.add(encodeGroupId(["notes", "a"]), -Infinity);
  expect(hint(account, INDEX)).toBe(`. It has the most in photos/${FILE}`);
});
