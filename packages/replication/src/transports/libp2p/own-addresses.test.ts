import net from "node:net";
import os from "node:os";
import { afterEach, describe, expect, it, vi } from "vitest";
import { createNetworkKey } from "./network-key.ts";
import { Lab, LOOPBACK } from "./lab.test-support.ts";
import { linked } from "../../testing/test-peer.ts";
import { addressesForOthers, addressesOfPeer, isLoopback, isOnThisMachine } from "./reach.ts";

const lab = new Lab();
afterEach(async () => {
  await lab.close();
  vi.restoreAllMocks();
});

const withoutId = (address: string): string => address.replace(/\/p2p\/.*/, "");

/** A machine with these addresses, beside loopback, where all the listening is done. */
function imitateMachine(...addresses: readonly string[]): void {
  const interfaceOf = (address: string): os.NetworkInterfaceInfo => {
    const rest = { netmask: "", mac: "02:00:00:00:00:01", internal: address === "127.0.0.1", cidr: null };
    if (address.includes(":")) return { address, family: "IPv6", scopeid: 0, ...rest };
    return { address, family: "IPv4", ...rest };
  };
  vi.spyOn(os, "networkInterfaces").mockReturnValue({ any: ["127.0.0.1", ...addresses].map(interfaceOf) });
  const { listen } = net.Server.prototype;
  vi.spyOn(net.Server.prototype, "listen").mockImplementation(function (this: net.Server, options, ...rest) {
    const { host } = options as net.ListenOptions;
    const isAnywhere = host === "0.0.0.0" || host === "::";
    return listen.call(this, isAnywhere ? { ...(options as object), host: "127.0.0.1" } : options, ...rest);
  });
}

describe("a node that listens everywhere", () => {
  it("tells every address of its machine, public ones too", async () => {
    imitateMachine("233.252.0.7", "192.168.1.5", "2001:db8::7", "fe80::1");
    const node = await lab.start({ listen: ["/ip4/0.0.0.0/tcp/0", "/ip4/0.0.0.0/tcp/0/ws", "/ip6/::/tcp/0"] });
    const hosts = node.transport.addresses().map((address) => address.replace(/\/tcp\/\d+|\/p2p\/.*/g, ""));
    expect(hosts.toSorted()).toEqual([
      "/ip4/127.0.0.1",
      "/ip4/127.0.0.1/ws",
      "/ip4/192.168.1.5",
      "/ip4/192.168.1.5/ws",
      "/ip4/233.252.0.7",
      "/ip4/233.252.0.7/ws",
      "/ip6/2001:db8::7",
    ]);
    expect(node.transport.addresses().every((address) => address.endsWith(`/p2p/${node.id}`))).toBe(true);
  });

  it("tells what it is to announce instead", async () => {
    const announce = ["/dns4/a.example/tcp/4001", "/ip4/233.252.0.7/tcp/4002/ws"];
    const node = await lab.start({ announce });
    expect(node.transport.addresses().map(withoutId)).toEqual(announce);
  });
});

describe("loopback", () => {
  it("is known in each way to write it", () => {
    for (const host of ["ip4/127.0.0.1", "ip4/127.1.2.3", "ip6/::1", "dns/localhost", "dns4/a.localhost"]) {
      expect([host, isLoopback(`/${host}/tcp/1`)]).toEqual([host, true]);
    }
    for (const host of ["ip4/10.0.0.1", "ip4/1.127.0.0", "ip6/::10", "ip6/2001:db8::1", "dns4/localhost.example"]) {
      expect([host, isLoopback(`/${host}/tcp/1`)]).toEqual([host, false]);
    }
  });

  it("is told to others only where there is nothing else", () => {
    const [local, lan] = ["/ip4/127.0.0.1/tcp/1", "/ip4/10.0.0.1/tcp/1"];
    expect(addressesForOthers([local, lan])).toEqual([lan]);
    expect(addressesForOthers([local])).toEqual([local]);
  });

  it("is no address of a remote peer, and the last one of a peer that looks local", () => {
    const [local, lan, own] = ["/ip4/127.0.0.1/tcp/1", "/ip4/10.0.0.2/tcp/1", ["/ip4/10.0.0.1/tcp/1"]];
    expect(addressesOfPeer([local, lan], lan, own)).toEqual({ addresses: [lan] });
    expect(addressesOfPeer([local, lan], local, own)).toEqual({ addresses: [lan, local], localAddresses: [local] });
  });

  it("is where a peer is at an address of this machine", () => {
    const own = ["/ip4/10.0.0.1/tcp/4001/p2p/x"];
    expect(isOnThisMachine("/ip4/10.0.0.1/tcp/50000", own)).toBe(true);
    expect(isOnThisMachine("/ip4/127.0.0.1/tcp/50000", own)).toBe(true);
    expect(isOnThisMachine("/ip4/10.0.0.10/tcp/50000", own)).toBe(false);
  });

  it("is not dialled when a peer elsewhere tells of it", async () => {
    const [a, b] = [await lab.start(), await lab.start()];
    const elsewhere = { peer: "x", incarnation: "00000000000000aa", addresses: [] };
    a.transport.discovered([b.address], "peers", elsewhere);
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(a.told).toEqual([]);
    a.transport.discovered([b.address], "peers", { ...elsewhere, localAddresses: [] });
    await linked(a, b);
  });
});

describe("a network key", () => {
  it.each(["", "/ws"])("works over %s", async (protocol) => {
    const networkKey = createNetworkKey();
    const server = await lab.start({ networkKey, listen: [LOOPBACK + protocol] });
    // Several: what is lost is lost now and then.
    for (let count = 0; count < 5; count++) {
      const client = await lab.start({ networkKey, listen: [] });
      await client.transport.connect(server.address);
      await linked(client, server);
    }
  });
});
