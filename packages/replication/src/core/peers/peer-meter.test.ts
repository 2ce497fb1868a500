import { type Actor, parseActor } from "@coppice/crdt";
import { describe, expect, it } from "vitest";
import { PeerMeter } from "./peer-meter.ts";

const actor = (digit: number): Actor => parseActor(String(digit).repeat(32));

describe("a peer's meter", () => {
  const rates = { eventsPerSecondMax: 100, newActorsPerMinuteMax: 3 };

  it("takes a second's worth at once, then as fast as the rate", () => {
    const meter = new PeerMeter(rates);
    expect(meter.takes(100, undefined, 0)).toBe(true);
    expect(meter.takes(1, undefined, 0)).toBe(false);
    expect(meter.takes(10, undefined, 99)).toBe(false);
    expect(meter.takes(10, undefined, 200)).toBe(true);
  });

  it("lets a batch larger than a second's worth through, once", () => {
    const meter = new PeerMeter(rates);
    expect(meter.takes(5000, undefined, 0)).toBe(true);
    expect(meter.takes(1, undefined, 10_000)).toBe(false);
    expect(meter.takes(1, undefined, 60_000)).toBe(true);
  });

  it("counts new actors a minute", () => {
    const meter = new PeerMeter(rates);
    expect([0, 1, 2, 3].map((digit) => meter.takes(1, actor(digit), 0))).toEqual([true, true, true, false]);
    expect(meter.takes(1, actor(4), 20_001)).toBe(true);
  });

  it("counts an actor once, however many groups it wrote in", () => {
    const meter = new PeerMeter(rates);
    for (let group = 0; group < 50; group++) expect(meter.takes(1, actor(0), 0)).toBe(true);
  });

  it("calls it abuse when a minute's worth was ignored", () => {
    const meter = new PeerMeter(rates);
    meter.takes(100, undefined, 0);
    for (let second = 0; second < 60; second++) expect(meter.takes(100, undefined, 0)).toBe(false);
    expect(() => meter.takes(100, undefined, 0)).toThrow("eventsPerSecondMax");
  });

  it("calls a steady flood abuse, though a part of it is taken, and a peer somewhat too fast never", () => {
    const steady = (each: number): boolean[] => {
      const meter = new PeerMeter(rates);
      return Array.from({ length: 6000 }, (_, index) => meter.takes(each, undefined, 50 * index));
    };
    expect(() => steady(100)).toThrow("eventsPerSecondMax");
    expect(steady(15)).toContain(false);
  });
});
