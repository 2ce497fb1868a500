import { builtinTypes, createNode, lwwMap, memoryStorage } from "coppice";
import { startGateway } from "coppice/http";
import { expect, it } from "vitest";
import { describeInEngines } from "./engines.ts";
import { PageServer, bundlePage } from "./page-server.ts";

const TOKEN = "t".repeat(43);

describeInEngines("live maps", (engine) => {
  it("are shown by React and written from another origin", async ({ onTestFinished }) => {
    const [files, device] = [new PageServer(await bundlePage("live-map-page.ts")), await engine.start()];
    onTestFinished(() => device.remove().then(() => files.close()));
    const [url, node] = [await files.listen(), await createNode({ storage: memoryStorage(), types: builtinTypes })];
    const gateway = await startGateway({
      node,
      types: builtinTypes,
      tokens: new Map([[TOKEN, "admin"]]),
      allowOrigins: [new URL(url).origin],
    });
    onTestFinished(() => gateway.close().then(() => node.close()));
    const page = await device.open(url);
    const shows = (text: string) => expect.poll(() => page.evaluate("document.body.textContent")).toBe(text);
    await expect.poll(() => page.evaluate("typeof showMaps")).toBe("function");
    await page.evaluate(`showMaps("${gateway.url}", "${TOKEN}")`);
    await shows("00000000");
    await page.click("button");
    const replica = await node.open("m0", lwwMap<number>());
    await expect.poll(() => replica.value()["count"]).toBe(1);
    await replica.mutate((map) => map.set("count", 7));
    await shows("70000000");
    expect(device.errors).toEqual([]);
  });
});
