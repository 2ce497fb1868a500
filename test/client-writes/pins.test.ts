// A program waits until its pin is complete.
// @module-tag deep
import { type GroupId, type Node, lwwMap, memoryStorage } from "coppice";
import { expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";

const type = lwwMap<string>();
const QUICK = { types: [type], heartbeatMs: 200, onNotice() {} };
const ROOT = ["reports", "a"];
const IDS = [ROOT, ...Array.from({ length: 30 }, (_, index) => [...ROOT, "~subdocument", `room${index}`])];

async function write(node: Node, id: GroupId, length: number): Promise<void> {
  using replica = await node.open(id, type);
  await replica.mutate((map) => map.set("text", "x".repeat(length)));
}

test.for(["rules", "decide", "a fleet", "members"])(
  "whenPinned waits for new and changed groups, with %s",
  async (setup) => {
    const stage = new Stage();
    const { network } = stage;
    const access = {
      identify: (id: string) => ({ id, ...(setup === "rules" && { rules: { read: [["reports"]] } }) }),
      async decide(_user: unknown, ids: readonly GroupId[]) {
        await new Promise((resolve) => setTimeout(resolve, 100));
        return ids.map(() => "read" as const);
      },
    };
    const start = (name: string) =>
      stage.start({
        ...QUICK,
        ...(setup === "members"
          ? { transport: network.transport(name) }
          : { access, clients: network.transport(name) }),
        ...(setup === "a fleet" && { fleet: stage.fleet.journal() }),
      });
    const server = await start("server");
    const writer = setup === "a fleet" ? await start("other") : server;
    const role = setup === "members" ? ({ replicate: "opened" } as const) : { credential: "ann" };
    const ann = await stage.start({ ...QUICK, ...role, transport: network.transport("ann"), storage: memoryStorage() });
    network.setFaults({ delayMs: [20, 20], bytesPerSecond: 2_000_000 });
    await expect(ann.whenPinned(ROOT)).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
    for (const events of [1, 2, 3]) {
      await Promise.all([...IDS, "plain"].map((id, index) => write(writer, id, index === 7 ? 600_000 : 10)));
      if (events === 1) await ann.connect("memory:/server");
      const waits = [IDS, ["plain"]].map(async (ids) => {
        await ann.pin(ids[0] as GroupId);
        await ann.whenPinned(ids[0] as GroupId);
        return ids.map((id) => ann.group(id)?.events);
      });
      await ann.connect("memory:/server");
      if (events === 3) {
        await new Promise((resolve) => ann.onChange(resolve));
        await ann.disconnect(server.id);
        await ann.connect("memory:/server");
      }
      expect(new Set((await Promise.all(waits)).flat())).toEqual(new Set([events]));
      await ann.disconnect(server.id);
    }
    await expect(ann.whenPinned(ROOT, { signal: AbortSignal.timeout(50) })).rejects.toMatchObject({
      name: "TimeoutError",
    });
    const [unpinned, closed] = [ROOT, "plain"].map((id) => ann.whenPinned(id).catch((error: unknown) => error));
    await ann.unpin(ROOT);
    expect(await unpinned).toMatchObject({ code: "INVALID_OPTIONS" });
    await ann.close();
    expect(await closed).toMatchObject({ code: "CLOSED" });
  },
);

test("whenPinned resolves while the user types, on a line that is slower than the retry of a request", async () => {
  const stage = new Stage();
  const { network } = stage;
  const access = { identify: (id: string) => ({ id, rules: { write: [ROOT] } }) };
  const server = await stage.start({ ...QUICK, access, clients: network.transport("server") });
  const transport = network.transport("ann");
  const ann = await stage.start({ ...QUICK, credential: "ann", transport, storage: memoryStorage() });
  await ann.connect("memory:/server");
  for (const id of IDS) await write(server, id, 1);
  using root = await ann.open(ROOT, type);
  network.setFaults({ delayMs: [700, 700] });
  const typing = setInterval(() => void root.mutate((map) => map.set("text", "y")), 100);
  await ann.pin(ROOT);
  await ann.whenPinned(ROOT).finally(() => clearInterval(typing));
  expect(IDS.filter((id) => !ann.group(id)?.events)).toEqual([]);
});
