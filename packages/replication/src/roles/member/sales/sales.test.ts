import { gCounter, pnCounter } from "@coppice/crdt";
import { memoryStorage } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, it } from "vitest";
import { createClient } from "../../../create-client.ts";
import { Grove } from "../../../node/nodes.test-support.ts";
import { NAMES, Shop, type Stock, TEA } from "./shop.test-support.ts";

/** Resolves in the tick in which a member has decremented, before its peers have heard of that. */
function decremented(stock: Stock): Promise<void> {
  return new Promise((resolve) => void stock.subscribe(() => resolve(), { atOnce: true }));
}

function isolate({ network }: Shop, name: string): void {
  for (const other of NAMES) if (other !== name) network.partition(name, other);
}

describe("take", () => {
  it("sells at any member until the value is too low, and again after an increment", async () => {
    await using shop = await Shop.open(5);
    expect(await shop.at("b").take(3)).toBe(true);
    expect(await shop.at("c").take(3)).toBe(false);
    expect(await shop.at("c").take(2)).toBe(true);
    expect(await shop.at("a").take()).toBe(false);
    await shop.at("b").mutate((counter) => counter.increment(1), { ack: { replicas: "majority" } });
    expect(await shop.at("c").take()).toBe(true);
  });

  it("serves concurrent buyers with one event, in the order of their calls", async () => {
    await using shop = await Shop.open(10);
    const stock = shop.at("a");
    const { events } = stock.status;
    expect(await Promise.all([4, 7, 5, 2, 1].map((amount) => stock.take(amount)))).toEqual([
      true,
      false,
      true,
      false,
      true,
    ]);
    expect(stock.status.events).toBe(events + 1);
  });

  it.each([1, 2, 50])("sells a whole stock of %i to buyers that collide", async (amount) => {
    await using shop = await Shop.open(amount);
    const calls = NAMES.flatMap((name) =>
      Array.from({ length: amount }, () => shop.at(name).take(1, { timeoutMs: 60_000 })),
    );
    expect((await Promise.all(calls)).filter(Boolean)).toHaveLength(amount);
    await shop.converged();
    expect(shop.at("a").value()).toBe(0);
  });

  it("fails on a minority without writing, while the majority sells everything", async () => {
    await using shop = await Shop.open(5);
    isolate(shop, "a");
    const digest = shop.at("a").digest();
    for (const amount of [1, 6])
      await expect(shop.at("a").take(amount, { timeoutMs: 20 })).rejects.toMatchObject({ code: "TIMEOUT" });
    expect(shop.at("a").digest()).toBe(digest);
    expect(await shop.at("b").take(5)).toBe(true);
  });

  it("names the lost one of two voters and the remedy, also to a buyer that waits less than its round", async () => {
    await using grove = new Grove();
    const options = () => ({ types: [pnCounter], storage: new SimulatedDisk().backend() });
    const a = await grove.start("a", [], options());
    await grove.start("b", ["a"], options());
    const stock = await a.open(TEA, pnCounter);
    await stock.mutate((counter) => counter.increment(5), { ack: { replicas: "all" } });
    await grove.stop("b");
    await expect.poll(() => a.peers()).toEqual([]);
    const advice = /awaits b \(not connected\).*members remove PEERID --force/;
    await Promise.all([10, 200].map((timeoutMs) => expect(stock.take(1, { timeoutMs })).rejects.toThrow(advice)));
  });

  it("gives back the amount of a buyer that aborts and closes its handle", async () => {
    await using shop = await Shop.open(5);
    const [stock, abort] = [shop.at("a"), new AbortController()];
    const calls = Promise.allSettled([stock.take(2, { signal: abort.signal }), stock.take(1)]);
    await decremented(stock);
    abort.abort();
    stock.close();
    expect(await calls).toMatchObject([{ status: "rejected" }, { value: true }]);
    await shop.converged();
    expect(shop.at("b").value()).toBe(4);
  });

  it("gives back when its node closes", async () => {
    await using shop = await Shop.open(5);
    const failure = shop
      .at("a")
      .take(2)
      .catch((error: unknown) => error);
    await decremented(shop.at("a"));
    await shop.stop("a");
    expect(await failure).toMatchObject({ code: "CLOSED" });
    await shop.join("a");
    await shop.converged();
    expect(shop.at("b").value()).toBe(5);
  });

  it("gives back once a failed storage works again", { tags: "deep" }, async () => {
    await using shop = await Shop.open(5);
    const { faults } = shop.disk("a");
    faults.fail = (operation) => (operation === "sync" ? new Error("the sync failed") : undefined);
    await expect(shop.at("a").take(2)).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    faults.fail = undefined;
    await expect.poll(() => shop.at("a").value()).toBe(5);
  });

  it("gives nothing back to a group that was created again", async () => {
    await using shop = await Shop.open(5);
    const [node] = shop.nodes();
    const failure = shop
      .at("a")
      .take(2, { timeoutMs: 200 })
      .catch((error: unknown) => error);
    await Promise.race([decremented(shop.at("a")), failure]);
    await node?.delete(TEA);
    const again = await node?.open(TEA, pnCounter, { recreate: true });
    expect(await failure).toBeInstanceOf(Error);
    await shop.converged();
    expect(again?.value()).toBe(0);
  });

  it("refuses other amounts, other types, a storage in memory and a client", async () => {
    await using shop = await Shop.open(5);
    for (const amount of [0, -1, 1.5, NaN, "1" as never])
      await expect(shop.at("a").take(amount)).rejects.toThrow("must be a positive integer");
    await using grove = new Grove();
    const node = await grove.start("a", [], { types: [gCounter, pnCounter] });
    // @ts-expect-error -- only the replica of a pnCounter can be called
    await expect((await node.open("views", gCounter)).take()).rejects.toThrow("take needs a pncounter");
    await expect((await node.open(TEA, pnCounter)).take()).rejects.toThrow("use a storage on disk");
    await using client = await createClient({ types: [pnCounter], storage: memoryStorage() });
    await expect((await client.open(TEA, pnCounter)).take()).rejects.toThrow("call take on a member");
  });
});
