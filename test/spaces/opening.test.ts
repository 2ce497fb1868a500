import { createNode, memoryStorage } from "coppice";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { openSpaces } from "coppice/spaces";
import { expect, test } from "vitest";
import { startDevice } from "./device.test-support.ts";

const inMemory = () => ({ storage: memoryStorage() });

test("openSpaces can wait for each run of the node, and says when it has ended", async () => {
  const devices = pairing();
  await expect(openSpaces(devices, inMemory)).rejects.toMatchObject({ code: "CLOSED" });
  const stop = new AbortController();
  const stopped = openSpaces(devices, inMemory, { wait: true, signal: stop.signal });
  stop.abort(new Error("stop"));
  await expect(stopped).rejects.toThrow("stop");
  let opening = openSpaces(devices, inMemory, { wait: true });
  for (let run = 0; run < 2; run++) {
    await using node = await createNode({
      storage: memoryStorage(),
      transport: libp2pTransport({ admission: devices }),
    });
    const spaces = await opening;
    await expect(openSpaces(devices, inMemory, { wait: true })).rejects.toThrow("open already");
    const space = await spaces.create("Household");
    opening = spaces.closed.then(() => openSpaces(devices, inMemory, { wait: true }));
    await node.close();
    await expect(spaces.create("Late")).rejects.toMatchObject({ code: "CLOSED" });
    await expect(space.node.sync()).rejects.toMatchObject({ code: "CLOSED" });
  }
});

test("unsafe options are refused", async () => {
  const [open, closed] = [pairing(), pairing()];
  await using _ = await createNode({
    storage: memoryStorage(),
    transport: libp2pTransport({ admission: open, allow: "any" }),
  });
  await expect(openSpaces(open, inMemory)).rejects.toThrow('allow: "any"');
  await using __ = await createNode({ storage: memoryStorage(), transport: libp2pTransport({ admission: closed }) });
  const spaces = await openSpaces(closed, () => ({ clients: libp2pTransport() }) as object);
  await expect(spaces.create("Household")).rejects.toThrow("cannot have the option clients");
  await expect(spaces.create("x".repeat(71))).rejects.toThrow("at most 70 characters");
  expect([spaces.list(), spaces.failed()]).toEqual([[], []]);
});

test("a space has at most 50 people, and only a space that was left is erased", async () => {
  const { spaces } = await startDevice();
  let changes = 0;
  spaces.subscribe(() => changes++);
  const space = await spaces.create("Choir");
  await expect.poll(() => changes).toBe(1);
  // Fifty real devices would take long.
  const { roll } = space as unknown as { roll: { decide(peer: string, isRemoved: boolean, label: string): void } };
  for (let count = 1; count < 49; count++) roll.decide(`peer${count}`, false, String(count).padStart(16, "0"));
  await space.invite("Last");
  roll.decide("peer49", false, "f".repeat(16));
  await expect(space.invite("More")).rejects.toMatchObject({ code: "LIMIT_EXCEEDED" });
  await expect(spaces.erase(space.id)).rejects.toThrow("call leave first");
  expect([await space.leave(), space.state, space.people()]).toEqual([false, "left", []]);
  await spaces.erase(space.id);
  expect(spaces.list()).toEqual([]);
});
