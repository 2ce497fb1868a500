// The devices, links and files of one seed.
import { type MemoryNetwork, type NodeOptions, createMemoryNetwork } from "coppice";
import type { Violation } from "../fleet/ledger.ts";
import { Random } from "../random.ts";
import { Device, type Kind } from "./device.ts";
import { PREFIX, type StoredFile } from "./files.ts";
import { Oracles } from "./oracles.ts";

export class World {
  readonly random: Random;
  readonly network: MemoryNetwork;
  readonly oracles: Oracles = new Oracles(this);
  /** The first is the hub, which always replicates everything. */
  readonly devices: Device[] = [];
  readonly files: StoredFile[] = [];
  /** The texts of all keys, the oldest first. */
  readonly keys: string[] = [];
  /** The epoch of the index after the last restore with new epochs. */
  restoredEpoch = 0;
  readonly hasServer: boolean;
  readonly serverHasHandle: boolean;
  readonly decides: boolean;
  readonly budgetBytes: number | undefined;
  readonly isPaired: boolean;
  readonly isSealed: boolean;
  readonly counts: Map<string, number> = new Map();
  readonly trace: ((line: string) => void) | undefined;
  readonly violations: Violation[] = [];
  readonly #durabilities: Random;
  #names = 0;

  constructor(seed: number, trace: ((line: string) => void) | undefined) {
    const random = (this.random = new Random(seed, "attachments"));
    this.#durabilities = new Random(seed, "durabilities");
    this.trace = trace;
    const faults = { delayMs: [1, random.pick([3, 30, 120])] } as const;
    this.network = createMemoryNetwork({ seed, redialMs: [100, 800], faults });
    const hasServer = (this.hasServer = random.chance(0.45));
    this.serverHasHandle = random.chance(0.5);
    this.decides = hasServer && random.chance(0.5);
    this.budgetBytes = hasServer && random.chance(0.4) ? random.pick([40_000, 40_000, 400_000]) : undefined;
    this.isPaired = !hasServer && random.chance(0.6);
    this.isSealed = !hasServer && random.chance(0.4);
    const hub = this.isSealed && random.chance(0.7) ? "keeper" : "desktop";
    const kinds: Kind[] = hasServer
      ? ["server", random.pick(["client", "tabs"]), "client"]
      : [hub, ...random.pick<Kind[]>([["phone"], ["desktop"], ["desktop"], ["desktop", "phone"]]), "phone"];
    for (const kind of kinds) this.devices.push(this.newDevice(kind));
    const { decides, budgetBytes, isPaired, isSealed } = this;
    trace?.(`${kinds.join(", ")}; ${JSON.stringify({ decides, budgetBytes, isPaired, isSealed, ...faults })}`);
  }

  newDevice(kind: Kind): Device {
    const device = new Device(`${kind}${this.#names++}`, kind, this);
    device.hasLog = this.#durabilities.chance(0.5);
    if (device.hasLog) this.trace?.(`${device.name} has the durability log`);
    return device;
  }

  get hub(): Device {
    return this.devices[0] as Device;
  }

  get access(): NonNullable<NodeOptions["access"]> {
    const budget = this.budgetBytes === undefined ? {} : { budget: { bytesMax: this.budgetBytes } };
    if (!this.decides) return { identify: (id) => ({ id, rules: { delete: [PREFIX] }, ...budget }) };
    return { identify: (id) => ({ id, ...budget }), decide: (_user, groups) => groups.map(() => "delete") };
  }

  /** Members link with each other, and clients with the server. */
  dialledBy(device: Device): Device[] {
    return this.devices.slice(0, Math.min(this.devices.indexOf(device), this.hasServer ? 1 : Infinity));
  }

  /** Drops the frames of a device until the result is called. Unless the links are reset, nobody notices that at first. */
  cutOff(device: Device, resets: boolean): () => void {
    device.cuts++;
    this.relink();
    for (const { name } of resets ? this.devices : []) this.network.reset(device.name, name);
    return () => (device.cuts--, this.relink());
  }

  relink(): void {
    for (const device of this.devices)
      for (const other of this.dialledBy(device))
        this.network[device.cuts + other.cuts > 0 ? "partition" : "heal"](device.name, other.name);
  }

  count(what: string, details: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
    this.trace?.(`${performance.now().toFixed(0)} ${what}: ${details}`);
  }

  /** The world goes on, and notes the first violation of each invariant. */
  violate(invariant: number | "errors", message: string): void {
    const oracle = invariant === "errors" ? invariant : `invariant ${invariant}`;
    if (this.violations.some((violation) => violation.oracle === oracle)) return;
    this.violations.push({ oracle, message });
    this.count(`seeds against ${oracle}`, message);
  }
}
