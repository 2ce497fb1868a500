import { type BaseNode, type MutatorOf, type Replica, createClient, gCounter, orLog } from "coppice";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
import type { Report } from "../../harness/report.ts";
import type { Random } from "../../simulation/random.ts";
import { BUSY_LOGS } from "./callers.ts";
import type { Deployment } from "./deployment.ts";
import type { Expectations } from "./expectations.ts";

const LOG = orLog<string>();

/** A Coppice client that reaches the fleet through the balancer. It is never stopped, so all its writes must arrive. */
export class Client {
  increments = 0;
  readonly #node: BaseNode;
  readonly #report: Report;
  readonly #replicas = new Map<string, Replica<unknown, unknown, unknown>>();

  private constructor(node: BaseNode, report: Report) {
    this.#node = node;
    this.#report = report;
  }

  static async start(user: string, data: string, deployment: Deployment, report: Report): Promise<Client> {
    const node = await createClient({
      types: [LOG, gCounter],
      storage: levelStorage(data),
      transport: webSocketTransport([`ws://127.0.0.1:${deployment.balancer.port}/v1/link`]),
      user,
      credential: await deployment.credential(user),
      onNotice({ code, message }) {
        report.note(`${user} reports ${code}: ${message}`);
        if (code === "WRITE_REFUSED" || code === "SET_ASIDE") report.violation("REFUSED", `${user}: ${message}`);
      },
    });
    const client = new Client(node, report);
    for (const group of BUSY_LOGS) client.#replicas.set(group, await node.open(["d", group], LOG));
    client.#replicas.set("counter", await node.open(["d", "counter"], gCounter));
    return client;
  }

  write(expectations: Expectations, random: Random): void {
    const group = random.pick(BUSY_LOGS);
    const [entry, expected] = [expectations.newEntry(group, "client"), expectations.of(group)];
    expected.promised.add(entry);
    const append = (log: unknown): void => (log as MutatorOf<typeof LOG>).append(entry);
    this.#replicas
      .get(group)
      ?.mutate(append, { ack: { replicas: 1 }, timeoutMs: 60_000 })
      // After a timeout, the entry is still promised.
      .then(
        () => expected.acknowledged.add(entry),
        () => undefined,
      );
    void this.#replicas.get("counter")?.mutate((counter) => (counter as MutatorOf<typeof gCounter>).increment());
    this.increments++;
    this.#report.count("writes", "of clients");
  }

  /** Undefined for a group that it does not use. */
  valueOf(group: string): unknown {
    return this.#replicas.get(group)?.value();
  }

  close(): Promise<void> {
    return this.#node.close();
  }
}
