import { expect, it } from "vitest";
import { TOPICS_MAX } from "../core/peers/unknown-topics.ts";
import type { Transport } from "../transport.ts";
import { roleOf } from "./base-node.ts";
import { Ghost, Grove, notes } from "./nodes.test-support.ts";

it("a clock that was reset stops only its own node, until it is set", async () => {
  await using grove = new Grove();
  let offsetMs = 60_000 - Date.now();
  const laptop = await grove.start("laptop");
  const phone = await grove.start("phone", ["laptop"], { now: () => Date.now() + offsetMs });
  const [right, wrong] = [await laptop.open("notes", notes), await phone.open("notes", notes)];
  await expect
    .poll(() => grove.notices.flatMap(({ code }) => (code.startsWith("CLOCK") ? code : [])).sort())
    .toEqual(["CLOCK_OFFSET", "CLOCK_OFFSET", "CLOCK_SKEW"]);
  right.mutate((map) => map.set("a", "1"));
  expect(() => wrong.mutate((map) => map.set("b", "1"))).toThrow(/was reset/);
  await expect.poll(() => wrong.value()).toEqual({ a: "1" });
  offsetMs = 0;
  await expect.poll(() => wrong.mutate(() => "written").result).toBe("written");
});

it("heartbeats that are read after a sleep stop no writes, unlike one that follows a round trip", async () => {
  await using grove = new Grove();
  let sleptMs = 0;
  const laptop = await grove.start("laptop", [], { now: () => Date.now() + sleptMs });
  const list = await laptop.open("notes", notes);
  const desktop = new Ghost(grove, "desktop");
  await desktop.haunt("laptop");
  await expect.poll(() => desktop.heard("heartbeat").length).toBeGreaterThan(0);
  const heartbeat = { kind: "heartbeat", now: Date.now(), hash: 0, hears: undefined } as const;
  sleptMs = 8 * 3_600_000;
  desktop.say(heartbeat, heartbeat);
  await expect.poll(() => desktop.heard("point").length).toBe(2);
  const beats = desktop.heard("heartbeat").length;
  await expect.poll(() => desktop.heard("heartbeat").length).toBeGreaterThan(beats + 1);
  await list.mutate((map) => map.set("a", "1"));
  expect(grove.notices.filter(({ code }) => code.startsWith("CLOCK"))).toEqual([]);

  desktop.say(...desktop.heard("point").map((point) => ({ ...point, isReply: true })), heartbeat);
  await expect.poll(() => grove.notices.map(({ code }) => code)).toContain("CLOCK_SKEW");
  await desktop.leave();
});

it(
  "a relayed link is quiet while idle, yet repairs a change and reports a step of a clock",
  { tags: "deep" },
  async () => {
    await using grove = new Grove();
    let [now, frames, isLossy] = [Date.UTC(2026, 0), 0, false];
    const relayed = (name: string): Transport => {
      const transport = grove.network.transport(name);
      const [start, send] = [transport.start.bind(transport), transport.send.bind(transport)];
      transport.send = (link, frame) => (frames++, isLossy || send(link, frame));
      transport.start = (context) =>
        start({
          ...context,
          events: {
            ...context.events,
            linkUp: (link) => context.events.linkUp(Object.assign(link, { isRelayed: true })),
          },
        });
      return transport;
    };
    let offsetMs = 0;
    const pace = { heartbeatMs: 1000, syncIntervalMs: 5000 };
    const a = await grove.start("a", [], { ...pace, transport: relayed("a"), now: () => now + offsetMs });
    const b = await grove.start("b", ["a"], { ...pace, transport: relayed("b"), now: () => now });
    const [here, there] = [await a.open("notes", notes), await b.open("notes", notes)];
    const pass = async (seconds: number): Promise<void> => {
      for (let second = 0; second < seconds; second++) {
        now += 1000;
        for (const node of [a, b]) roleOf(node).driver.core.tick();
        for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setTimeout(resolve));
      }
    };
    await pass(20);
    frames = 0;
    await pass(110);
    expect(frames).toBeGreaterThan(0);
    expect(frames).toBeLessThan(20);
    isLossy = true;
    await here.mutate((map) => map.set("a", "1"));
    await pass(1);
    isLossy = false;
    await pass(15);
    await expect.poll(() => there.value()).toEqual({ a: "1" });
    offsetMs = 600_000;
    await pass(10);
    await expect
      .poll(() => [a, b].map((node) => Math.round((node.peers()[0]?.clockOffsetMs ?? 0) / offsetMs)))
      .toEqual([-1, 1]);
  },
);

it(
  "presence and broadcasts of a group without events pass through members, within a bound",
  { tags: "deep" },
  async () => {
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
  },
);
