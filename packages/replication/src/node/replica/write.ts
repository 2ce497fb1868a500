import { remedyFor } from "../../core/lifecycle/full-storage.ts";
import { abortable } from "@coppice/storage/basics";
import type { AckHandle, PeerAckLevel } from "../../core/sync/consistency/acknowledgements.ts";
import type { CommitPipeline } from "../../core/lifecycle/commit-pipeline.ts";
import type { Issued } from "../../core/group/incarnation.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { ReplicationError } from "../../error.ts";
import { Acknowledged } from "./acknowledged.ts";
import { replicaToken } from "./session-token.ts";

/**
 * What a write waits for when it is awaited:
 *
 * - `memory`: nothing, it is applied;
 * - `log`: it is in this node's journal, and survives the process;
 * - `sync`: it is on this node's stable storage, and survives a power cut;
 * - `{ replicas }`: that many distinct peers that this node is linked to have applied it, with `durable` also synced it,
 *   and a member has it in its own journal; also a `"majority"` or `"all"` of the voters, or of the domain's roster.
 *
 * A write that changes nothing waits until all that its group holds has reached the level.
 */
export type AckLevel =
  | "memory"
  | "log"
  | "sync"
  | { readonly replicas: number | "majority" | "all"; readonly durable?: boolean };

/** How a write is acknowledged. */
export interface MutateOptions {
  /** The acknowledgement to wait for. Default: `log` if this node has a journal, otherwise `memory`. */
  readonly ack?: AckLevel;
  /** How long to wait for peers, in milliseconds. Default 10 000. */
  readonly timeoutMs?: number;
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** How a write reaches its acknowledgement. */
export interface Acknowledgement {
  /** Settles when the level is reached or can no longer be. Called only when somebody waits. */
  wait(): Promise<unknown>;
}

/**
 * A write that is already applied. Awaiting it waits for its acknowledgement, and yields the result of the `mutate`
 * callback. If it is not awaited, it never rejects.
 */
export class Write<Result> extends Acknowledged<Result> {
  readonly #engine: GroupEngine;
  readonly #events: readonly Issued[];
  readonly #acknowledgement: Acknowledgement | undefined;

  constructor(
    result: Result,
    engine: GroupEngine,
    events: readonly Issued[],
    acknowledgement: Acknowledgement | undefined,
  ) {
    super(result);
    this.#engine = engine;
    this.#events = events;
    this.#acknowledgement = acknowledgement;
  }

  /**
   * A session token for this write and its dependencies, for `replica.atLeast` on any node. Pass it on only after
   * awaiting the write, because no node can satisfy the token of a write that was lost in a crash.
   */
  get sessionToken(): string {
    return replicaToken(this.#engine, this.#events);
  }

  override get [Symbol.toStringTag](): string {
    return "Write";
  }

  protected override whenAcknowledged(): Promise<unknown> {
    return this.#acknowledgement?.wait() ?? Promise.resolve();
  }
}

/** Waits for the commit that holds a write. */
export class CommitAcknowledgement implements Acknowledgement {
  readonly #pipeline: CommitPipeline;
  readonly #ticket: number;
  readonly #key: string;
  readonly #signal: AbortSignal | undefined;

  constructor(pipeline: CommitPipeline, ticket: number, key: string, signal: AbortSignal | undefined) {
    this.#pipeline = pipeline;
    this.#ticket = ticket;
    this.#key = key;
    this.#signal = signal;
  }

  wait(): Promise<void> {
    const committed = new Promise<void>((resolve, reject) => {
      const failed = (cause: unknown): void => {
        const message = `the write is applied and is sent to any peers, but this node could not store it${remedyFor(cause)}`;
        reject(new ReplicationError("APPLIED_NOT_DURABLE", message, { cause }));
      };
      this.#pipeline.whenCommitted(this.#ticket, resolve, failed, this.#key);
    });
    return this.#signal === undefined ? committed : abortable(committed, this.#signal);
  }
}

/** Waits until peers have answered for a write; they are asked from the moment it is made. */
export class PeerAcknowledgement implements Acknowledgement {
  readonly #reached: Promise<unknown>;

  constructor(reached: Promise<unknown>) {
    // A write that nobody awaits never rejects.
    reached.catch(() => {});
    this.#reached = reached;
  }

  wait(): Promise<unknown> {
    return this.#reached;
  }
}

/** Names the peers that answered before a wait timed out. */
export function whoAnswered(handle: Pick<AckHandle, "answered"> | undefined): string {
  const answered = handle?.answered() ?? [];
  return answered.length === 0 ? "none answered" : `${answered.length} answered: ${answered.join(", ")}`;
}

/** Why a write was not acknowledged by peers. */
export function timedOut(
  level: Omit<PeerAckLevel, "among">,
  timeoutMs: number,
  handle: AckHandle | undefined,
): ReplicationError {
  const noun = level.replicas === 1 ? "replica" : "replicas";
  const wanted = `${level.voters ? "more" : level.replicas} ${level.durable ? "durable " : ""}${level.voters ? "voters" : noun}`;
  const undurable = handle?.undurable() ?? [];
  const others = undurable.length === 0 ? "" : `; applied, but not on stable storage, at ${undurable.join(", ")}`;
  const own = (handle?.answered().length ?? 0) < level.replicas ? "" : "; this node's storage has not responded";
  const answers = level.voters
    ? level.voters.explain(handle?.answered() ?? []) + others
    : whoAnswered(handle) + others + own;
  const message = `${wanted} wanted within ${timeoutMs} ms, ${answers}; the write stays applied`;
  return new ReplicationError("TIMEOUT", message);
}
