import type { Random } from "../../simulation/random.ts";
import type { Cluster } from "./cluster.ts";
import { LARGE_GROUPS, SMALL_GROUPS } from "./groups.ts";
import type { Write } from "./history.ts";
import type { Member } from "./member.ts";
import type { Order } from "./program.ts";

type Ack = Order["ack"];

const ACKS: readonly Ack[] = ["memory", "sync", { replicas: 1 }, { replicas: 1, durable: true }];
/** The share of the writes that name no acknowledgement. */
const DEFAULT_SHARE = 1 / 3;
const CHOICES = [
  "c/counter",
  "c/map",
  "c/map",
  "remove",
  "c/set",
  "c/log",
  "small",
  "c/text",
  "c/text",
  "rows",
  "c/churn",
];
/** Writes to the stock are large, so they are rare. */
const STOCK_SHARE = 0.01;
const ACK_TIMEOUT_MS = 4000;
const LAST_ACK_TIMEOUT_MS = 120_000;

/** Chooses writes, and gives each a mark of its own. */
export class Workload {
  readonly #cluster: Cluster;
  #marks = 0;
  #stockMarks = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async writeAtRandom(member: Member, random: Random): Promise<void> {
    const [choice, ack] = [random.pick(CHOICES), random.chance(DEFAULT_SHARE) ? undefined : random.pick(ACKS)];
    if (random.chance(STOCK_SHARE)) {
      await (random.chance(0.2) ? this.clearStock(member, ack) : this.add(member, "c/stock", ack));
    } else if (choice === "remove") await this.#removeRecent(member, ack, random);
    else await this.add(member, choice === "small" ? random.pick(SMALL_GROUPS) : choice, ack);
  }

  /** Once the faults are over, every member must be able to write to every kind of group. */
  async writeEverywhere(member: Member): Promise<void> {
    for (const group of LARGE_GROUPS) {
      const { isAcknowledged } = await this.add(member, group, { replicas: 1 }, LAST_ACK_TIMEOUT_MS);
      if (!isAcknowledged) this.#cluster.report.violation("STUCK", `${member.name} cannot write to ${group}`);
    }
  }

  add(member: Member, group: string, ack: Ack, timeoutMs: number = ACK_TIMEOUT_MS): Promise<Write> {
    const mark = group === "c/stock" ? `stock-${++this.#stockMarks}` : `w${++this.#marks}`;
    // The table is written with its default level.
    return this.#cluster.write(member, {
      group,
      action: "add",
      mark,
      ack: group === "rows" ? undefined : ack,
      timeoutMs,
    });
  }

  clearStock(member: Member, ack: Ack): Promise<Write> {
    return this.#cluster.write(member, {
      group: "c/stock",
      action: "remove",
      mark: "all",
      ack,
      timeoutMs: ACK_TIMEOUT_MS,
    });
  }

  async #removeRecent(member: Member, ack: Ack, random: Random): Promise<void> {
    const recent = this.#cluster.history.writes
      .slice(-200)
      .filter(
        ({ group, action, isAcknowledged }) => ["c/map", "c/set"].includes(group) && action === "add" && isAcknowledged,
      );
    if (recent.length === 0) return;
    const { group, mark } = random.pick(recent);
    await this.#cluster.write(member, { group, action: "remove", mark, ack, timeoutMs: ACK_TIMEOUT_MS });
  }
}
