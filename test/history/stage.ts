// Members on simulated disks, with a clock that the test moves.
import { type Node, type NodeOptions, builtinTypes, createMemoryNetwork, createNode } from "coppice";
import { SimulatedDisk } from "coppice/testing";
import { NodeInternals } from "@coppice/replication/internal";
import { onTestFinished } from "vitest";

export const DAY_MS: number = 24 * 3_600_000;

export class Stage {
  readonly notices: string[] = [];
  readonly network: ReturnType<typeof createMemoryNetwork> = createMemoryNetwork();
  readonly #disks = new Map<string, SimulatedDisk>();
  #aheadMs = 0;

  readonly now = (): number => Date.now() + this.#aheadMs;

  /** Returns a time that lies between all earlier and all later writes. */
  pass(ms: number = 4000): number {
    this.#aheadMs += ms;
    return Math.floor(this.now() - ms / 2);
  }

  disk(name: string): SimulatedDisk {
    if (!this.#disks.has(name)) this.#disks.set(name, new SimulatedDisk());
    return this.#disks.get(name) as SimulatedDisk;
  }

  async member(name: string = "a", options: NodeOptions = {}): Promise<Node> {
    const node = await createNode({
      types: builtinTypes,
      storage: this.disk(name).backend(),
      transport: this.network.transport(name),
      redialKnownPeers: false,
      now: this.now,
      onNotice: ({ code }) => this.notices.push(code),
      ...options,
    });
    onTestFinished(() => node.close().catch(() => {}));
    return node;
  }

  /** Resolves when the sweeps that are due have ended. The first tick may only wait for one that was under way. */
  async sweep(node: Node): Promise<void> {
    for (let round = 0; round < 2; round++) await new NodeInternals(node).history?.tick();
  }

  /** The keys of the history on a disk, and their bytes. */
  async history(name: string = "a"): Promise<{ keys: string[]; bytes: number }> {
    await using backend = this.disk(name).clone().backend();
    await backend.open();
    const found = { keys: [] as string[], bytes: 0 };
    for (const prefix of ["h", "i", "mh"]) {
      for await (const page of backend.scan({ prefix })) {
        for (const { key, value } of page) found.bytes += (found.keys.push(key), value.length);
      }
    }
    return found;
  }
}
