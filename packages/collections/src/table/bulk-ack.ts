// The acknowledgement of a call that writes many rows.
import type { MutateOptions } from "@coppice/replication";
import type { TableStore } from "./store.ts";

/**
 * Every batch asks for the acknowledgement, because a server may refuse one batch of a client and accept the next. No batch
 * waits for the peers' answer to an earlier one.
 */
export class BulkAck {
  /** For the transaction of each batch. */
  readonly options: MutateOptions | undefined;
  readonly #answers: Promise<unknown>[] = [];

  /** Throws as `mutate` does for its options, before the call has read its source. */
  constructor(store: TableStore, { ack, timeoutMs, signal }: MutateOptions) {
    if (ack === undefined && timeoutMs === undefined) return;
    this.options = {
      ...(ack !== undefined && { ack }),
      ...(timeoutMs !== undefined && { timeoutMs }),
      ...(signal !== undefined && { signal }),
    };
    const [group] = store.groups;
    group?.unchanged(this.options);
  }

  /** Returns whether the write waits for peers, in which case {@link reached} awaits it. */
  defers(write: PromiseLike<unknown>): boolean {
    if (typeof this.options?.ack !== "object") return false;
    const answer = Promise.resolve(write);
    // The answer may be a failure long before `reached` is called.
    answer.catch(() => undefined);
    this.#answers.push(answer);
    return true;
  }

  /** Resolves once all batches are acknowledged. */
  async reached(): Promise<void> {
    await Promise.all(this.#answers);
  }
}
