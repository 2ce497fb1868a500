import { afterEach, expect, test, vi } from "vitest";
import { Channel } from "./channel.ts";
import { Lab } from "./lab.test-support.ts";
import { FrameType, HEADER_BYTES } from "./wire.ts";

const lab = new Lab();
afterEach(() => lab.close().finally(() => vi.restoreAllMocks()));

test("a receiver that uses up its turn with every frame keeps the sender waiting, and the link", async () => {
  const [a, b] = await Promise.all([lab.start(), lab.start()]);
  const link = await a.transport.connect(b.address);
  let skippedMs = 0;
  const now = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => now() + skippedMs);
  b.onFrame = () => {
    skippedMs += 11;
    return true;
  };
  const [count, bytes] = [2000, 16 * 1024];
  let mostInFlight = 0;
  for (let index = 0; index < count; index++) {
    const drains = a.drains.length;
    const canSendMore = a.transport.send(link, new Uint8Array(bytes));
    mostInFlight = Math.max(mostInFlight, index + 1 - b.frames.length);
    if (!canSendMore) await a.until("drained", () => a.drains.length > drains || a.count("down") > 0);
  }
  expect([a.count("down"), mostInFlight * bytes < 4 * 1024 * 1024]).toEqual([0, true]);
  await b.until("all frames", () => b.frames.length === count);
});

test("a channel that closes while libp2p takes no more still sends its queue", async () => {
  let sent = 0;
  const stream = Object.assign(new EventTarget(), {
    writeBufferLength: 0,
    remoteWriteStatus: "closed",
    send(batch: Uint8Array) {
      sent += batch.byteLength;
      return false;
    },
    closeRead() {},
    close() {},
    abort() {},
  });
  const channel = new Channel(stream as never, { streams: [], abort() {} } as never, { drained() {} } as never);
  for (let frame = 0; frame < 3; frame++) channel.send(FrameType.data, new Uint8Array(1000));
  await channel.close();
  expect(sent).toBe(3 * (1000 + HEADER_BYTES));
});
