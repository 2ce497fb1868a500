import { createNode, gCounter, memoryStorage, parseShareLink } from "coppice";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { relays, startRelay } from "coppice/relay";
import { openSpaces } from "coppice/spaces";
import { SimulatedDisk } from "coppice/testing";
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
    await using node = await createNode({ types: [gCounter], storage: memoryStorage(), transport });
    await devices.join(code);
    const count = await node.open("count", gCounter);
    await expect.poll(() => count.value()).toBe(2);
    expect(node.peers()).toMatchObject([{ isRelayed: true }]);
    expect(device.errors).toEqual([]);
  });

  it("pairs in the leader tab, and delivers from every tab", async ({ onTestFinished }) => {
    const listen = ["/ip4/127.0.0.1/tcp/0/ws"];
    const relay = await startRelay({ listen, allow: "any" });
    const [files, device] = [new PageServer(await bundlePage("relay-page.ts")), await engine.start()];
    onTestFinished(async () => void (await Promise.all([device.remove(), files.close(), relay.close()])));
    const url = await files.listen();
    const openTab = async () => {
      const tab = await device.open(url);
      await expect.poll(() => tab.evaluate("typeof startTab")).toBe("function");
      await tab.evaluate(`startTab(${JSON.stringify(relay.addresses()[0])})`);
      return tab;
    };
    const [leader, follower] = [await openTab(), await openTab()];
    const writeAndDeliver = "(count.mutate((counter) => counter.increment(1)), node.deliver())";
    expect(await follower.evaluate(writeAndDeliver)).toBe(false);

    const devices = pairing();
    const transport = libp2pTransport({ admission: devices, relays: relays(relay.addresses()) });
    const clients = libp2pTransport({ listen, allow: "any", relays: relays(relay.addresses()) });
    await using node = await createNode({
      types: [gCounter],
      // A peer in memory does not count for a page that has a disk.
      storage: new SimulatedDisk().backend(),
      transport,
      clients,
      onNotice() {},
    });
    const count = await node.open("count", gCounter);
    await expect.poll(() => relay.status().reservations).toBe(3);
    const join = `devices.join(${JSON.stringify(await devices.invite())})`;
    const attempt = (call: string) => follower.evaluate(`(async () => ${call})().catch((error) => error.message)`);
    for (const call of [join, "devices.invite()", "devices.list()"])
      expect(await attempt(call)).toContain("only in the leader tab: use that tab, or close the others");
    await leader.evaluate(join);
    expect([await follower.evaluate(writeAndDeliver), count.value()]).toEqual([true, 2]);
    expect([await leader.evaluate(writeAndDeliver), count.value()]).toEqual([true, 3]);
    expect(await attempt("node.deliver({ signal: AbortSignal.abort(new Error('stop')) })")).toBe("stop");

    await leader.close();
    await expect.poll(() => attempt("devices.list()")).toMatchObject([{ peer: node.id }]);
    expect(await follower.evaluate("devices.invite().then((code) => devices.revoke(code))")).toBe(true);
    await expect.poll(() => follower.evaluate("node.deliver()")).toBe(true);
    expect([await follower.evaluate(writeAndDeliver), count.value()]).toEqual([true, 4]);

    // A share link from before the relay names the node's first id. Only pages meet that in a Noise handshake.
    const { link } = await node.share("count", "read");
    const [port, second] = parseShareLink(link).addresses.at(-1)?.split("/p2p/") ?? [];
    expect(await follower.evaluate(`visit("${link}", "${port}/p2p/${node.id}")`)).toBe(second);
    expect(device.errors).toEqual([]);
  });

  it("opens its spaces in each tab that becomes the leader", async ({ onTestFinished }) => {
    const relay = await startRelay({ listen: ["/ip4/127.0.0.1/tcp/0/ws"], allow: "any" });
    const [files, device] = [new PageServer(await bundlePage("relay-page.ts")), await engine.start()];
    onTestFinished(async () => void (await Promise.all([device.remove(), files.close(), relay.close()])));
    const url = await files.listen();
    const openTab = async () => {
      const tab = await device.open(url);
      await expect.poll(() => tab.evaluate("typeof startTab")).toBe("function");
      await tab.evaluate(`startTab(${JSON.stringify(relay.addresses()[0])}).then(() => void followSpaces(devices))`);
      return tab;
    };
    const [leader, follower, last] = [await openTab(), await openTab(), await openTab()];
    const devices = pairing();
    await using _ = await createNode({
      storage: memoryStorage(),
      transport: libp2pTransport({ admission: devices, relays: relays(relay.addresses()) }),
    });
    const space = await (
      await openSpaces(devices, () => ({ types: [gCounter], storage: memoryStorage(), onNotice() {} }))
    ).create("Household");
    await expect.poll(() => relay.status().reservations).toBe(2);
    await expect.poll(() => leader.evaluate("typeof spaces")).toBe("object");
    await leader.evaluate(`spaces.join(${JSON.stringify(await space.invite("Bob"))}).then(() => {})`);
    expect(await follower.evaluate("typeof spaces")).toBe("undefined");

    await leader.close();
    const count = await space.node.open("count", gCounter);
    await count.mutate((counter) => counter.increment(3));
    await expect.poll(() => follower.evaluate("countInSpace()")).toBe(3);

    await follower.evaluate("freeze()");
    await count.mutate((counter) => counter.increment(1));
    await expect.poll(() => last.evaluate("countInSpace()")).toBe(4);
    expect(device.errors).toEqual([]);
  });
});
