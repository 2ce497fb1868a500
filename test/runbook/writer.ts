// The application: it keeps writing to old and new groups of two domains, at every node that runs and is not draining.
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../harness/waiting.ts";
import { type Answer, type Endpoint, HANG_MS, groupPath, inBulk, isDraining, request } from "./endpoint.ts";
import { type Ledger, type Write, isAcknowledged } from "./ledger.ts";

const PAUSE_MS = 100;
/** These are odd and coprime, so that each kind of write reaches both domains and both nodes. */
const NEW_GROUP_EVERY = 7;
const REPLICATED_EVERY = 5;
/** A prime, which spreads successive writes over the groups. */
const STRIDE = 7919;
/** The timeout is short, because the peer is often down. */
const REPLICATED = { ack: { replicas: 1, durable: true }, timeoutMs: 200 };

const groupAt = (index: number): string => `${index % 2 === 0 ? "orders" : "archive"}/g${index}`;

export class Writer {
  readonly #ledger: Ledger;
  readonly #nodes: () => readonly Endpoint[];
  /** By node, so that one that hangs does not hold up the other. */
  readonly #pending = new Map<string, Promise<unknown>>();
  readonly #recent: Write[] = [];
  #avoided: string | undefined;
  #groups = 0;
  #steps = 0;

  constructor(ledger: Ledger, nodes: () => readonly Endpoint[]) {
    this.#ledger = ledger;
    this.#nodes = nodes;
  }

  async createGroups(node: Endpoint, count: number): Promise<void> {
    const groups = Array.from({ length: count }, () => groupAt(this.#groups++));
    await inBulk(groups, async (group) => {
      if (!isAcknowledged(await this.#write(node, group, false))) throw new Error(`${group} was not created`);
    });
  }

  /** Writes before, during and after `procedure`. */
  async during<Result>(procedure: () => Promise<Result>): Promise<Result> {
    const timer = setInterval(() => this.#tick(), PAUSE_MS);
    try {
      await this.progress();
      const result = await procedure();
      await this.progress();
      return result;
    } finally {
      clearInterval(timer);
      await Promise.all(this.#pending.values());
    }
  }

  /** Writes only at the other nodes during `procedure`. */
  async avoiding(node: string, procedure: () => Promise<void>): Promise<void> {
    this.#avoided = node;
    await procedure().finally(() => (this.#avoided = undefined));
  }

  /** Waits until each node has acknowledged a new write in each domain. */
  async progress(): Promise<void> {
    const since = Date.now();
    this.#recent.length = 0;
    const due = this.#nodes().flatMap(({ name }) => [`${name} orders/`, `${name} archive/`]);
    const isDone = (place: string): boolean =>
      this.#recent.some(({ node, group, sentAt }) => sentAt > since && `${node} ${group}`.startsWith(place));
    if (!(await until(() => due.every(isDone), HANG_MS))) {
      throw new Error(`no write succeeds: ${due.filter((place) => !isDone(place)).join(", ")}`);
    }
    // A time that the caller takes next is then later than these responses.
    await sleep(2);
  }

  #tick(): void {
    for (const node of this.#nodes()) {
      if (node.name === this.#avoided || this.#pending.has(node.name)) continue;
      const step = this.#step(node).finally(() => this.#pending.delete(node.name));
      this.#pending.set(node.name, step);
    }
  }

  async #step(node: Endpoint): Promise<void> {
    // A node that is not ready for another reason still gets writes: what it acknowledges must count.
    if (await isDraining(node).catch(() => true)) return;
    const step = ++this.#steps;
    const index = step % NEW_GROUP_EVERY === 0 ? this.#groups++ : (step * STRIDE) % this.#groups;
    const write = await this.#write(node, groupAt(index), step % REPLICATED_EVERY === 0);
    if (isAcknowledged(write)) this.#recent.push(write);
  }

  async #write(node: Endpoint, group: string, isReplicated: boolean): Promise<Write> {
    const write = this.#ledger.begin(node.name, group);
    const body = {
      type: "orlog",
      operations: [{ op: "append", args: [write.number] }],
      ...(isReplicated && REPLICATED),
    };
    const answer = await request(node, `${groupPath(group)}/operations`, body).catch(() => undefined);
    write.answeredAt = Date.now();
    if (answer?.status === 200) write.outcome = isReplicated ? "replicated" : "acknowledged";
    else if (answer !== undefined && isRefusal(answer)) write.outcome = "refused";
    return write;
  }
}

/** Whether the response permits a client to repeat the write at another node. */
function isRefusal({ status, body }: Answer): boolean {
  return (status < 500 || status === 503 || status === 507) && !body.includes('"applied":true');
}
