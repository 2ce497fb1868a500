import { type MemoryNetwork, type Node, createMemoryNetwork, createNode } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { vi } from "vitest";

/** Two linked nodes, between which the link can be cut. */
export class Pair implements AsyncDisposable {
  readonly a: Node;
  readonly b: Node;
  readonly #network: MemoryNetwork;
  /** Codes of what their operators were told. */
  readonly notices: Set<string>;

  private constructor(a: Node, b: Node, network: MemoryNetwork, notices: Set<string>) {
    this.a = a;
    this.b = b;
    this.#network = network;
    this.notices = notices;
  }

  static async start(): Promise<Pair> {
    const network = createMemoryNetwork({ redialMs: [10, 50] });
    const notices = new Set<string>();
    const start = (name: string): Promise<Node> =>
      createNode({
        storage: memoryStorage(),
        transport: network.transport(name),
        syncIntervalMs: 50,
        onNotice: ({ code }) => void notices.add(code),
      });
    const [a, b] = [await start("a"), await start("b")];
    await a.connect("memory:/b");
    return new Pair(a, b, network, notices);
  }

  /** Neither hears the other any more. */
  cut(): void {
    this.#network.partition("a", "b");
  }

  /** Both hear each other again, and know the same. */
  async heal(): Promise<void> {
    this.#network.heal();
    this.#network.reset("a", "b");
    await this.converged();
  }

  async converged(): Promise<void> {
    const digests = (node: Node): string[] =>
      [...node.groups({ deleted: true })]
        .filter(({ events, phase }) => events > 0 || phase === "deleted")
        .map(({ key, digest, phase }) => `${key} ${phase === "deleted" ? phase : digest}`)
        .sort();
    await vi.waitUntil(() => digests(this.a).join("\n") === digests(this.b).join("\n"), {
      interval: 5,
      timeout: 60_000,
    });
    // Tables are told at the end of the turn.
    await new Promise((resolve) => setTimeout(resolve));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.a.close(), this.b.close()]);
  }
}
