// Twenty tabs on one store. They get the store in the order in which they were opened.
import { createNode, gCounter, memoryStorage } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { startGateway, webSocketClients } from "coppice/http";
import { expect, it } from "vitest";
import type { Tab } from "./device.ts";
import { describeInEngines } from "./engines.ts";
import { PageServer, bundlePage, leaveAndReturn } from "./page-server.ts";

async function started(tab: Tab): Promise<void> {
  await expect.poll(() => tab.evaluate("globalThis.counter !== undefined")).toBe(true);
}

/** Resolves to when the write was stored, in Unix milliseconds. */
function count(tab: Tab): Promise<number> {
  return tab.evaluate("counter.mutate((group) => group.increment()).then(() => Date.now())");
}

describeInEngines("tabs", (engine) => {
  it("twenty tabs lose nothing when holders close, reload and crash, offline too", async ({
    annotate,
    onTestFinished,
  }) => {
    const [files, device] = [new PageServer(await bundlePage("tabs-page.ts")), await engine.start()];
    onTestFinished(() => device.remove().then(() => files.close()));
    const address = await files.listen();
    const [types, clients] = [[gCounter], webSocketClients()];
    await using node = await createNode({
      types,
      storage: memoryStorage(),
      clients,
      access: { identify: (id) => ({ id, rules: { write: ["counter"] } }) },
    });
    await using gateway = await startGateway({
      node,
      types,
      clients,
      port: 0,
      allowOrigins: [new URL(address).origin],
    });
    const open = async (): Promise<Tab> => {
      const tab = await device.open(`${address}#${gateway.url.replace("http", "ws")}/v1/link`);
      await started(tab);
      return tab;
    };
    const tabs: Tab[] = [];
    while (tabs.length < 20) tabs.push(await open());
    let total = 0;
    const countInAll = async (status: string, since = Date.now()): Promise<number> => {
      const times = await Promise.all(tabs.map(count));
      total += tabs.length;
      for (const tab of tabs)
        await expect.poll(() => tab.evaluate("[counter.value(), document.title]")).toEqual([total, status]);
      return Math.max(...times) - since;
    };

    await annotate(`without a takeover: ${await countInAll("saved on the server")} ms`);
    expect(node.clients()).toHaveLength(1);
    const reloaded = tabs.shift() as Tab;
    await reloaded.reload();
    await started(reloaded);
    tabs.push(reloaded);
    await countInAll("saved on the server");
    for (const status of ["saved on the server", "offline"]) {
      await device.setOffline(status === "offline");
      for (const how of tabs[0]?.crash === undefined ? (["close"] as const) : (["close", "crash"] as const)) {
        const holder = tabs.shift() as Tab;
        const since = Date.now();
        await holder[how]?.();
        await annotate(
          `${how}, ${status}: all ${tabs.length} tabs had stored a write after ${await countInAll(status, since)} ms`,
        );
        if (how === "crash") await holder.close();
      }
    }

    for (const tab of tabs.reverse()) await tab.close();
    await device.setOffline(false);
    await open();
    const served = await node.open("counter", gCounter);
    await expect.poll(() => served.value()).toBe(total);
    expect(device.errors).toEqual([]);
  });

  it("a leader whose page has no table lists the partitions, only for its user's tab", async ({ onTestFinished }) => {
    const [files, device] = [new PageServer(await bundlePage("tabs-page.ts")), await engine.start()];
    onTestFinished(() => device.remove().then(() => files.close()));
    const address = await files.listen();
    const schema = unchecked<{ board: string; id: number }>();
    const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema });
    const [types, clients] = [[gCounter, cards.type], webSocketClients()];
    const access = { identify: (id: string) => ({ id, rules: { write: ["counter", ["cards"]] } }) };
    await using node = await createNode({ types, storage: memoryStorage(), clients, access });
    const allowOrigins = [new URL(address).origin];
    await using gateway = await startGateway({ node, types, clients, port: 0, allowOrigins });
    await (await openTable(node, cards)).putAll(["todo", "done"].map((board) => ({ board, id: 1 })));
    const leader = await device.open(`${address}#${gateway.url.replace("http", "ws")}/v1/link`);
    await started(leader);
    await count(leader);
    await expect.poll(() => leader.evaluate("document.title")).toBe("saved on the server");

    const second = await device.open(`${address}empty`);
    const code = JSON.stringify(await bundlePage("table-tab-page.ts"));
    const url = `URL.createObjectURL(new Blob([${code}], { type: "text/javascript" }))`;
    await second.evaluate(`import(${url}).then(() => true)`);
    for (const user of ["undefined", '"bob"'])
      expect(await second.evaluate(`countCards(${user}).catch(({ code }) => code)`)).toBe("INVALID_OPTIONS");
    expect(await second.evaluate('countCards("ann")')).toBe(2);
    expect(device.errors).toEqual([]);
  });

  it("a tab that navigates away is replaced, and works again after going back", async ({ onTestFinished }) => {
    const [files, device] = [new PageServer(await bundlePage("tabs-page.ts")), await engine.start()];
    onTestFinished(() => device.remove().then(() => files.close()));
    const address = await files.listen();
    const tabs: Tab[] = [];
    while (tabs.length < 2) {
      // No server listens there, so no WebSocket keeps the page out of the back/forward cache.
      tabs.push(await device.open(`${address}#ws://127.0.0.1:1/v1/link`));
      await started(tabs.at(-1) as Tab);
    }
    const [first, second] = tabs as [Tab, Tab];
    await count(first);
    let total = 1;
    // The first tab leaves as the holder, and then while it waits for its turn.
    for (let round = 0; round < 2; round++) {
      await leaveAndReturn(first, () => count(second));
      await started(first);
      await count(first);
      total += 2;
      for (const tab of tabs) await expect.poll(() => tab.evaluate("counter.value()")).toBe(total);
    }
    await second.close();
    await count(first);
    // It leaves as the only tab.
    await leaveAndReturn(first);
    await started(first);
    await count(first);
    await first.reload();
    await started(first);
    expect(await first.evaluate("counter.value()")).toBe(total + 2);
    expect(device.errors).toEqual([]);
  });
});
