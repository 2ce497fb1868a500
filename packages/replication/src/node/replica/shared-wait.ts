// The writes of one run are stored, sent and confirmed together, so those that ask for the same share one wait for peers.
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Issued } from "../../core/group/incarnation.ts";
import type { AckHandle } from "../../core/sync/consistency/acknowledgements.ts";
import type { AckLevel, Acknowledgement, MutateOptions } from "./write.ts";

type PeerLevel = Exclude<AckLevel, string>;

/** A run stays open during a commit, which may take long. The timeout of a write that joins ends early by this much at most. */
const JOIN_MS = 2;

/** The latest wait in each group. */
export const sharedWaits: WeakMap<GroupEngine, SharedWait> = new WeakMap();

export class SharedWait {
  readonly acknowledgement: Acknowledgement;
  readonly #handle: AckHandle | undefined;
  readonly #asked: Readonly<Record<keyof PeerLevel | "timeoutMs" | "signal", unknown>>;
  readonly #joinsUntil = performance.now() + JOIN_MS;

  /** It copies the options, because a caller may change its object for the next write. */
  constructor(acknowledgement: Acknowledgement, handle: AckHandle | undefined, options: MutateOptions) {
    const { replicas, durable } = options.ack as PeerLevel;
    this.acknowledgement = acknowledgement;
    this.#handle = handle;
    this.#asked = { replicas, durable, timeoutMs: options.timeoutMs, signal: options.signal };
  }

  /** For the next event of the same run. Returns whether the wait now covers it. */
  join(event: Issued, { ack, timeoutMs, signal }: MutateOptions): boolean {
    const [{ replicas, durable }, asked] = [ack as PeerLevel, this.#asked];
    if (replicas !== asked.replicas || durable !== asked.durable || performance.now() > this.#joinsUntil) return false;
    return timeoutMs === asked.timeoutMs && signal === asked.signal && this.#handle?.extend?.(event) === true;
  }
}
