import { lwwMap } from "@coppice/crdt";
import { SimulatedDisk } from "@coppice/storage/testing";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { createNode } from "../index.ts";

const PICTURE = "x".repeat(100_000);

afterEach(() => void vi.useRealTimers());

async function stalled() {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const [storage, notices] = [new SimulatedDisk().backend(), [] as string[]];
  const node = await createNode({
    storage,
    limits: { uncommittedBytesMax: 1 << 20 },
    onNotice: ({ code }) => notices.push(code),
  });
  const camera = await node.open("camera", lwwMap<string>());
  const write = storage.write.bind(storage);
  let resume = (): void => {};
  const gate = new Promise<void>((resolve) => (resume = resolve));
  onTestFinished(() => (resume(), node.close()));
  storage.write = (...args) => gate.then(() => write(...args));
  const film = (count: number) =>
    Array.from({ length: count }, (_, at) => camera.mutate((map) => map.set("latest", at + PICTURE)));
  film(1);
  await vi.advanceTimersByTimeAsync(0);
  return { node, notices, film, resume, kinds: () => node.conditions().map(({ kind }) => kind) };
}

test("writes that pile up behind a commit are refused until it ends, and the accepted ones are stored", async () => {
  const { notices, film, resume, kinds } = await stalled();
  const accepted = film(10);
  await vi.advanceTimersByTimeAsync(500);
  accepted.push(...film(1));
  await vi.advanceTimersByTimeAsync(100);
  expect(() => film(1)).toThrow(expect.objectContaining({ code: "STORAGE_FAILED" }));
  expect(kinds()).toEqual(["cannot-store"]);
  resume();
  await Promise.all(accepted);
  await Promise.all(film(1));
  expect([notices, kinds()]).toEqual([["STORAGE_FAILED", "STORAGE_RECOVERED"], []]);
});

test("a burst is accepted while the storage has had no time", async () => {
  const { notices, film, resume } = await stalled();
  const burst = film(30);
  await vi.advanceTimersByTimeAsync(100);
  burst.push(...film(30));
  resume();
  await Promise.all(burst);
  expect(notices).toEqual([]);
});

test("a commit that takes ten seconds is a condition, also with few writes", async () => {
  const { kinds } = await stalled();
  await vi.advanceTimersByTimeAsync(9000);
  expect(kinds()).toEqual([]);
  await vi.advanceTimersByTimeAsync(1100);
  expect(kinds()).toEqual(["cannot-store"]);
});
