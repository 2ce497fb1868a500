import { expect, test } from "vitest";
import { Reader, Writer } from "./codec.ts";
import { Random } from "./testing/random.ts";
import { readValue, skipsBytes, writeValue } from "./value.ts";

test("what a writer has drained is what it would have copied, and no later write changes it", () => {
  const random = new Random(1);
  const writer = new Writer();
  const pairs = Array.from({ length: 100 }, () => {
    for (let part = random.below(3); part >= 0; part--) writer.bytes(random.bytes(2 ** random.below(17)));
    const [copied, capacity] = [writer.take(), writer.capacity];
    const drained = writer.drain();
    expect(writer.length).toBe(0);
    return { copied, drained, isHandedOver: writer.capacity < capacity };
  });
  for (const { copied, drained } of pairs) {
    expect(Buffer.compare(drained, copied)).toBe(0);
    expect(7 * drained.buffer.byteLength).toBeLessThanOrEqual(8 * drained.length);
  }
  expect(new Set(pairs.map(({ isHandedOver }) => isHandedOver)).size).toBe(2);
});

test.each([[new Uint8Array(0)], [new Uint8Array(300)], ["text"], [[new Uint8Array(3)]]])(
  "skipsBytes passes over bytes as readValue does, and leaves other values (%#)",
  (value) => {
    const writer = new Writer();
    writeValue(writer, value);
    const [reader, isBytes] = [new Reader(writer.take()), value instanceof Uint8Array];
    expect([skipsBytes(reader), reader.at]).toEqual([isBytes, isBytes ? writer.length : 0]);
    const cut = (): Reader => new Reader(writer.take().subarray(0, -1));
    expect(() => skipsBytes(cut()) || readValue(cut())).toThrow(expect.objectContaining({ code: "MALFORMED" }));
  },
);
