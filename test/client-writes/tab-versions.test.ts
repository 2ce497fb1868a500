// @module-tag deep
// A tab of release 0.2.0 beside a newer version of the application, which has dropped a type.
import { createClient, gCounter } from "coppice";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { SERVER, onSite, rowsOf } from "./site.ts";

it("a leader that lacks a type gives way to a released tab that has it", () =>
  onSite(async (site) => {
    const globals = browserGlobals() as { BroadcastChannel: typeof BroadcastChannel };
    using _ = { [Symbol.dispose]: replaceGlobals(globals) };
    const { prototype } = globals.BroadcastChannel;
    const post = Reflect.get(prototype, "postMessage");
    prototype.postMessage = function (message: { method?: string; args: [{ readsOpaque?: boolean }[]] } | undefined) {
      if (message?.method === "write") for (const copy of message.args[0]) delete copy.readsOpaque;
      post.call(this, message);
    };
    await site.serve();
    const disk = new SimulatedDisk();
    site.disks.set("ann", disk);
    site.isOffline = true;
    const tabs = sharedTabs({ transport: () => site.network.transport("ann") });
    await createClient({ types: [gCounter], storage: disk.backend(), tabs, credential: "ann", onNotice() {} });
    const { node, cards } = await site.openTab("ann");
    await cards.put({ board: "p", id: "x" });
    await sleep(100);
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(rowsOf(site.server)).toEqual(["p.x"]);
  }));
