// Servers with an application's accounts, and their clients, on a memory network.
import { type GroupId, formatGroupId } from "@coppice/storage";
import type { Access } from "../../clients/access/access-options.ts";
import type { User } from "../../clients/access/permissions/rules.ts";
import type { Level } from "../../core/wire/messages.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import type { Node } from "../member/node.ts";
import { Grove } from "../../node/nodes.test-support.ts";

const QUICK = { heartbeatMs: 50, syncIntervalMs: 100 };

/** A credential is its user's name, unless `users` says otherwise. Clients of a server dial `NAME-clients`. */
export class Application extends Grove {
  readonly users = new Map<string, User | undefined>();
  readonly #levels = new Map<string, Level>();
  /** The groups of each call of `decide`. */
  readonly asked: (readonly GroupId[])[] = [];
  /** Awaited by `decide`. */
  beforeDecision: (groups: readonly GroupId[]) => unknown = () => {};

  readonly access: Access = {
    identify: (credential) => (this.users.has(credential) ? this.users.get(credential) : { id: credential }),
    decide: async (user, groups) => {
      this.asked.push(groups);
      await this.beforeDecision(groups);
      return groups.map((id) => this.#levels.get(`${user.id} ${formatGroupId(id)}`) ?? "none");
    },
  };

  /** Changes the database, and with `told` has that node recheck. */
  grant(user: string, id: GroupId, level: Level, told?: Node): void {
    this.#levels.set(`${user} ${formatGroupId(id)}`, level);
    told?.recheckAccess({ user, below: id });
  }

  server(options: NodeOptions = {}, name = "server", peers: readonly string[] = []): Promise<Node> {
    const clients = this.network.transport(`${name}-clients`);
    return this.start(name, peers, { ...QUICK, clients, access: this.access, ...options });
  }

  client(user: string, options: NodeOptions = {}, servers: readonly string[] = ["server"]): Promise<Node> {
    return this.start(
      user,
      servers.map((name) => `${name}-clients`),
      { ...QUICK, user, credential: user, ...options },
    );
  }

  codes(): string[] {
    return this.notices.map(({ code }) => code);
  }
}
