import { setTimeout as sleep } from "node:timers/promises";
import { orLog } from "coppice";
import type { Report } from "../../harness/report.ts";
import type { Random } from "../../simulation/random.ts";
import type { Deployment } from "./deployment.ts";
import type { Expectations } from "./expectations.ts";
import { type Operation, get, post } from "./http.ts";

/** Clients write to these too. */
export const BUSY_LOGS = ["log0", "log1"] as const;
/** So many that each leaves the servers' memory between two writes. */
const COLD_LOGS = Array.from({ length: 40 }, (_, index) => `cold${index}`);
const WORTH_A_RETRY = [0, 408, 429, 503, 504];
const TRIES_MAX = 200;

/** Programs that use the HTTP API. Each method is one request, with its retries. */
export class Callers {
  readonly #deployment: Deployment;
  readonly #expectations: Expectations;
  readonly #report: Report;
  /** For each digest of the register, the conditional write that replaced it. */
  readonly #successors = new Map<string, string>();
  /** All that was sent to the register. */
  readonly registerValues: Set<unknown> = new Set(["first"]);

  constructor(deployment: Deployment, expectations: Expectations, report: Report) {
    this.#deployment = deployment;
    this.#expectations = expectations;
    this.#report = report;
  }

  async createRegister(random: Random): Promise<void> {
    const headers = { "idempotency-key": "first" };
    await this.#persist({ group: "register", type: "lww", op: "set", entry: "first", headers }, random);
  }

  /** An append counts twice if it is repeated, so it has an idempotency key. `keys` above 1 is a caller's mistake. */
  async append(
    random: Random,
    group: string = random.pick(random.chance(0.5) ? BUSY_LOGS : COLD_LOGS),
    keys = 1,
  ): Promise<void> {
    const entry = this.#expectations.newEntry(group, "keyed");
    for (let key = 0; key < keys; key++) {
      const headers = { "idempotency-key": `${entry}-${key}` };
      await this.#add({ group, type: orLog().name, op: "append", entry, headers }, random, "keyed");
    }
  }

  /** Adding to a set is simply repeated. The repeat changes nothing, but its answer must still mean "stored". */
  async addToSet(random: Random): Promise<void> {
    const entry = this.#expectations.newEntry("set", "plain");
    await this.#add({ group: "set", type: "gset", op: "add", entry }, random, "plain");
  }

  /** Of all writes with the same `If-Match`, at most one may succeed. */
  async compareAndSet(): Promise<void> {
    const { status, digest = "" } = await get(this.#deployment.anyServer(), "register");
    if (status !== 200) return;
    const entry = `conditional${this.registerValues.size}`;
    this.registerValues.add(entry);
    const operation = { group: "register", type: "lww", op: "set", entry, headers: { "if-match": `"${digest}"` } };
    if ((await post(this.#deployment.anyServer(), operation)).status !== 200) return;
    const rival = this.#successors.get(digest);
    if (rival !== undefined)
      this.#report.violation("FORKED", `${rival} and ${entry} both replaced the state ${digest}`);
    this.#successors.set(digest, entry);
    this.#report.count("writes", "conditional");
  }

  /** A read on any server has everything that was acknowledged before it. */
  async read(random: Random): Promise<void> {
    const groups = [...this.#expectations.groups].filter(([group, it]) => group !== "set" && it.acknowledged.size > 0);
    if (groups.length === 0) return;
    const [group, { acknowledged }] = random.pick(groups);
    const due = [...acknowledged];
    const { status, value = [] } = await get(this.#deployment.anyServer(), group);
    if (status !== 200 && status !== 404) return;
    const present = new Set(value as string[]);
    const lacking = due.filter((entry) => !present.has(entry));
    if (lacking.length > 0) this.#report.violation("STALE_READ", `${group} lacks ${lacking.slice(0, 5).join(", ")}`);
    this.#report.count("checks", "reads");
  }

  async #add(operation: Operation, random: Random, kind: string): Promise<void> {
    const isAcknowledged = await this.#persist(operation, random);
    if (isAcknowledged) this.#expectations.of(operation.group).acknowledged.add(operation.entry);
    this.#report.count("writes", isAcknowledged ? kind : "given up");
  }

  /** Repeats a request until it succeeds. A balancer may send a retry to the same server or to another. */
  async #persist(operation: Operation, random: Random): Promise<boolean> {
    let server = this.#deployment.anyServer();
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      const { status, code } = await post(server, operation);
      if (status === 200) return true;
      if (!WORTH_A_RETRY.includes(status)) {
        this.#report.violation("REFUSED", `a write to ${operation.group} got ${status} ${code}`);
        return false;
      }
      await sleep(250);
      if (server?.port === undefined || random.chance(0.5)) server = this.#deployment.anyServer();
    }
    return false;
  }
}
