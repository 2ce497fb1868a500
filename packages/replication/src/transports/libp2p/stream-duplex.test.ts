import { type MessageStream, StreamMessageEvent } from "@libp2p/interface";
import { expect, test } from "vitest";
import { duplexOf } from "./stream-duplex.ts";

test("a stream is read while a write waits, and the write completes at drain", async () => {
  const stream = Object.assign(new EventTarget(), { send: () => false, pause() {}, resume() {} });
  const duplex = duplexOf(stream as unknown as MessageStream);
  const events: string[] = [];
  duplex.on("data", (bytes: Buffer) => events.push(`read ${bytes.length}`));
  duplex.write("blocked", () => events.push("written"));
  stream.dispatchEvent(new StreamMessageEvent(new Uint8Array(3)));
  await expect.poll(() => events).toEqual(["read 3"]);
  stream.dispatchEvent(new Event("drain"));
  await expect.poll(() => events).toEqual(["read 3", "written"]);
});
