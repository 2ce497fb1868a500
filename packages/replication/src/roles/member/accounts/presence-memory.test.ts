import { expect, test } from "vitest";
import { room } from "../../../node/heap/room.ts";
import { PresenceMemory } from "./presence-memory.ts";

test("a new state waits until others of its account have shrunk or expired", () => {
  const [memory, bytes] = [new PresenceMemory(), room.shareBytes / 20];
  const set = (name: string, now = 0, user = "bob"): boolean => memory.admits(user, name, bytes, now);
  expect([set("a"), set("b"), set("c"), set("a"), set("c", 0, "ann")]).toEqual([true, true, false, true, true]);
  expect([set("a", 60_000), set("c", 60_000), set("c", 80_000), set("d", 80_000)]).toEqual([true, false, true, false]);
  expect([memory.admits("bob", "a", 1, 80_000), set("d", 80_000)]).toEqual([true, true]);
});
