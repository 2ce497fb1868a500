import { lwwMap } from "@coppice/crdt";
import { expect, test, vi } from "vitest";
import { PresenceTable } from "../core/peers/presence.ts";
import { createMemoryNetwork, createNode } from "../index.ts";
import { hiddenPresence } from "./hidden-presence.ts";

const type = lwwMap();

test("a state that arrives or goes is reported alone, without a look at the others", async ({ onTestFinished }) => {
  const network = createMemoryNetwork();
  await using a = await createNode({ transport: network.transport("a") });
  await using b = await createNode({ transport: network.transport("b") });
  const replica = await a.open("room", type);
  const [ours, theirs] = [hiddenPresence(replica), hiddenPresence(await b.open("room", type))];
  const seen: [string, number | undefined][] = [];
  ours.watch(() => ours.changes().forEach((state, origin) => seen.push([origin, state?.[0]])));
  await a.connect("memory:/b");
  for (const user of ["x", "y", "z"]) theirs.set(user, Uint8Array.of(1));
  await expect.poll(() => seen.length).toBe(3);
  const states = vi.spyOn(PresenceTable.prototype, "states");
  onTestFinished(() => states.mockRestore());
  theirs.set("x", Uint8Array.of(2));
  await expect.poll(() => seen.length).toBe(4);
  theirs.clear("y");
  await expect.poll(() => seen.length).toBe(5);
  expect(states).not.toHaveBeenCalled();
  ours.set("w", Uint8Array.of(3));
  expect(seen.slice(3)).toEqual([
    ["b/x", 2],
    ["b/y", undefined],
    ["a/w", 3],
  ]);
  await a.open("room", type);
  replica.close();
  ours.clear("w");
  expect(Object.fromEntries(seen.slice(6))).toStrictEqual({ "a/w": undefined, "b/x": undefined, "b/z": undefined });
});
