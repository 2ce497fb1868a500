import { lwwMap } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import { expect, test } from "vitest";
import { NodeInternals } from "../member/node-internals.ts";
import { FleetLab } from "./fleet.test-support.ts";

const identify = (id: string) => ({ id });

test.for<[unknown]>([["roles"], [["roles/"]], [["roles", 1]], [[[]]]])("dependsOn %j is refused", async ([ids]) => {
  await using lab = new FleetLab();
  await expect(lab.fleetServer("a", { access: { identify, dependsOn: ids as GroupId[] } })).rejects.toMatchObject({
    code: "INVALID_OPTIONS",
    message: expect.stringContaining("access.dependsOn") as unknown,
  });
});

test.for<[GroupId[], number]>([
  [["roles", "all"], 1],
  [["roles/all"], 1],
  [[["roles"]], 1],
  [[["roles", "all"]], 0],
  [[["roles", "all"], ["roles", "later"], "admins"], 0],
])("dependsOn %j causes %i notices", async ([dependsOn, count]) => {
  await using lab = new FleetLab();
  const node = await lab.fleetServer("a", { access: { identify, dependsOn } });
  await node.open(["roles", "all"], lwwMap());
  for (const user of ["ann", "bob"]) await new NodeInternals(node).access.identify(user);
  expect(lab.notices.filter(({ code }) => code === "SIMILAR_GROUP")).toHaveLength(count);
});
