import { expect, it } from "vitest";
import { TOPICS_MAX } from "../core/peers/unknown-topics.ts";
import { Grove, notes } from "./nodes.test-support.ts";

it("a clock that was reset stops only its own node, until it is set", async () => {
  await using grove = new Grove();
  let offsetMs = 60_000 - Date.now();
  const laptop = await grove.start("laptop");
  const phone = await grove.start("phone", ["laptop"], { now: () => Date.now() + offsetMs });
  const [right, wrong] = [await laptop.open("notes", notes), await phone.open("notes", notes)];
  await expect
    .poll(() => grove.notices.map(({ code }) => code).sort())
    .toEqual(["CLOCK_OFFSET", "CLOCK_OFFSET", "CLOCK_SKEW"]);
  right.mutate((map) => map.set("a", "1"));
  expect(() => wrong.mutate((map) => map.set("b", "1"))).toThrow(/was reset/);
  await expect.poll(() => wrong.value()).toEqual({ a: "1" });
  offsetMs = 0;
  await expect.poll(() => wrong.mutate(() => "written").result).toBe("written");
});

it("presence and broadcasts of a group without events pass through members, within a bound", async () => {
  await using grove = new Grove();
  const alone = { peerExchange: false, now: () => Date.UTC(2026, 0) };
  const [hub] = [await grove.start("hub", [], alone), await grove.start("next", ["hub"], alone)];
  const [ann, bob] = [await grove.start("ann", ["hub"], alone), await grove.start("bob", ["next"], alone)];
  const [here, there] = [await ann.open("lobby", notes), await bob.open("lobby", notes)];
  const heard: (number | undefined)[] = [];
  there.onBroadcast(([first]) => heard.push(first));
  await expect.poll(() => (here.presence.set("here"), there.presence.states().get("ann"))).toBe("here");
  (await bob.open(`room${TOPICS_MAX - 1}`, notes)).onBroadcast(([first]) => heard.push(first));
  const rooms = await Promise.all(Array.from({ length: TOPICS_MAX }, (_, index) => ann.open(`room${index}`, notes)));
  for (const room of rooms) room.broadcast(Uint8Array.of(1));
  here.broadcast(Uint8Array.of(2));
  await expect.poll(() => heard).toEqual([2]);
  expect([...hub.groups()]).toEqual([]);
});
