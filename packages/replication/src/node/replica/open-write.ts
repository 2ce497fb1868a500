// For a layer above that mirrors a group, as a table does: writes that stay open, and the keys that others change.
import type { AnyCrdtType, Dot } from "@coppice/crdt";
import { asProvisional } from "../../clients/rebase/provisional-engine.ts";
import type { Part, RowIntent } from "../../clients/rebase/write-note.ts";
import type { Origin } from "../../core/group/changes.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { spansRestore } from "../../core/group/restored-epoch.ts";
import { writeNumber } from "../../clients/common/write-ids.ts";
import type { GroupHost } from "./group-host.ts";
import { Presence } from "./presence.ts";
import { Replica } from "./replica.ts";
import type { MutateOptions, Write } from "./write.ts";

/** If each of very many parts listed all others, the notes of a transaction would be far larger than its writes. */
const LISTED_MAX = 8;
const LARGE_EVENT_BYTES = 256 * 1024;

/**
 * Calls `fn` with the keys that change, as `subscribe` does; returns how to stop. It may not hear of an {@link OpenWrite}.
 *
 * @internal For the other packages of this project.
 */
export function watchKeys(
  replica: Replica<unknown, unknown>,
  fn: (origin: Origin, keys: ReadonlySet<string>) => void,
): () => void {
  return Replica.host(replica).watch(fn);
}

/**
 * The presence of a replica for one of several handles that share it. `until` gets the function that ends each subscription.
 *
 * @internal For the other packages of this project.
 */
export function sharedPresence(replica: Replica<unknown, unknown>, until: (stop: () => void) => () => void): Presence {
  const host = Replica.host(replica).presence();
  return new Presence({ ...host, watch: (fn) => until(host.watch(fn)) }, replica.type.messages);
}

/**
 * For a write that found nothing to change and so opened no event: checks the options, and returns what makes its
 * acknowledgement. It needs no permission. Throws `ACK_UNAVAILABLE`, `INVALID_OPTIONS` or `NO_MEMBERSHIP`.
 */
export function unchangedWrite(
  replica: Replica<unknown, unknown>,
  options?: MutateOptions,
): () => Promise<unknown> | undefined {
  const host = Replica.host(replica);
  if (options !== undefined) host.checkAck(options);
  return () => host.loaded && host.acknowledge(host.loaded, undefined, false, options);
}

/** Whether a replica has writes that a server may still refuse; undefined on a member. */
export function hasUnconfirmed(replica: Replica<unknown, unknown>): boolean | undefined {
  const engine = Replica.host(replica).engine();
  return asProvisional(engine)?.isJudged ? engine.unconfirmedFrom !== undefined : undefined;
}

/**
 * An event that stays open beyond one callback, so that those of several groups can be kept or taken back together; what is
 * committed in one turn goes into one commit of the storage. It must be ended before the code that runs gives way to any other.
 *
 * The writer must have called {@link watchKeys}. It knows what it writes, so no keys are collected unless there is another watcher.
 *
 * @internal For the other packages of this project.
 */
export class OpenWrite<Mutator> {
  readonly mutator: Mutator;
  readonly #host: GroupHost;
  readonly #engine: GroupEngine;
  readonly #options: MutateOptions | undefined;
  readonly #version: number;
  /** What `commit` has made, if it is a part for `bundle`. */
  #event: Dot | undefined;

  /** Throws as `mutate` does. `type` replaces that of the replica, so that an undo history can record the write. */
  constructor(replica: Replica<unknown, Mutator, unknown>, options?: MutateOptions, type?: AnyCrdtType) {
    const host = (this.#host = Replica.host(replica));
    const engine = (this.#engine = host.engine());
    host.checkWritable();
    if (options !== undefined) host.checkAck(options);
    this.#options = options;
    this.#version = engine.version;
    this.mutator = this.#unwatched(() => engine.begin(type ?? replica.type) as Mutator);
  }

  /** Whether a writer that can divide its work should end this event. Never on a member. */
  get isLarge(): boolean {
    // A link that breaks loses all of an event, and the next write may be large.
    if (!asProvisional(this.#engine)?.isJudged) return false;
    return this.#engine.openBytes >= Math.min(this.#engine.deltaBytesMax() / 32, LARGE_EVENT_BYTES);
  }

  get isPrechecked(): boolean {
    return this.#host.precheck !== undefined;
  }

  /** Throws `WRITE_REFUSED` if a check of `precheck` refuses the change of a row. */
  checkRow(key: string, before: unknown, after: unknown): void {
    this.#host.precheck?.row(this.#engine, key, before, after);
  }

  /** Throws `LIMIT_EXCEEDED` if a client could never send one of these writes, or all in one message if they are `bundled`. */
  static check(writes: readonly OpenWrite<unknown>[], isBundled: boolean): void {
    let bytes = 0;
    for (const write of writes) {
      const engine = asProvisional(write.#engine);
      const oversize = engine?.oversize(bytes);
      if (oversize !== undefined) throw oversize;
      if (isBundled) bytes += engine?.openMessageBytes ?? 0;
    }
  }

  /** Keeps what was written, as one event. Takes it back and throws `LIMIT_EXCEEDED` if a client could never send it. */
  commit<Result>(result: Result, isPart = false): Write<Result> {
    const engine = this.#engine;
    this.#unwatched(() => engine.end(true));
    const hasWritten = engine.version !== this.#version;
    if (hasWritten && isPart) [this.#event] = engine.latest;
    return this.#host.acknowledge(engine, result, hasWritten, this.#options);
  }

  /** Whether `commit` has made an event for `bundle`. */
  get isPart(): boolean {
    return this.#event !== undefined;
  }

  /** Whether its group was deleted since. The first writes of a reader pass into a later epoch, too, and are refused there. */
  get isDeleted(): boolean {
    const { epoch, access } = this.#host;
    const former = this.#engine.epoch;
    return epoch > former && !spansRestore(former, epoch) && (epoch % 2 === 0 || access !== "read");
  }

  /**
   * Notes that a server must accept all of these committed writes, or none. `removes`: whether a write deletes a row.
   * `deletions`: see `NO_EVENT`.
   */
  static bundle(
    writes: readonly OpenWrite<unknown>[],
    removes: (write: OpenWrite<unknown>) => boolean,
    intent: Omit<RowIntent, "removes">,
    deletions: readonly Part[] = [],
  ): void {
    const made = writes.flatMap((write) => (write.#event === undefined ? [] : { write, event: write.#event }));
    const parts = made
      .map(({ write, event }): Part => [write.#engine.key, write.#engine.epoch, writeNumber(event)])
      .concat(deletions);
    const isMove = writes.some(removes);
    for (const [index, { write, event }] of made.entries()) {
      const listed = index === 0 || parts.length <= LISTED_MAX ? parts : parts.slice(0, 1);
      asProvisional(write.#engine)?.noted(event, {
        ...(parts.length > 1 && { parts: listed }),
        ...(isMove && { removes: removes(write) }),
        ...intent,
      });
    }
  }

  /** Takes all of it back. */
  rollback(): void {
    this.#engine.end(false);
  }

  /** Runs `fn` without counting the writer among the watchers. */
  #unwatched<Result>(fn: () => Result): Result {
    this.#engine.watchers--;
    try {
      return fn();
    } finally {
      this.#engine.watchers++;
    }
  }
}
