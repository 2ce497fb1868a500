import { pnCounter } from "@coppice/crdt";
import { SimulatedDisk } from "@coppice/storage/testing";
import { Grove } from "../../../node/nodes.test-support.ts";
import type { ReplicaOf } from "../../../node/replica/replica.ts";

export const TEA = ["stock", "tea"];
export const NAMES = ["a", "b", "c"] as const;
export type Stock = ReplicaOf<typeof pnCounter>;

/** Three members on simulated disks, which sell one stock. */
export class Shop extends Grove {
  readonly #disks = new Map<string, SimulatedDisk>(NAMES.map((name) => [name, new SimulatedDisk()]));
  readonly #stocks = new Map<string, Stock>();

  static async open(amount: number, seed = 1): Promise<Shop> {
    const shop = new Shop({ seed });
    for (const name of NAMES) await shop.join(name);
    await shop.at("a").mutate((counter) => counter.increment(amount), { ack: { replicas: "all", durable: true } });
    return shop;
  }

  at(name: string): Stock {
    return this.#stocks.get(name) as Stock;
  }

  disk(name: string): SimulatedDisk {
    return this.#disks.get(name) as SimulatedDisk;
  }

  async join(name: string): Promise<void> {
    const options = { types: [pnCounter], storage: this.disk(name).backend(), rosters: { stock: [...NAMES] } };
    const peers = this.nodes().map(({ id }) => id);
    const node = await this.start(name, [], options);
    // A partition can make a dial fail. The transport repeats it.
    for (const peer of peers) node.connect(`memory:/${peer}`).catch(() => {});
    this.#stocks.set(name, await node.open(TEA, pnCounter));
  }

  /** The member loses what it has not synced. */
  async cutPower(name: string): Promise<void> {
    this.#disks.set(name, this.disk(name).afterPowerCut());
    await this.crash(name)?.close();
  }
}
