import type { NodeEnvironment } from "./environment.ts";

/** A user's machine: storage, a clock and a network address, which its tabs share. */
export class Device {
  readonly name: string;
  readonly setAside: Map<string, { readonly group: string; readonly value: unknown }> = new Map();
  directory: string;
  clockOffsetMs = 0;
  /** How long its credentials are valid; undefined for ever. */
  credentialMs: number | undefined;
  canSignIn = true;
  readonly #environment: NodeEnvironment;

  constructor(name: string, directory: string, environment: NodeEnvironment) {
    this.name = name;
    this.directory = directory;
    this.#environment = environment;
  }

  /** The user's name, and after `@` the time at which the credential expires. */
  credential(): string {
    if (!this.canSignIn) throw new Error("the login service is down");
    return this.credentialMs === undefined ? this.name : `${this.name}@${Date.now() + this.credentialMs}`;
  }

  /** Changes its links to all servers. `deafen` loses only what they send. */
  links(change: "partition" | "deafen" | "heal" | "reset"): void {
    const { network, servers } = this.#environment;
    for (const server of servers) {
      if (change === "deafen") network.partition(server, this.name, { oneWay: true });
      else network[change](this.name, server);
    }
  }
}
