import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { bytesToHex } from "./bytes.ts";
import { sha256 } from "./sha256-browser.ts";

it("equals the SHA-256 of Node.js at every length around the ends of blocks", () => {
  const bytes = Uint8Array.from({ length: 100_003 }, (_, at) => Math.imul(at, 0x9e3779b1) >>> 24);
  const lengths = [100_000, ...Array.from({ length: 260 }, (_, length) => length)];
  const messages = lengths.map((length) => bytes.subarray(3, 3 + length));
  expect(messages.map(sha256).map(bytesToHex)).toEqual(
    messages.map((message) => createHash("sha256").update(message).digest("hex")),
  );
});
