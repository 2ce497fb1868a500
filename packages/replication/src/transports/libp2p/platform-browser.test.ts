import { expect, test } from "vitest";
import * as browser from "./platform-browser.ts";
import * as node from "./platform-node.ts";
import * as browserStack from "./stack-browser.ts";
import * as nodeStack from "./stack-node.ts";

test("browsers have what Node.js has, under the same names", () => {
  expect(Object.keys(browser).toSorted()).toEqual(Object.keys(node).toSorted());
  expect(Object.keys(browserStack).toSorted()).toEqual(Object.keys(nodeStack).toSorted());
  expect(browser.allocate(3)).toHaveLength(3);
});

test("a page that is to find peers by multicast is told that it cannot", async () => {
  await expect(browserStack.discoverLocally()).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
});
