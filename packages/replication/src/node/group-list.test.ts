import { type GroupId, encodeGroupId } from "@coppice/storage";
import { expect, test, vi } from "vitest";
import { GroupDirectory } from "../core/directory/group-directory.ts";
import { KeyOrder } from "../core/directory/key-order.ts";
import { type GroupListOptions, listGroups } from "./group-list.ts";

function directoryOf(count: number) {
  const groups = new GroupDirectory(() => true);
  const add = (id: GroupId): unknown => groups.add(id, encodeGroupId(id), "gcounter", 1);
  for (let index = count; index > 0; index--) add(["users", index]);
  return { groups, add };
}

test.each<GroupListOptions>([
  {},
  { prefix: ["users"] },
  { domains: ["users"] },
  { within: [["users"]] },
  { deleted: true },
])("a page of %j does not read all keys after a group was created", (options) => {
  const { groups, add } = directoryOf(2000);
  listGroups(groups, { ...options, sorted: true }).next();
  add(["other", 1]);
  add(["users", 7, "new"]);
  const keyOf = vi.spyOn(groups.contents().rows.records, "key");
  const [first, second] = listGroups(groups, { ...options, sorted: true, after: ["users", 7] });
  expect([first?.id, second?.id]).toEqual([
    ["users", 7, "new"],
    ["users", 8],
  ]);
  expect(keyOf.mock.calls.length).toBeLessThan(200);
});

test("a loop that creates a later group for each listed one ends", () => {
  const { groups, add } = directoryOf(3);
  let count = 0;
  for (const _ of listGroups(groups, { sorted: true })) if (++count < 10) add(["users", 100 + count]);
  expect(count).toBe(3);
});

test("removals during a listing neither skip nor repeat a key", () => {
  const order = new KeyOrder([0, 1, 2, 3], String);
  const keys = order.keysAfter("", "");
  expect(keys.next().value).toBe("0");
  for (const row of [0, 2]) order.remove(row);
  expect([...keys]).toEqual(["1", "3"]);
});

test("groups that were added in order are listed without sorting, also among later ones", () => {
  const { groups, add } = directoryOf(0);
  for (let index = 0; index < 2000; index += 2) add(["users", index]);
  for (const id of [
    ["users", 1],
    ["usersx", 0],
    ["users", 3],
  ])
    add(id);
  const keyOf = vi.spyOn(groups.contents().rows.records, "key");
  listGroups(groups, { sorted: true }).next();
  expect(keyOf.mock.calls.length).toBeLessThan(100);
  const all = [...listGroups(groups, { sorted: true })];
  expect(all.map(({ key }) => key)).toEqual([...groups.keys()].toSorted());
  expect(all.at(-1)?.domain).toBe("usersx");
});
