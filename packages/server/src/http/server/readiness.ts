import { type Node, ReplicationError } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import { ServerError } from "../../error.ts";
import { CatchUpWatch, type Joining, type ReadyWhen } from "../../members/catch-up-watch.ts";

/** For how long an answer serves those who send no token: anybody may ask them, and each look writes. */
const KEPT_MS = 1000;
const LOOK_MS_MAX = 5000;
/** Who has asked within this time will ask again: a load balancer. */
const PROBED_MS = 60_000;

/** Whether requests should be sent to this server. */
export class Readiness {
  readonly #internals: NodeInternals;
  readonly catchUp: CatchUpWatch;
  #kept: Promise<boolean> | undefined;
  #probedAtMs = Number.NEGATIVE_INFINITY;
  /** Set while a stop is near: whoever asks is to send nobody any more. */
  isDraining = false;

  constructor(node: Node, when: ReadyWhen, expectsPeers: boolean, joining?: Joining) {
    this.#internals = new NodeInternals(node);
    this.catchUp = new CatchUpWatch(this.#internals, when, expectsPeers, joining);
  }

  /** Whether load balancers ask, and so must be told before the server goes. */
  get isProbed(): boolean {
    return performance.now() - this.#probedAtMs < PROBED_MS;
  }

  /** Clients that repeat their writes count as load balancers do: told in time, none has to wait for the restart. */
  noteKeyedWrite(): void {
    this.#probedAtMs = performance.now();
  }

  /** Fails with the reason why not: `CLOSED`, `NOT_READY`, `STORAGE_FAILED`. */
  async check(): Promise<void> {
    if (this.isDraining) throw new ReplicationError("CLOSED", "the node is about to stop: send requests to another");
    await this.checkStorage();
    const reason = this.#reason();
    if (reason !== undefined) throw new ServerError("NOT_READY", reason);
  }

  #reason(): string | undefined {
    return this.#internals.isClockAhead
      ? "the node's clock is far ahead or was reset, so it refuses writes"
      : (this.#internals.membership.refusal()?.message ?? this.catchUp.look());
  }

  /** Fails unless writes reach the storage. */
  async checkStorage(): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<void>((resolve, reject) => {
      const error = new ServerError("NOT_READY", `the storage took more than ${LOOK_MS_MAX} ms`);
      // A node that catches up has commits of thousands of groups. That is then the reason to give, and no fault of its disk.
      timer = setTimeout(() => (this.catchUp.look() === undefined ? reject(error) : resolve()), LOOK_MS_MAX);
    });
    try {
      // The barrier is the only honest answer: a disk that is full shows at the next write and not before.
      await Promise.race([this.#internals.checkStorage(), late]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** The same for a load balancer: without a reason, and from a look of at most a second ago. */
  async probe(): Promise<boolean> {
    this.#probedAtMs = performance.now();
    this.#kept ??= this.#look();
    return (await this.#kept) && !this.isDraining && this.#reason() === undefined;
  }

  async #look(): Promise<boolean> {
    const isReady = await this.checkStorage().then(
      () => true,
      () => false,
    );
    setTimeout(() => (this.#kept = undefined), KEPT_MS).unref();
    return isReady;
  }
}
