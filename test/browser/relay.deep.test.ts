import { createNode, gCounter } from "coppice";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { relays, startRelay } from "coppice/relay";
import { expect, it } from "vitest";
import { describeInEngines } from "./engines.ts";
import { PageServer, bundlePage } from "./page-server.ts";

describeInEngines("a page with the option relays", (engine) => {
  it("is dialled through the relay, and replicates", async ({ onTestFinished }) => {
    const relay = await startRelay({ listen: ["/ip4/127.0.0.1/tcp/0/ws"], allow: "any" });
    const [files, device] = [new PageServer(await bundlePage("relay-page.ts")), await engine.start()];
    onTestFinished(async () => void (await Promise.all([device.remove(), files.close(), relay.close()])));
    const page = await device.open(await files.listen());
    await expect.poll(() => page.evaluate("typeof invite")).toBe("function");
    const code = await page.evaluate<string>(`invite(${JSON.stringify(relay.addresses()[0])})`);
    await expect.poll(() => relay.status().reservations).toBe(1);

    const devices = pairing();
    const transport = libp2pTransport({ admission: devices, relays: relays([]) });
    await using node = await createNode({ types: [gCounter], transport });
    await devices.join(code);
    const count = await node.open("count", gCounter);
    await expect.poll(() => count.value()).toBe(2);
    expect(node.peers()).toMatchObject([{ isRelayed: true }]);
    expect(device.errors).toEqual([]);
  });
});
