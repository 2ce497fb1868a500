// Small edits of a large group cost a browser's storage about their own size.
import { createNode, lwwMap, memoryStorage } from "coppice";
import { startGateway, webSocketClients } from "coppice/http";
import { randomBytes } from "node:crypto";
import { describe, expect, it } from "vitest";
import { findChromium, startChromium } from "./chromium.ts";
import type { Tab } from "./device.ts";
import { PageServer, bundlePage } from "./page-server.ts";

async function filled(tab: Tab): Promise<Tab> {
  await expect.poll(() => tab.evaluate("globalThis.map?.read((map) => map.has('0'))")).toBe(true);
  return tab;
}

const executable = findChromium();

describe.skipIf(executable === undefined)("a large group in shared tabs (needs Chromium)", { timeout: 400_000 }, () => {
  it("is not stored again for ten edits, which a reload shows as saved", async ({ annotate, onTestFinished }) => {
    const [files, device] = [
      new PageServer(await bundlePage("large-group-page.ts")),
      await startChromium(executable ?? ""),
    ];
    onTestFinished(() => device.remove().then(() => files.close()));
    const address = await files.listen();
    const [type, clients] = [lwwMap<Uint8Array>(), webSocketClients()];
    const access = { identify: (id: string) => ({ id, rules: { write: ["map"] } }) };
    await using node = await createNode({ types: [type], storage: memoryStorage(), clients, access });
    const group = await node.open("map", type);
    await group.mutate((map) => {
      for (let key = 0; key < 1000; key++) map.set(String(key), new Uint8Array(randomBytes(1000)));
    });
    const allowOrigins = [new URL(address).origin];
    const gateway = await startGateway({ node, types: [type], clients, port: 0, allowOrigins });
    onTestFinished(() => gateway.close());
    const page = `${address}#${gateway.url.replace("http", "ws")}/v1/link`;
    const holder = await filled(await device.open(page));
    const typist = await filled(await device.open(page));
    await holder.evaluate("node.snapshot().then(() => void (written.bytes = written.journalEnds = 0))");

    for (let pauses = 1; pauses <= 5; pauses++) {
      // The second edit is made in the same tick as the first, so that no pause can fall between them.
      await typist.evaluate(`for (const key of ["a", "b"])
        void map.mutate((map) => map.set(key + ${pauses}, crypto.getRandomValues(new Uint8Array(120))))`);
      await expect.poll(() => holder.evaluate("written.journalEnds")).toBeGreaterThanOrEqual(pauses);
    }
    await typist.evaluate("node.close()");
    await holder.evaluate("node.sync()");
    const bytes = await holder.evaluate<number>("written.bytes");
    await annotate(`${bytes} bytes written`);
    expect(bytes).toBeLessThan(4000);

    await gateway.close();
    await holder.reload();
    await filled(holder);
    expect(await holder.evaluate("[state.getSnapshot().hasUnsent, map.read((map) => map.has('b5'))]")).toEqual([
      false,
      true,
    ]);
    expect(group.read((map) => map.has("b5"))).toBe(true);
  });
});
