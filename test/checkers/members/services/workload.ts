import { setTimeout as sleep } from "node:timers/promises";
import type { AckLevel } from "coppice";
import { HttpClientError } from "coppice/http-client";
import { describeError } from "../../../harness/command.ts";
import type { Random } from "../../../simulation/random.ts";
import type { Write } from "../history.ts";
import { describe } from "../oracle.ts";
import { Conditions } from "./conditions.ts";
import { COUNTER, MAP, ROSTER_COUNTER, SET, requestOf } from "./groups.ts";
import type { Service, ServiceEnvironment } from "./service.ts";

const ACKS: readonly AckLevel[] = ["log", "log", "sync", { replicas: 1 }, { replicas: 1, durable: true }];
const JOBS = ["count", "count", "count", "map", "map", "set", "live", "quorum", "conditions"] as const;
/** A removal follows at once, or late enough for a fault to come between. */
const REMOVAL_DELAYS_MS = [0, 0, 0, 300, 1500];
const REMOVED_SHARE = 0.8;

/** The jobs of services. None waits for an earlier one, because a call to a dead node must not hold up new calls. */
export class Workload {
  readonly services: readonly Service[];
  readonly conditions: Conditions;
  readonly #environment: ServiceEnvironment;
  readonly #plant: string | undefined;
  readonly #running = new Set<Promise<void>>();
  #hasOriginalMembers = true;

  constructor(services: readonly Service[], environment: ServiceEnvironment, plant: string | undefined) {
    this.services = services;
    this.conditions = new Conditions(environment.report);
    this.#environment = environment;
    this.#plant = plant;
  }

  startJob(service: Service, random: Random): void {
    const job = this.#run(service, random)
      .catch((error: unknown) => this.#environment.report.violation("ERROR", describeError(error)))
      .finally(() => this.#running.delete(job));
    this.#running.add(job);
  }

  /** Waits for the jobs that have begun. */
  async ended(): Promise<void> {
    await Promise.all(this.#running);
  }

  /** Ends the jobs that rely on the roster, which names no successor, or on a node that never forgets. */
  async prepareForNewMembers(): Promise<void> {
    this.#hasOriginalMembers = false;
    await this.ended();
    // This also makes sure that none of their groups is on one disk only.
    await this.conditions.judgeLists(this.#environment.deployment);
  }

  async #run(service: Service, random: Random): Promise<void> {
    const { ledger } = this.#environment;
    const [job, ack, removalAck] = [random.pick(JOBS), random.pick(ACKS), random.pick(ACKS)];
    const [delayMs, removes] = [random.pick(REMOVAL_DELAYS_MS), random.chance(REMOVED_SHARE)];
    const [reader, isCounted] = [random.pick(this.services), random.chance(0.5)];
    if (job === "quorum" && this.#hasOriginalMembers) return await this.#readQuorum(service, reader, isCounted);
    if (job === "conditions" && this.#hasOriginalMembers && isCounted)
      return await this.conditions.run(service, removes);
    // A closed map is reported once, and not for each write.
    const isLive = job === "live" && service.map.status !== "closed";
    const group = job === "set" ? SET : job === "map" || isLive ? MAP : COUNTER;
    const addition = ledger.begin(group, "add", isLive ? "log" : ack);
    const { mark } = addition;
    await this.#write(service, addition, isLive ? () => service.map.set(mark, mark) : undefined);
    if (group === COUNTER || !removes || !addition.isAcknowledged) return;
    await sleep(delayMs);
    const removal = ledger.begin(group, "remove", isLive ? "log" : removalAck, mark);
    await this.#write(service, removal, isLive ? () => service.map.delete(mark) : undefined);
  }

  async #write(service: Service, write: Write, send?: () => Promise<unknown>): Promise<void> {
    const plant = this.#plant;
    if (plant === (write.action === "add" ? "drop" : "skip-removal")) return await service.write(write, async () => {});
    if (plant === "double" || plant === "deny") await service.client.write(write.group, requestOf(write));
    if (plant === "deny") return this.#environment.ledger.end(write, "refused");
    await service.write(write, send);
  }

  /** Two of three members have the write, and two are asked, so any service must see it. */
  async #readQuorum(writer: Service, reader: Service, isCounted: boolean): Promise<void> {
    const { ledger, report } = this.#environment;
    const quorum = isCounted ? 1 : "majority";
    const write = ledger.begin(ROSTER_COUNTER, "add", { replicas: quorum });
    await this.#write(writer, write);
    if (!write.isAcknowledged) return;
    const key = ["each", write.mark];
    const read = await reader.attempt(() => reader.client.read(ROSTER_COUNTER, { key, consistency: quorum }));
    if (read instanceof HttpClientError) return;
    report.count("checks", "quorum reads");
    if (read.value === null) report.violation("STALE", `a quorum read of ${reader.name} lacks ${describe(write)}`);
  }
}
