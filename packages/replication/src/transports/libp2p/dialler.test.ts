import { multiaddr } from "@multiformats/multiaddr";
import { expect, onTestFinished, test, vi } from "vitest";
import { abortable } from "@coppice/storage/basics";
import { Dialler } from "./dialler.ts";

test("a dial to a silent address times out", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const never = new Promise<never>(() => {});
  const dialler = new Dialler({
    self: "self",
    dial: (_, signal) => abortable(never, signal),
    openStream: () => never,
    open: () => never,
    linkTo: () => undefined,
    wasEncrypted: () => false,
    admit: () => {},
    admits: () => true,
    isBanned: () => false,
    notice: () => {},
  });
  const failure = dialler.connect(multiaddr("/ip4/127.0.0.1/tcp/1"), undefined).catch((error: unknown) => error);
  // `AbortSignal.timeout`, which can be garbage-collected before it fires, does not follow the fake clock.
  await vi.advanceTimersByTimeAsync(15_000);
  expect(await Promise.race([failure, Promise.resolve("pending")])).toMatchObject({ code: "DIAL_FAILED" });
  expect(vi.getTimerCount()).toBe(0);
});

test("a hint is dropped after ten failures, and a lasting address only when its peer is not admitted", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const never = new Promise<never>(() => {});
  const ports: string[] = [];
  let isAdmitted = true;
  const dialler = new Dialler({
    self: "self",
    dial: async (address) => {
      ports.push(address.toString().split("/")[4] ?? "");
      throw new Error("refused");
    },
    openStream: () => never,
    open: () => never,
    linkTo: () => undefined,
    wasEncrypted: () => false,
    admit: () => {},
    admits: () => isAdmitted,
    isBanned: () => false,
    notice: () => {},
  });
  const peer = "12D3KooWGzh3UkLxWKbQkYbW2VQqyYhWYbFVXnNZ4cVVaUAQLCGc";
  dialler.follow(multiaddr(`/ip4/127.0.0.1/tcp/1/p2p/${peer}`), "hint");
  dialler.follow(multiaddr(`/ip4/127.0.0.1/tcp/2/p2p/${peer}`), "lasting");
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(ports.filter((port) => port === "1")).toHaveLength(11);
  expect(ports.filter((port) => port === "2").length).toBeGreaterThan(100);
  isAdmitted = false;
  await vi.advanceTimersByTimeAsync(60_000);
  expect(vi.getTimerCount()).toBe(0);
});

test("a peer that keeps hanging up causes one notice, and is rarely dialled once it has confirmed a removal", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const never = new Promise<never>(() => {});
  const dial = vi.fn<() => Promise<never>>().mockRejectedValue(new Error("closed"));
  const codes: string[] = [];
  let isConfirmed = false;
  const dialler = new Dialler({
    self: "self",
    dial,
    openStream: () => never,
    open: () => never,
    linkTo: () => undefined,
    wasEncrypted: () => true,
    admit: () => {},
    admits: () => true,
    isBanned: () => false,
    isRefusedBy: () => isConfirmed,
    notice: (code) => void codes.push(code),
  });
  dialler.follow(multiaddr("/ip4/127.0.0.1/tcp/1/p2p/12D3KooWGzh3UkLxWKbQkYbW2VQqyYhWYbFVXnNZ4cVVaUAQLCGc"), "lasting");
  await vi.advanceTimersByTimeAsync(60_000);
  expect(codes).toEqual(["NOT_ADMITTED"]);
  isConfirmed = true;
  dial.mockClear();
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(dial.mock.calls.length).toBeLessThan(25);
  expect(vi.getTimerCount()).toBe(1);
  dialler.stop();
});

test.each([
  ["/ip4/127.0.0.1/tcp/1", "the connection was closed before it was established"],
  ["/ip4/127.0.0.1/tcp/1/ws", "the WebSocket did not open, and does not reveal why"],
])("a failure of %s that is only an event is put into words", async (address, reason) => {
  const never = new Promise<never>(() => {});
  const dialler = new Dialler({
    self: "self",
    dial: () => Promise.reject(new Error("[object Event]")),
    openStream: () => never,
    open: () => never,
    linkTo: () => undefined,
    wasEncrypted: () => false,
    admit: () => {},
    admits: () => true,
    isBanned: () => false,
    notice: () => {},
  });
  await expect(dialler.connect(multiaddr(address), undefined)).rejects.toThrow(`could not reach ${address}: ${reason}`);
});

test.for([
  ["lasting", []],
  ["wanted", ["NOT_ADMITTED"]],
] as const)(
  "the removal of a linked peer causes a notice only if its address is configured: %s",
  async ([origin, due]) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const peer = "12D3KooWGzh3UkLxWKbQkYbW2VQqyYhWYbFVXnNZ4cVVaUAQLCGc";
    const link = { peer, addresses: [] };
    const codes: string[] = [];
    let isRemoved = false;
    const dialler = new Dialler({
      self: "self",
      dial: async () => ({ remotePeer: peer }) as never,
      openStream: async () => ({}) as never,
      open: async () => link as never,
      linkTo: () => undefined,
      wasEncrypted: () => false,
      admit: () => {},
      admits: () => !isRemoved,
      isBanned: () => isRemoved,
      notice: (code) => void codes.push(code),
    });
    const address = multiaddr(`/ip4/127.0.0.1/tcp/1/p2p/${peer}`);
    if (origin === "wanted") dialler.connect(address, undefined).catch(() => {});
    else dialler.follow(address, origin);
    await vi.advanceTimersByTimeAsync(1000);
    isRemoved = true;
    dialler.onDown(link as never);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(codes).toEqual(due);
    dialler.stop();
  },
);
