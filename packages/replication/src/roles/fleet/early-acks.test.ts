import { parseActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { unpackFrame } from "../../core/wire/frames.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import { EarlyAcks } from "./early-acks.ts";

const actor = parseActor("1".repeat(32));
const about = (kind: "ack" | "remind", key: string): Uint8Array =>
  encodeMessage({ kind, key, epoch: 1, actor, seq: 1, durable: false });

test("an acknowledgement overtakes a held queue, except a response or another reply about its group", () => {
  let isHeld = false;
  const acks = new EarlyAcks(() => isHeld);
  const takes = (key: string): boolean => acks.takes(about("ack", key), key);
  expect(takes("a")).toBe(false);
  acks.answered("b");
  isHeld = true;
  expect(acks.takes(about("remind", "c"), "c")).toBe(false);
  expect(["a", "b", "c"].map(takes)).toEqual([true, false, false]);
  expect(acks.takeFrames().flatMap((frame) => unpackFrame(frame))).toEqual([about("ack", "a")]);
  acks.flushed();
  expect(["b", "c"].map(takes)).toEqual([true, true]);
});
