// A handle of a group on a server of a fleet: the database takes the place of the peers.
import { type AnyCrdtType, boundedCounter, cappedCounter } from "@coppice/crdt";
import { withTimeout } from "@coppice/storage/basics";
import type { Group } from "../../core/directory/group.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { ReplicationError } from "../../error.ts";
import { checkNames, invalid } from "../../basics/option-checks.ts";
import type { Role } from "../../node/role.ts";
import { GroupHost, type ReadBarrierOptions } from "../../node/replica/group-host.ts";
import type { PresenceEnvironment } from "../../node/replica/presence.ts";
import type { Acknowledgement, MutateOptions } from "../../node/replica/write.ts";
import { WAIT_OPTIONS, checkTimeout } from "../../basics/waiting.ts";
import type { FleetServer } from "./fleet-server.ts";

export class FleetHost extends GroupHost {
  readonly #fleet: FleetServer;
  readonly #group: Group;
  readonly #isBounded: boolean;

  constructor(group: Group, type: AnyCrdtType, role: Role, fleet: FleetServer) {
    super(group, type, role.driver.core, role, role.driver.subscriptions);
    this.#fleet = fleet;
    this.#group = group;
    this.#isBounded = type.name === boundedCounter.name || type.name === cappedCounter.name;
  }

  override engine(): GroupEngine {
    const failure = this.#group.engine === undefined ? this.#fleet.follower.failureOf(this.#group.key) : undefined;
    if (failure !== undefined) throw failure;
    return super.engine();
  }

  override presence(): PresenceEnvironment {
    this.#fleet.notes.ask(this.#group.key);
    return super.presence();
  }

  override checkWritable(): void {
    super.checkWritable();
    this.#fleet.checkWritable(this.#group);
    if (!this.#isBounded) return;
    throw invalid(
      "a server of a fleet cannot write a capped or bounded counter, since its rights would end with the process; write it from a client",
    );
  }

  override checkAck(options: MutateOptions): void {
    if (typeof options.ack !== "object" || options.ack === null) return super.checkAck(options);
    const message =
      'ack { replicas }: a server of a fleet has no peers; "log" and "sync" mean committed in the database';
    throw new ReplicationError("ACK_UNAVAILABLE", message);
  }

  override take(): never {
    const message =
      "a server of a fleet cannot take from a stock; use a cluster of members, or a transaction of the database";
    throw new ReplicationError("ACK_UNAVAILABLE", message);
  }

  /** The journal refuses the events of a group that another server has deleted, although the commit succeeds. */
  protected override committed(_sync: boolean, signal: AbortSignal | undefined): Acknowledgement | undefined {
    // Every commit of the database is on stable storage.
    const commit = super.committed(false, signal);
    const { engine } = this.#group;
    if (commit === undefined || engine === undefined) return commit;
    const events = engine.latest;
    const wait = async (): Promise<void> => {
      await commit.wait();
      const refusal = this.#fleet.refusalOf(engine, events);
      if (refusal !== undefined) throw refusal;
    };
    return { wait };
  }

  /** The journal has all that any server has acknowledged, so it satisfies every level. */
  override async readBarrier(options: ReadBarrierOptions): Promise<void> {
    checkNames("readBarrier", options, { from: true, ...WAIT_OPTIONS });
    const { from, signal } = options;
    if (from !== "majority" && from !== "all" && !(Number.isSafeInteger(from) && from > 0))
      throw invalid('from must be a positive integer, "majority" or "all"');
    const timeoutMs = checkTimeout(options.timeoutMs);
    this.engine();
    const late = (): Error =>
      new ReplicationError("TIMEOUT", `the fleet's database did not respond within ${timeoutMs} ms`);
    await withTimeout(timeoutMs, late, [signal], (bounded) => this.#fleet.lookUp(this.#group.key, false, bounded));
    this.engine();
  }
}
