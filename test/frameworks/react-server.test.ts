import { createClient, lwwMap, memoryStorage } from "coppice";
import { defineTable, unchecked } from "coppice/collections";
import { useAttachments, useClient, useGroup, useTable } from "coppice/react";
import { createElement } from "react";
import { renderToString } from "react-dom/server";
import { expect, test, vi } from "vitest";

test("rendering on the server opens nothing", async () => {
  await using node = await createClient({ storage: memoryStorage() });
  const [start, open] = [vi.fn<() => Promise<typeof node>>(() => Promise.resolve(node)), vi.spyOn(node, "open")];
  const tasks = defineTable({ name: "tasks", key: "id", schema: unchecked<{ id: string }>() });
  const Page = () =>
    (useClient(start, []) ?? useTable(node, tasks) ?? useGroup(node, "a", lwwMap()) ?? useAttachments(node, ["files"]))
      ? "open"
      : "closed";
  expect(renderToString(createElement(Page))).toBe("closed");
  await node.sync();
  expect([start.mock.calls, open.mock.calls]).toEqual([[], []]);
});

test("useClient explains what it takes", () => {
  const Page = () => useClient({ storage: memoryStorage() } as never, [])?.id;
  expect(() => renderToString(createElement(Page))).toThrow("useClient(() => createClient(options), [user])");
});
