// The one list of what is wrong with a node. Readiness, metrics, commands and the dashboard only present it.
import type { GroupStorage } from "@coppice/storage";
import { STALLED } from "../../core/lifecycle/commit-stall.ts";
import type { MemberProtocol } from "../../core/member-protocol.ts";
import type { Driver } from "../../node/driver.ts";
import type { PeerId } from "../../transport.ts";
import { type Condition, type ConditionKind, causeOf } from "./condition.ts";
import { describeFirstCopy } from "./completeness.ts";
import type { Fleet } from "./fleet.ts";
import { groupConditions } from "./group-conditions.ts";
import { Losses } from "./losses.ts";
import type { StoredMembers } from "./stored-members.ts";
import { UnfinishedImports } from "./unfinished-imports.ts";

const REVIEW_MS = 1000;
const PROBE_MS_MAX = 5000;
const UNREACHED = "it has never reached the peers that it was given; start one, or check the addresses and firewalls";

/** Says why a node that has its first copy is still too far behind for an HTTP server's requests. */
export interface LagWatch {
  look(): string | undefined;
}

export interface MissingMember {
  readonly peer: PeerId;
  readonly name: string;
}

/** The part of `NodeServices` that this class reads. */
interface HealthEnvironment {
  readonly role: { readonly driver: Driver };
  readonly storage: GroupStorage;
  readonly members: MemberProtocol;
  readonly fleet?: Fleet | undefined;
  readonly stored: StoredMembers | undefined;
}

export class NodeHealth {
  readonly losses: Losses;
  readonly imports: UnfinishedImports;
  readonly lagWatches: Set<LagWatch> = new Set();
  readonly #services: HealthEnvironment;
  readonly #driver: Driver;
  #missing: () => readonly MissingMember[] = () => this.#unreached();
  #probing: Promise<void> | undefined;
  #probeFailure: unknown;
  #isProbeLate = false;
  #startedCopying = false;
  #startedEmpty = false;

