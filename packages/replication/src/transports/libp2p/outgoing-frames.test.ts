import { expect, it } from "vitest";
import { OutgoingFrames } from "./outgoing-frames.ts";
import { FrameType } from "./wire.ts";

it.for([
  { queued: 8000, sent: 8000 },
  { queued: 12_000, sent: 12_000 },
  { queued: 13_000, sent: 8192 },
])("a new link sends $sent of $queued bytes before its first credit", ({ queued, sent }) => {
  const outgoing = new OutgoingFrames();
  outgoing.useWindow();
  outgoing.add({ type: FrameType.data, body: new Uint8Array(queued) });
  for (let piece = 0; piece < 20; piece++) outgoing.take(false);
  expect(outgoing.window?.inFlight).toBe(sent);
});

it("many small frames exceed the window by at most half", () => {
  const outgoing = new OutgoingFrames();
  outgoing.useWindow();
  for (let frame = 0; frame < 100; frame++) {
    outgoing.add({ type: FrameType.data, body: new Uint8Array(1000) });
    outgoing.take(false);
  }
  expect(outgoing.window?.inFlight).toBe(12_000);
});
