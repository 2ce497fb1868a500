import { getEventListeners } from "node:events";
import { gCounter } from "@coppice/crdt";
import { StorageError } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, onTestFinished, test } from "vitest";
import { nextTurn } from "@coppice/storage/basics";
import { type Node, createNode } from "../index.ts";
import { Grove } from "../node/nodes.test-support.ts";
import { type OnStop, whileOpen } from "./waiting.ts";

const NEVER = new Promise<void>(() => {});

/** Collects the rejections without a handler until the test ends. */
function watchUnhandled(): unknown[] {
  const reasons: unknown[] = [];
  const note = (reason: unknown): void => void reasons.push(reason);
  process.on("unhandledRejection", note);
  onTestFinished(() => void process.off("unhandledRejection", note));
  return reasons;
}

function fill(disk: SimulatedDisk): void {
  disk.faults.fail = (operation) => (operation === "write" ? new StorageError("FULL", "the disk is full") : undefined);
}

type Call = (node: Node, signal: AbortSignal) => PromiseLike<unknown>;
const increment = async (node: Node, options: object): Promise<unknown> =>
  await (await node.open("views", gCounter)).mutate((counter) => counter.increment(), options);

test.each<[string, Call]>([
  ["mutate", (node, signal) => increment(node, { signal })],
  ["mutate with ack sync", (node, signal) => increment(node, { signal, ack: "sync" })],
  ["sync", (node, signal) => node.sync({ signal })],
  ["snapshot", (node, signal) => node.snapshot("views", { signal })],
  ["delete", (node, signal) => node.delete("views", { signal })],
])("%s with an aborted signal leaves no unhandled rejection when the commit fails", async (_, call) => {
  const unhandled = watchUnhandled();
  const disk = new SimulatedDisk();
  const node = await createNode({ storage: disk.backend() });
  const views = await node.open("views", gCounter);
  fill(disk);
  void views.mutate((counter) => counter.increment());
  const reason = new Error("the caller hung up");
  await expect(call(node, AbortSignal.abort(reason))).rejects.toBe(reason);
  await expect(node.sync()).rejects.toMatchObject({ code: "STORAGE_FAILED" });
  await node.close().catch(() => {});
  await nextTurn();
  expect(unhandled).toEqual([]);
});

test("forget rejects while its storage fails", async () => {
  const disk = new SimulatedDisk();
  await using grove = new Grove();
  await increment(await grove.start("full"), {});
  const transport = grove.network.transport("phone");
  const node = await createNode({ storage: disk.backend(), transport, replicate: "opened" });
  await node.connect("memory:/full");
  const views = await node.open("views", gCounter);
  await expect.poll(() => views.value()).toBe(1);
  views.close();
  await node.sync();
  fill(disk);
  await expect(node.forget("views")).rejects.toMatchObject({ code: "STORAGE_FAILED" });
  expect(node.group("views")).toBeUndefined();
  await node.close().catch(() => {});
});

test.each(["abort", "close"])("a wait that ends by %s removes its listeners", async (end) => {
  const controller = new AbortController();
  const watchers = new Set<() => void>();
  const onStop: OnStop = (fn) => (watchers.add(fn), () => void watchers.delete(fn));
  const wait = whileOpen(NEVER, onStop, controller.signal);
  if (end === "abort") controller.abort();
  else for (const fn of watchers) fn();
  await expect(wait).rejects.toThrow(end === "abort" ? /abort/ : /closed/);
  expect([...watchers, ...getEventListeners(controller.signal, "abort")]).toEqual([]);
});
