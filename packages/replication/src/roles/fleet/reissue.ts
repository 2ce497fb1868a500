// Carries a server's own uncommitted events into a state that lacks what they followed.
import { type Dot, type HybridTime, type RebaseContext, rebaserOf, writeNoOp } from "@coppice/crdt";
import { GroupTransaction } from "../../core/events/group-transaction.ts";
import { RunBuilder } from "../../core/events/run-builder.ts";
import { RunCollector, type RunEvent, eventsOf } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import type { GroupEngine } from "../../core/group/engine.ts";

/**
 * Unlike a client's rebase, this keeps each event's actor and sequence number, which session tokens and receipts name. That is
 * safe because no such event has left the server. So no event can follow one that is left out.
 */
export class Reissue {
  /** Whether an own event was left out. */
  hasRejected = false;
  readonly #engine: GroupEngine;
  readonly #context: RebaseContext<unknown>;
  readonly #transaction = new GroupTransaction(new RunBuilder());
  readonly #omittedTimes = new Set<HybridTime>();
  /** An event does not list what the former events of its actor have followed. */
  #isRewriting = false;

  constructor(former: GroupEngine, engine: GroupEngine) {
    this.#engine = engine;
    const transaction = this.#transaction;
    const isHeld = ({ actor, seq }: Dot): boolean =>
      engine.vector.covers(actor, seq) || (actor === transaction.actor && seq === transaction.seq);
    this.#context = {
      former: former.state,
      formerVector: former.vector,
      shift: undefined,
      refusedTimes: this.#omittedTimes,
      originOf: (event) => event,
      successorOf: (event) => (isHeld(event) ? event : undefined),
      isLost: (event) => !isHeld(event) && !former.incarnation.isOwn(event.actor),
    };
  }

  /** A client's run is left out. */
  omit(run: Run): void {
    for (const { actor, seq, time } of eventsOf(run))
      if (!this.#engine.vector.covers(actor, seq)) this.#omittedTimes.add(time);
  }

  /** Applies an own run as far as possible, and returns the runs that have taken its place. */
  take(run: Run, mayRewrite: boolean): Run[] {
    if (this.#engine.vector.covers(run.actor, run.lastSeq)) return [run];
    if (!this.#isRewriting && !this.hasRejected && this.#engine.adopt(run, true)) return [run];
    this.#isRewriting = true;
    this.hasRejected ||= !mayRewrite;
    const runs: Run[] = [];
    for (const event of eventsOf(run)) {
      const next = this.hasRejected ? undefined : this.#rewrite(event);
      if (next !== undefined && this.#engine.adopt(next, true)) runs.push(next);
      else this.hasRejected = true;
    }
    return runs;
  }

  /** Leaves the state unchanged. */
  #rewrite(event: RunEvent): Run | undefined {
    const { type, state, latest, isDocument } = this.#engine;
    const rebaser = rebaserOf(type);
    // The rewrite is taken back below, which only the built-in types support.
    if (rebaser === undefined || isDocument || type.encryption !== undefined) return undefined;
    const transaction = this.#transaction;
    transaction.time = event.time;
    transaction.start(event.actor, event.seq, undefined);
    try {
      if (!rebaser.rewrite(state, event.delta, event, transaction, this.#context)) return undefined;
      if (!transaction.hasWritten) writeNoOp(type, state, transaction);
      if (!transaction.hasWritten) return undefined;
      const collector = new RunCollector(Number.POSITIVE_INFINITY);
      const dependencies = latest.filter(({ actor }) => actor !== event.actor);
      collector.add({ ...event, delta: transaction.delta.peek(), dependencies });
      return collector.take()[0];
    } catch (error) {
      // A counter may have no room left on the new state.
      if (error instanceof RangeError) return undefined;
      throw error;
    } finally {
      transaction.rollback();
    }
  }
}
