import { lwwMap } from "@coppice/crdt";
import { memoryStorage } from "@coppice/storage";
import { expect, it, onTestFinished } from "vitest";
import { createClient, createMemoryNetwork, createNode } from "./index.ts";
import { NodeInternals } from "./internal.ts";
import { saveState } from "./node/save-state.ts";

const map = lwwMap<number>();

it("fetches what it has missed, by sketch too, writes, and reads behind a barrier", { tags: "deep" }, async () => {
  const network = createMemoryNetwork();
  const access = { identify: (id: string) => ({ id, rules: { write: [["n"]] } }) };
  const server = await createNode({
    types: [map],
    storage: memoryStorage(),
    clients: network.transport("server"),
    access,
  });
  const client = await createClient({
    types: [map],
    storage: memoryStorage(),
    transport: network.transport("ann"),
    credential: "ann",
    replicate: [["n"]],
  });
  onTestFinished(() => client.close().then(() => server.close()));
  for (let index = 0; index < 300; index++) (await server.open(["n", index], map)).mutate((m) => m.set("a", index));
  await client.connect("memory:/server");
  await expect.poll(() => [...client.groups()].length).toBe(300);
  await client.disconnect("server");
  const there = await server.open(["n", 7], map);
  await there.mutate((m) => m.set("b", 1));
  await client.connect("memory:/server");
  await expect.poll(() => client.group(["n", 7])?.events).toBe(2);
  const here = await client.open(["n", 7], map);
  await here.mutate((m) => m.set("c", 2), { ack: { replicas: 1 } });
  await here.readBarrier({ from: 1 });
  expect([there.value(), there.contentHash()]).toEqual([{ a: 7, b: 1, c: 2 }, here.contentHash()]);
});

it("says what is for createNode", async () => {
  const [storage, transport] = [memoryStorage(), createMemoryNetwork().transport("a")];
  await expect(createClient({ storage, transport })).rejects.toThrow(/needs a credential/);
  await expect(createClient({ credential: "a" } as never)).rejects.toThrow(/storage must be a backend/);
  await expect(createClient({ storage, rosters: {} } as never)).rejects.toThrow(/rosters/);
  await using local = await createClient({ storage });
  expect(() => new NodeInternals(local as never)).toThrow(/a node of createNode/);
});

it("counts its writes as unsent when a first transport gives it another id than they have", async () => {
  const options = { storage: memoryStorage(), credential: "ann" };
  const alone = await createClient(options);
  await (await alone.open("m", map)).mutate((m) => m.set("a", 1));
  await alone.close();
  await using linked = await createClient({ ...options, transport: createMemoryNetwork().transport("ann") });
  expect(saveState(linked).getSnapshot().hasUnsent).toBe(true);
});
