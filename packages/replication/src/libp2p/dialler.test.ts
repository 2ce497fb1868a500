import { multiaddr } from "@multiformats/multiaddr";
import { expect, onTestFinished, test, vi } from "vitest";
import { unless } from "../waiting.ts";
import { Dialler } from "./dialler.ts";

test("a dial to a silent address times out", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const never = new Promise<never>(() => {});
  const dialler = new Dialler({
    self: "self",
    dial: (_, signal) => unless(never, signal),
    openStream: () => never,
    open: () => never,
    linkTo: () => undefined,
    wasEncrypted: () => false,
    admit: () => {},
    isBanned: () => false,
    notice: () => {},
  });
  const failure = dialler.connect(multiaddr("/ip4/127.0.0.1/tcp/1"), undefined).catch((error: unknown) => error);
  // `AbortSignal.timeout`, which can be garbage-collected before it fires, does not follow the fake clock.
  await vi.advanceTimersByTimeAsync(15_000);
  expect(await Promise.race([failure, Promise.resolve("pending")])).toMatchObject({ code: "DIAL_FAILED" });
  expect(vi.getTimerCount()).toBe(0);
});
