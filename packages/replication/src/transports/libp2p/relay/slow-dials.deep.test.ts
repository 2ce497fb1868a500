// The clock of the waits moves only as the relay answers, so that the speed of the machine does not matter.
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { gCounter } from "@coppice/crdt";
import { memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test, vi } from "vitest";
import { createNode } from "../../../create-node.ts";
import { ALONE_AFTER_MS } from "../../../node/peer-waits.ts";
import { libp2pTransport } from "../index.ts";
import { relays, startRelay } from "./index.ts";

test.for(["online", "offline", "silent"])(
  "synced and deliver follow a slow dial of a peer that is %s",
  async (peer) => {
    const relay = await startRelay({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
    const options = { types: [gCounter], onNotice: () => {} };
    await using other = await createNode({
      storage: memoryStorage(),
      ...options,
      transport: libp2pTransport({ allow: "any", relays: relays(relay.addresses()) }),
    });
    await (await other.open("count", gCounter)).mutate((counter) => counter.increment(1));
    await expect.poll(() => relay.status().reservations).toBe(1);
    const [address = ""] = other.addresses();
    const port = Number(address.split("/")[4]);
    if (peer === "offline") await other.close();

    let now = performance.now();
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now);
    const line = createServer((near) => {
      near.on("error", () => {});
      // The encryption of a dial may take two round trips, each as long as the wait of a starting node.
      if (peer === "silent") return void near.once("data", () => (now += 2 * ALONE_AFTER_MS + 1));
      const far = connect(port, "127.0.0.1").on("error", () => {});
      let isAsked = false;
      near.on("data", () => (isAsked = true)).pipe(far);
      far.on("data", (bytes) => {
        if (isAsked) now += 300;
        isAsked = false;
        setTimeout(() => near.write(bytes), 100);
      });
    });
    await once(line.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => (clock.mockRestore(), line.close(), relay.close()));
    const peers = [address.replace(`/${port}/`, `/${(line.address() as AddressInfo).port}/`)];
    const notices: string[] = [];
    const transport = libp2pTransport({ peers, relays: relays([]) });
    const onNotice = ({ code }: { code: string }): void => {
      notices.push(code);
      if (peer === "offline") now += ALONE_AFTER_MS;
    };
    await using node = await createNode({ storage: memoryStorage(), ...options, transport, onNotice });
    const count = await node.open("count", gCounter);
    const results = await Promise.all([count.synced().then(() => count.value()), node.deliver()]);
    expect(results).toEqual(peer === "online" ? [1, true] : [0, false]);
    // The wait does not last until a silent dial times out.
    expect(notices.includes("DIAL_FAILED")).toBe(peer === "offline");
  },
);
