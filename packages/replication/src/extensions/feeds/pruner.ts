// Prunes the sink after a feed has started over. A group that keeps failing neither delays the prune nor loses its rows to it.
import { type GroupId, decodeGroupKey } from "@coppice/storage";
import { backoffMs } from "@coppice/storage/basics";
import type { Backlog, Pending } from "./backlog.ts";
import { type Caller, type CallerEnvironment, newOrigin } from "./caller.ts";
import type { Ledger } from "./ledger.ts";
import { LASTING_FAILURES } from "./transfer.ts";

const [RETRY_MS, RETRY_MS_MAX] = [1000, 30_000];
/** After this many failures, a group that the sink rejects even without rows counts as always failing. */
const REJECTED_FAILURES = 6;
/** More rejected groups than this suggest a failure of the sink. */
const REJECTED_MAX = 100;
/** Such a group is no part of the feed's table. */
const STRAY: ReadonlySet<unknown> = new Set(["TYPE_CONFLICT", "LAYOUT_CONFLICT"]);

interface PrunerEnvironment extends CallerEnvironment {
  readonly ledger: Ledger;
  readonly caller: Caller;
}

export class Pruner {
  failures = 0;
  readonly #environment: PrunerEnvironment;
  readonly #backlog: Backlog;
  #dueAt = 0;

  constructor(environment: PrunerEnvironment, backlog: Backlog) {
    this.#environment = environment;
    this.#backlog = backlog;
  }

  /** Raises the position of a failing group by an empty change, so that the prune leaves its rows. Never rejects. */
  async protect(pending: Pending, readError?: unknown): Promise<void> {
    const { ledger, caller, sink, driver } = this.#environment;
    if (ledger.staleBelow === undefined || pending.isSafe === true) return;
    const isStray = STRAY.has((readError as { code?: unknown } | undefined)?.code);
    pending.isSafe = sink.prune === undefined || (isStray && !ledger.delivered.has(pending.key));
    if (pending.isSafe || pending.failures < LASTING_FAILURES) return;
    const [group, epoch] = [decodeGroupKey(pending.key), driver.core.groups.get(pending.key)?.epoch ?? 1];
    // A higher position than that of its stamp would make the sink ignore the group's next attempt.
    const stamp = sink.isWebhook ? pending.stamp : undefined;
    const position = stamp?.position ?? ledger.nextPosition();
    const change = { group, epoch, version: "", position, keys: [], isDeletion: false, users: [] };
    try {
      const [changes, origin] = [[sink.read(change, undefined).write(change, [])], stamp ?? newOrigin()];
      await ledger.reserve();
      await caller.deliver({ groups: [pending], changes, origin, isRepeatable: true, isSuspect: true, isEmpty: true });
      pending.isSafe = true;
    } catch {
      // The caller reports the group's own failure.
    }
  }

  /** Waits for every group that the first scan has found, so that the sink never lacks one that exists. Never rejects. */
  async run(scannedAt: number): Promise<void> {
    const { ledger, caller, ended } = this.#environment;
    const { staleBelow } = ledger;
    if (staleBelow === undefined || performance.now() < this.#dueAt) return;
    const rejected: GroupId[] = [];
    for (const pending of this.#backlog.all.values()) {
      if (pending.since > scannedAt || (pending.failures > 0 && pending.isSafe === true)) continue;
      if (!this.#canSkip(pending, rejected.length === 0) || rejected.push(decodeGroupKey(pending.key)) > REJECTED_MAX)
        return;
    }
    this.#dueAt = Infinity;
    try {
      await caller.prune(staleBelow, rejected);
      await ledger.pruned();
      this.failures = 0;
    } catch (error) {
      this.#dueAt = performance.now() + backoffMs(this.failures++, RETRY_MS, RETRY_MS_MAX);
      if (!ended.aborted) this.#environment.failed(error);
    }
  }

  /** A sink with `sweep` spares the group. Another must never have acknowledged it, and must accept other groups. */
  #canSkip({ key, failures, successes: [first, last] = [0, 0] }: Pending, isFirst: boolean): boolean {
    const { sink, ledger } = this.#environment;
    // One group may have been the last to be sent. Several that fail with no success in between suggest an outage.
    const acceptsOthers = last > (isFirst ? 0 : first);
    return failures >= REJECTED_FAILURES && (sink.sweeps || (acceptsOthers && !ledger.delivered.has(key)));
  }
}
