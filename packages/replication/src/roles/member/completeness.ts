// Keeps a node that lacks its data from stating that something is absent. `Membership.lacksData` says when that is.
import { UNFINISHED_IMPORT } from "@coppice/storage";
import { waitFor } from "../../basics/waiting.ts";
import type { Membership } from "../../core/membership/membership.ts";
import { isWhole } from "../../core/membership/survey.ts";
import { ReplicationError } from "../../error.ts";
import type { Driver } from "../../node/driver.ts";

/** The first copy of a small or empty cluster takes less, and should not fail the calls that come meanwhile. */
const PATIENCE_MS = 2000;

export class Completeness {
  readonly #driver: Driver;
  readonly #membership: Membership;
  readonly #startedAt = performance.now();

  constructor(driver: Driver, membership: Membership) {
    this.#driver = driver;
    this.#membership = membership;
  }

  get lacksData(): boolean {
    return this.#membership.lacksData;
  }

  /** Says what the node lacks, and what an operator can do. */
  get lack(): string | undefined {
    return this.#membership.hasUnfinishedImport ? UNFINISHED_IMPORT : describeFirstCopy(this.#membership);
  }

  /** Throws `NOT_READY` while the node lacks data. */
  check(): void {
    const { lack } = this;
    if (lack !== undefined) throw new ReplicationError("NOT_READY", lack);
  }

  /**
   * Resolves once the node has its data, or `isEnough` holds. It waits briefly, and only if no missing member or operator is
   * needed. Rejects with `NOT_READY`, `CLOSED`, or the signal's reason.
   */
  async reach(signal: AbortSignal | undefined, isEnough: () => boolean = () => false): Promise<void> {
    const [driver, membership] = [this.#driver, this.#membership];
    const isDone = (): boolean => !membership.lacksData || (!membership.hasUnfinishedImport && isEnough());
    if (isDone()) return;
    const isStarting = performance.now() - this.#startedAt < PATIENCE_MS;
    const isArriving = membership.survey.sources().length > 0 && membership.absentSources().length === 0;
    if (!membership.hasUnfinishedImport && (isStarting || isArriving)) {
      const begin = (done: () => void): (() => void) => driver.subscriptions.ticks.add(() => isDone() && done());
      await waitFor({ environment: driver, timeoutMs: PATIENCE_MS, signal, begin });
    }
    if (!isDone()) this.check();
  }

  /** Calls `fn` whenever the node finds that it lacks data, as a single node does when it joins a cluster. Returns how to stop. */
  onLack(fn: () => void): () => void {
    let lacked = this.lacksData;
    return this.#driver.subscriptions.ticks.add(() => {
      if (!lacked && this.lacksData) fn();
      lacked = this.lacksData;
    });
  }
}

/** Describes the first copy while it is incomplete. */
export function describeFirstCopy(membership: Membership): string | undefined {
  if (membership.joining !== "copying") return undefined;
  const { survey } = membership;
  const [lacking, absent] = [membership.lacking(), membership.absentSources()];
  if (!survey.isLevel)
    return `the node is catching up for the first time${lacking > 0 ? `; groups to go: ${lacking}` : ""}`;
  const incomplete = "the node's first copy is incomplete";
  const others = survey.sources().flatMap((peer) => (isWhole(peer) ? [] : peer.id));
  if (absent.length === 0 && others.length > 0)
    return `${incomplete}; it waits for ${others.join(", ")} to complete a first copy or a restore; see "coppice status" there`;
  if (absent.length === 0) return `${incomplete}; it is storing what it has fetched`;
  const lost = `remove a lost member ("coppice members remove", or forgetMember), or restart this node without it in its peers`;
  return `${incomplete}; it waits for ${absent.join(", ")}. Start the other members, or check the addresses and firewalls; ${lost}. A node that runs alone needs no peers`;
}
