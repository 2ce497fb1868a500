/**
 * Two homes behind NAT routers and one public host, as network namespaces. Needs root, iproute2 and nftables.
 *
 *     a  192.168.1.10 ─┬─ router-a 203.0.113.11 ─┬─ router-b 203.0.113.12 ── b 192.168.2.10
 *     a2 192.168.1.11 ─┘                  public 203.0.113.1
 *
 * No interface exists outside the namespaces, and neither the routers nor the public host have a default route, so no packet
 * can leave the lab.
 */
import { type ChildProcess, type SpawnOptions, execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";

export type LabDevice = "a" | "a2" | "b";
export type LabHost = LabDevice | "public";
export type Home = "a" | "b";
/** `home` keeps source ports. `strict` draws a port for each flow, as mobile networks do, which defeats hole punching. */
export type NatKind = "home" | "strict";

export const PUBLIC_IP = "203.0.113.1";

const HOMES = { a: 1, b: 2 } as const;
const NAMESPACES = ["a", "a2", "b", "router-a", "router-b", "public"] as const;
type Namespace = (typeof NAMESPACES)[number];

const PROBE = "ip link add lan type bridge && ip link add one type veth peer name two && nft add table ip probe";

/** Whether this process has the permission and the programs for a lab. */
export function canMakeNatLab(): boolean {
  return process.getuid?.() === 0 && spawnSync("unshare", ["-n", "sh", "-c", PROBE]).status === 0;
}

/** Several labs can exist at the same time. The caller must call {@link close}. */
export class NatLab {
  readonly #prefix = `coppice-${randomBytes(4).toString("hex")}`;
  readonly #children = new Set<ChildProcess>();

  constructor(nat: NatKind = "home") {
    try {
      this.#build(nat);
    } catch (error) {
      this.#delete();
      throw error;
    }
  }

  /** The words that run a program on a host when they precede its command line. */
  prefix(host: LabHost): readonly string[] {
    return ["ip", "netns", "exec", this.#name(host)];
  }

  /** Starts a program on a host. Signals reach the program itself, and `close` kills it. */
  spawn(host: LabHost, command: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
    const child = spawn("ip", [...this.prefix(host).slice(1), command, ...args], options);
    this.#children.add(child);
    child.once("exit", () => this.#children.delete(child));
    return child;
  }

  /** Carries a device into a home, where its address ends in `number`. Returns that address. */
  move(device: LabDevice, home: Home, number: number): string {
    const network = `192.168.${HOMES[home]}`;
    this.unplug(device);
    this.#plug(device, `router-${home}`, `${network}.${number}`);
    this.#ip(device, `route add default via ${network}.1`);
    return `${network}.${number}`;
  }

  /** Takes the network of a device away until its next move. */
  unplug(device: LabDevice): void {
    spawnSync("ip", ["-n", this.#name(device), "link", "delete", "eth0"]);
  }

  /** The bytes that the public host has received, with IP and TCP headers. */
  publicBytes(): number {
    const text = this.#run("public", ["ip", "-json", "-stats", "link", "show", "lan"]);
    const [{ stats64 }] = JSON.parse(text) as [{ stats64: { rx: { bytes: number } } }];
    return stats64.rx.bytes;
  }

  /** What a device has sent and received since its last move, with Ethernet, IP and TCP headers. */
  traffic(device: LabDevice): Record<"rx" | "tx", { readonly packets: number; readonly bytes: number }> {
    const text = this.#run(device, ["ip", "-json", "-stats", "link", "show", "eth0"]);
    return (JSON.parse(text) as [{ stats64: ReturnType<NatLab["traffic"]> }])[0].stats64;
  }

  /** Kills the programs that `spawn` has started and deletes the namespaces. */
  async close(): Promise<void> {
    await Promise.all([...this.#children].filter((child) => child.kill("SIGKILL")).map((child) => once(child, "exit")));
    this.#delete();
  }

  #build(nat: NatKind): void {
    for (const namespace of NAMESPACES) {
      execFileSync("ip", ["netns", "add", this.#name(namespace)]);
      this.#ip(namespace, "link set lo up");
    }
    this.#switch("public", PUBLIC_IP);
    for (const home of ["a", "b"] as const) {
      const router = `router-${home}` as const;
      this.#switch(router, `192.168.${HOMES[home]}.1`);
      this.#plug(router, "public", `203.0.113.1${HOMES[home]}`);
      this.#run(router, ["sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
      // As on the internet, a dial of the other home's private address gets no answer.
      this.#ip(router, "route add blackhole 192.168.0.0/16");
      this.#run(router, ["nft", "-f", "-"], routerRules(nat));
    }
    this.move("a", "a", 10);
    this.move("a2", "a", 11);
    this.move("b", "b", 10);
  }

  #switch(namespace: Namespace, address: string): void {
    const bridge = "link add lan type bridge mcast_snooping 0";
    this.#ip(
      namespace,
      bridge,
      "link set lan addrgenmode none",
      `address add ${address}/24 dev lan`,
      "link set lan up",
    );
  }

  #plug(namespace: Namespace, into: Namespace, address: string): void {
    const port = `to-${namespace}`;
    this.#ip(namespace, `link add eth0 type veth peer name ${port} netns ${this.#name(into)}`);
    this.#ip(into, `link set ${port} addrgenmode none`, `link set ${port} master lan up`);
    this.#ip(namespace, "link set eth0 addrgenmode none", `address add ${address}/24 dev eth0`, "link set eth0 up");
  }

  #ip(namespace: Namespace, ...commands: string[]): void {
    execFileSync("ip", ["-n", this.#name(namespace), "-batch", "-"], { input: `${commands.join("\n")}\n` });
  }

  #run(namespace: Namespace, command: readonly string[], input = ""): string {
    return execFileSync("ip", ["netns", "exec", this.#name(namespace), ...command], { input, encoding: "utf8" });
  }

  #delete(): void {
    for (const namespace of NAMESPACES) spawnSync("ip", ["netns", "delete", this.#name(namespace)]);
  }

  #name(namespace: Namespace): string {
    return `${this.#prefix}-${namespace}`;
  }
}

/** Without the chain `arriving`, an early packet of the other side occupies the port, and no hole can be punched. */
function routerRules(nat: NatKind): string {
  const ports = nat === "strict" ? "fully-random" : "";
  return `table ip router {
    chain leaving { type nat hook postrouting priority srcnat; oifname "eth0" masquerade ${ports}; }
    chain passing { type filter hook forward priority filter; iifname "eth0" ct state new,invalid drop; }
    chain arriving { type filter hook input priority filter; iifname "eth0" drop; }
  }
`;
}