  constructor(services: HealthEnvironment) {
    this.#services = services;
    this.#driver = services.role.driver;
    this.imports = new UnfinishedImports(this.#services.storage, services.members.membership);
    this.losses = new Losses(this.#driver, services.members.membership, () => this.#missing().map(({ peer }) => peer));
  }

  /** Call it before the first link, so that a loss of this start has only the earlier members as witnesses. */
  async start(): Promise<void> {
    const { joining } = this.#services.members.membership;
    this.#startedCopying = joining === "copying";
    this.#startedEmpty = joining === "new" && this.#driver.core.groups.size === 0;
    await this.imports.load();
    await this.losses.review();
    await this.#lookAtDisks();
    const timer = setInterval(() => {
      void this.#lookAtDisks();
      void this.losses.review();
      if (this.#probeFailure !== undefined) void this.probeStorage();
    }, REVIEW_MS);
    timer.unref?.();
    this.#driver.onStop(() => clearInterval(timer));
  }

  async #lookAtDisks(): Promise<void> {
    await Promise.all((this.#services.storage.spaces?.() ?? []).map((space) => space.look()));
  }

  /** A daemon also knows names, and members that it has never linked with. */
  useMemberList(missing: () => readonly MissingMember[]): void {
    this.#missing = missing;
  }

  /** The most urgent first. */
  conditions(): Condition[] {
    const ofGroups = groupConditions(this.#driver.core);
    return [...this.ofNode(), ...this.losses.conditions(), ...this.#ofDisks(), ...ofGroups, ...this.#ofMembers()];
  }

  /** The start of the list, which has all that blocks readiness, and looks at no group. */
  *ofNode(watches: Iterable<LagWatch> = this.lagWatches): Generator<Condition> {
    const { clock, membership } = this.#services.members;
    const copying = describeFirstCopy(membership) ?? [...watches].map((watch) => watch.look()).find(Boolean);
    const { stall } = this.#driver.core.pipeline;
    const failure = this.#driver.core.pipeline.failure ?? this.#probeFailure;
    if (failure !== undefined) yield blocking("cannot-store", `writes do not reach the storage: ${causeOf(failure)}`);
    else if (this.#services.storage.spaces?.().some(({ isFull }) => isFull) === true)
      yield blocking("cannot-store", "writes do not reach the storage: the disk is full: only its reserve is left");
    else if (this.#services.fleet?.stats().isStalled === true)
      yield blocking("cannot-store", "reads or commits in the database make no progress");
    else if (stall.refusesWrites || (stall.isLate && copying === undefined)) yield blocking("cannot-store", STALLED);
    // A node that catches up has commits of thousands of groups, which is no fault of its disk.
    else if (this.#isProbeLate && copying === undefined)
      yield blocking("cannot-store", `the storage took more than ${PROBE_MS_MAX} ms`);
    if (clock.isWrong)
      yield blocking("clock-wrong", "the node's clock is far ahead or was reset, so it refuses writes");
    if (membership.phase === "removed") {
      const refusal = membership.refusal();
      yield {
        kind: "removed",
        message: refusal?.message ?? "this device was removed",
        blocksReadiness: refusal !== undefined,
      };
    }
    yield* this.imports.conditions();
    if (copying !== undefined) yield blocking("copying", copying);
  }

  /** Whether it expects other lasting members, and is linked with none. */
  isCutOff(): boolean {
    const { known, survey } = this.#services.members.membership;
    if (survey.sources().some(({ id }) => known.isLasting(id))) return false;
    return this.#hasNeverArrived() || this.#missing().length > 0;
  }

  /** Whether it has started without the data of its cluster, so that it may stand in the place of a lost member. */
  get mayBeReplacement(): boolean {
    return this.#startedCopying || (this.#startedEmpty && this.#services.members.membership.known.ids.size > 0);
  }

  #hasNeverArrived(): boolean {
    const { joining, approach, survey } = this.#services.members.membership;
    return joining === "new" && approach === "dials" && survey.sources().length === 0;
  }

  /** What the last probe has rejected with. */
  get probeFailure(): unknown {
    return this.#probeFailure;
  }

  /** Brings `cannot-store` up to date, because a full disk shows only at the next write. It ends in five seconds, and never rejects. */
  probeStorage(): Promise<void> {
    return (this.#probing ??= new Promise<void>((resolve) => {
      const end = (isLate: boolean, failure: unknown): void => {
        clearTimeout(timer);
        [this.#isProbeLate, this.#probeFailure] = [isLate, failure];
        resolve();
      };
      const timer = setTimeout(() => end(true, undefined), PROBE_MS_MAX);
      this.checkStorage().then(
        () => end(false, undefined),
        (error: unknown) => end(false, error),
      );
    }).finally(() => (this.#probing = undefined)));
  }

  /**
   * Rejects unless the storage takes writes. Unlike `Node.sync` it does not wait for the snapshots that are due: a busy node
   * has thousands, and new writes go ahead of them.
   */
  async checkStorage(): Promise<void> {
    const { core, storage } = this.#driver;
    this.#driver.checkOpen();
    // This tries once more.
    if (core.pipeline.failure !== undefined) await this.#driver.settled();
    await storage.sync();
    core.pipeline.check();
  }

  *#ofDisks(): Generator<Condition> {
    const shortages = (this.#services.storage.spaces?.() ?? []).flatMap(({ shortage }) => shortage ?? []);
    if (shortages.length > 0) yield { kind: "low-space", message: shortages.join("; "), blocksReadiness: false };
  }

  *#ofMembers(): Generator<Condition> {
    const missing = this.#missing();
    const count = missing.length;
    const message = `${count} ${count === 1 ? "member" : "members"} missing: ${missing.map(({ name }) => name).join(", ")}`;
    if (count > 0)
      yield { kind: "members-missing", message, blocksReadiness: false, count, peers: missing.map(({ peer }) => peer) };
    else if (this.#hasNeverArrived())
      yield { kind: "members-missing", message: `the node runs alone: ${UNREACHED}`, blocksReadiness: false };
  }

  #unreached(): MissingMember[] {
    const { stored, members } = this.#services;
    return stored === undefined ? [] : members.membership.unreached().map((peer) => ({ peer, name: peer }));
  }
}

function blocking(kind: ConditionKind, message: string): Condition {
  return { kind, message, blocksReadiness: true };
}
