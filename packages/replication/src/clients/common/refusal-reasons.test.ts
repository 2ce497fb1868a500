import { expect, test } from "vitest";
import * as reasons from "./refusal-reasons.ts";

const { codeOfReason, ...texts } = reasons;

test("every text has a code, so that none passes for the reason of a check", () => {
  expect(Object.values(texts).filter((text) => codeOfReason(`${text} and more`) === undefined)).toEqual([]);
});

test.each([
  ["the account would exceed its budget of 10 bytes; delete data to make room. It has the most in a/b", "budget"],
  ["the group would exceed 100 bytes (userGroupBytesMax)", "too-large"],
  ["it is larger than the server accepts", "too-large"],
  ['the access level is "read"', "forbidden"],
  ["the group was deleted or restored", "deleted"],
  ["the server has no code of type a; add it to its option types", "not-served"],
  ["the server could not check the write", "other"],
  ["it depends on a write that does not count, or cannot be rebased safely", "other"],
  ["the price is above the budget", undefined],
])("a released node's reason %j has the code %s", (reason, code) => {
  expect(codeOfReason(reason)).toBe(code);
});
