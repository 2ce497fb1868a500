// A fleet whose server `a` can be stalled in an append, while its clients move to the server `b`.
/* oxlint-disable vitest/no-standalone-expect -- tests call these methods */
import { orMap, pnCounter } from "@coppice/crdt";
import { StorageError } from "@coppice/storage";
import type { SharedJournal } from "@coppice/storage/fleet";
import { expect } from "vitest";
import type { Access } from "../../clients/access/access-options.ts";
import { checkEntries } from "../../clients/access/checks.ts";
import type { Node } from "../member/node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { gate } from "../../node/nodes.test-support.ts";
import type { Replica } from "../../node/replica/replica.ts";
import { TURN_MS } from "./checked-turns.ts";
import { FleetLab, wrapped } from "./fleet.test-support.ts";

export const SOON = { interval: 2 };
export const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
export const STOCK = ["stock", "a"];
export const stock = orMap(pnCounter);

export const outcomeOf = (write: PromiseLike<unknown>): Promise<string> =>
  Promise.resolve(write).then(
    () => "counts",
    (error: unknown) => (error as Error).message,
  );

export const openStock = (node: Node, id = STOCK) => node.open(id, stock);

export function add(replica: Awaited<ReturnType<typeof openStock>>, key: string, amount: number): Promise<string> {
  return outcomeOf(replica.mutate((each) => each.at(key).increment(amount), CONFIRMED));
}

export class StallLab extends FleetLab {
  /** What `onWrite` has reported: server, user and keys. */
  readonly reported: string[] = [];
  #stall: { readonly when: "before" | "after"; readonly reached: () => void; readonly over: Promise<void> } | undefined;
  #resume = (): void => {};

  /** The server `b` refuses every write of the key `banned`. */
  async servers(options: NodeOptions = {}, journal = (): SharedJournal => this.database.journal()) {
    const start = (name: string, fleet: SharedJournal): Promise<Node> => {
      const access: Access = {
        identify: (id) => this.users.get(id) ?? { id, rules: { delete: [[]] } },
        checks: [checkEntries(["stock"], stock, ({ key }) => (name === "b" && key === "banned" ? key : undefined))],
        onWrite: ({ user, keys }) => void this.reported.push(`${name} ${user.id} ${keys.join()}`),
      };
      return this.fleetServer(name, { types: [stock], access, fleet, ...options });
    };
    return { a: await start("a", this.#stallable(journal())), b: await start("b", journal()) };
  }

  #stallable(journal: SharedJournal): SharedJournal {
    return wrapped(journal, {
      append: async (append) => {
        const stall = (append.parts?.length ?? 0) > 0 ? this.#stall : undefined;
        if (stall === undefined) return await journal.append(append);
        this.#stall = undefined;
        if (stall.when === "after") await journal.append(append);
        stall.reached();
        await stall.over;
        if (stall.when === "after") throw new StorageError("IO", "the reply was lost");
        return await journal.append(append);
      },
    });
  }

  /** Resolves once the next append of `a` waits: before it reaches the journal, or after that for a reply that gets lost. */
  stall(when: "before" | "after" = "before"): Promise<void> {
    const [reached, over] = [gate(), gate()];
    this.#stall = { when, reached: reached.open, over: over.opened };
    this.#resume = over.open;
    return reached.opened;
  }

  resume(): void {
    this.#resume();
  }

  /** Resolves once `b` has accepted the client. */
  async move(client: Node): Promise<void> {
    // The stalled server holds the lock of a checked group.
    this.aheadMs += TURN_MS + 1;
    this.network.partition(client.id, "a-clients");
    await client.disconnect("a-clients");
    await client.connect("memory:/b-clients");
    await expect.poll(() => client.login, SOON).toBe("accepted");
  }

  /** Checks that the replicas reach a value with equal content, and that no server has given up. */
  async expectAll(replicas: readonly Pick<Replica<unknown, never, never>, "value" | "contentHash">[], value: unknown) {
    await expect.poll(() => replicas.map((each) => each.value()), SOON).toEqual(replicas.map(() => value));
    await expect.poll(() => new Set(replicas.map((each) => each.contentHash())).size, SOON).toBe(1);
    expect(this.codes().filter((code) => /FLEET_LOST|INCARNATION|DEGRADED|MALFORMED/.test(code))).toEqual([]);
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.resume();
    await super[Symbol.asyncDispose]();
  }
}
