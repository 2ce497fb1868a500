import { abortable } from "@coppice/storage/basics";
import { afterEach, expect, it, vi } from "vitest";
import { createNode, lwwMap } from "../index.ts";
import { sharedTabs } from "../tabs/index.ts";
import { createKeyRing, reseal, sealed } from "./index.ts";
import { ID, Keeper, until } from "./keeper.test-support.ts";

const SENT = { ack: { replicas: 1 }, timeoutMs: 120_000 } as const;

afterEach(() => void vi.unstubAllGlobals());

it.for([true, false])("tabs share a key ring, with store: %s", async (store) => {
  const lines = new Map<string, Promise<unknown>>();
  const request = (name: string, { signal }: { signal: AbortSignal }, hold: () => unknown): Promise<unknown> => {
    const held = abortable(lines.get(name) ?? Promise.resolve(), signal).then(hold);
    lines.set(name, Promise.allSettled([lines.get(name), held]));
    return held;
  };
  vi.stubGlobal("navigator", { locks: { request } });
  await using keeper = await Keeper.start();
  const tab = async () => {
    const ring = createKeyRing();
    const type = sealed(lwwMap<string>(), ring);
    const tabs = sharedTabs({ transport: () => keeper.transport("a") });
    const node = await createNode({ ...keeper.disk("a"), tabs, types: [type], credential: "a", onNotice() {} });
    await ring.attach(node, { store });
    return { ring, type, node, [Symbol.asyncDispose]: () => node.close() };
  };
  await using leader = await tab();
  await leader.node.connect("memory:/keeper");
  await leader.ring.rotate();
  await using second = await tab();
  await until(() => second.ring.keys()).toHaveLength(1);
  const [here, there] = [await leader.node.open(ID, leader.type), await second.node.open(ID, second.type)];
  await here.mutate((m) => m.set("a", "1"), SENT);
  const changed = vi.fn<() => void>();
  leader.ring.subscribe(changed);
  await Promise.all([leader.ring.rotate(), second.ring.rotate()]);
  await until(() => [leader.ring.keys().length, second.ring.keys().length]).toEqual([3, 3]);
  expect(changed).toHaveBeenCalled();
  await reseal(there, SENT);
  await here.mutate((m) => m.set("b", "1"), SENT);
  const newest = createKeyRing();
  await newest.add(...second.ring.export().slice(0, 1));
  expect((await keeper.node.open(ID, sealed(lwwMap(), newest))).value()).toEqual({ a: "1", b: "1" });
  for (const { node } of [second, leader]) await node.close();
  await using later = await tab();
  expect(later.ring.export()).toEqual(store ? leader.ring.export() : []);
});
