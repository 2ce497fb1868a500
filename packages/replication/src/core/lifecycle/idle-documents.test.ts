import * as A from "@automerge/automerge";
import { automergeDoc } from "@coppice/crdt/automerge";
import { expect, test } from "vitest";
import type { Group } from "../directory/group.ts";
import { bytesOf, idleGroups } from "./idle-groups.ts";

test(
  "idle Automerge documents count by their operations, but a large one does not displace itself",
  { tags: "deep" },
  () => {
    const type = automergeDoc();
    const state = type.create();
    const group = {
      stateBytes: 200,
      journalBytes: 0,
      handles: 0,
      watchers: 0,
      usedAt: 0,
      engine: { type, state },
    } as unknown as Group;
    expect(bytesOf(group)).toBeLessThan(20_000);
    state.doc = A.from({ text: "a".repeat(3000) });
    expect(type.encode(state).length).toBeLessThan(200);
    const unloaded = (count: number, bytesMax: number): number =>
      idleGroups(Array<Group>(count).fill(group), 0, { graceMs: 1, bytesMax }, () => true).length;
    expect([unloaded(10, 4e6), unloaded(1, 1e5)]).toEqual([6, 0]);
  },
);
