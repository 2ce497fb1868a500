import { type MemoryNetwork, type Node, type NodeOptions, createNode } from "coppice";
import { levelStorage } from "coppice/level";
import { within } from "../../harness/waiting.ts";
import { crashImage } from "./crash-image.ts";
import { CLOSE_MS_MAX, type NodeEnvironment, dial } from "./environment.ts";
import { type AnyReplica, TYPES, openGroup } from "./groups.ts";

export interface ServerEnvironment extends NodeEnvironment {
  /** Between the servers. */
  readonly backbone: MemoryNetwork;
  readonly access: NonNullable<NodeOptions["access"]>;
  /** Asked for each group at a start. Other groups are loaded only while clients use them. */
  keepsOpen(): boolean;
}

/** A member that serves clients. */
export class Server {
  readonly name: string;
  directory: string;
  node: Node | undefined;
  /** The groups that it keeps open, whose values can be read without waiting. */
  held: Map<string, AnyReplica> = new Map();
  readonly #environment: ServerEnvironment;

  constructor(name: string, directory: string, environment: ServerEnvironment) {
    this.name = name;
    this.directory = directory;
    this.#environment = environment;
  }

  async start(): Promise<void> {
    if (this.node !== undefined) return;
    const { network, backbone, access, timers, servers, history, report } = this.#environment;
    const node = await createNode({
      types: Object.values(TYPES),
      storage: levelStorage(this.directory),
      clients: network.transport(this.name),
      ...(servers.length > 1 && { transport: backbone.transport(this.name) }),
      access,
      ...timers,
      onNotice: ({ code, message }) => report.note(`${this.name} reports ${code}: ${message}`),
    });
    this.node = node;
    for (const group of history.groups) {
      if (this.#environment.keepsOpen()) this.held.set(group, await openGroup(node, group));
    }
    for (const other of servers) if (other !== this.name) void dial(node, other, () => this.node === node, false);
  }

  async read(group: string): Promise<unknown> {
    if (this.node === undefined) throw new Error(`${this.name} is down`);
    const replica = await openGroup(this.node, group);
    try {
      return replica.value();
    } finally {
      replica.close();
    }
  }

  async close(): Promise<void> {
    const { node } = this;
    this.node = undefined;
    this.held = new Map();
    if (node !== undefined) await within(node.close(), CLOSE_MS_MAX, `closing ${this.name}`);
  }

  /** Cuts its links, and continues from an image of its directory, so that closing the node has no effect. */
  async kill(isSilent: boolean): Promise<void> {
    if (this.node === undefined) return;
    const { network, backbone, servers } = this.#environment;
    network.crash(this.name, { silent: isSilent });
    if (servers.length > 1) backbone.crash(this.name);
    this.directory = crashImage(this.directory);
    await this.close().catch(() => undefined);
  }
}
