// What the watches of ranges share: one subscription to the node, and the text of each event.
import { ReplicationError, type User } from "@coppice/replication";
import { WatchedGroups } from "@coppice/replication/internal";
import { decodeGroupKey } from "@coppice/storage";
import { type AnyReplica, type RouteContext, openReplica } from "../groups/context.ts";
import { toJson, writingJson } from "../groups/wire-json.ts";
import { jsonBytes } from "../server/json-bytes.ts";
import type { WatchEvent } from "./watch-hub.ts";

const CHECK_MS = 1000;

export interface RangeListener {
  /** Called from within the core. */
  changed(key: string): void;
  /** Called every second. */
  check(): void;
  /** The server is closing, or its users must connect again. */
  end(): void;
}

/** The fields of an event besides its content. */
export interface EventHead {
  readonly id: string;
  readonly digest: string;
  readonly cursor?: string;
}

export class RangeHub {
  readonly context: RouteContext;
  readonly groups: WatchedGroups;
  /** By the length of the range, and then by the range, so that a change takes one look-up for each length. */
  readonly #ranges = new Map<number, Map<string, Set<RangeListener>>>();
  readonly #listeners = new Set<RangeListener>();
  readonly #opened = new Map<string, Promise<AnyReplica>>();
  /** The events of the last second. */
  readonly #events = new Map<string, WeakRef<WatchEvent>>();
  #stop: (() => void) | undefined;

  constructor(context: RouteContext) {
    this.context = context;
    this.groups = new WatchedGroups(context.node);
    const endAll = (): void => this.#listeners.forEach((listener) => listener.end());
    context.closing.addEventListener("abort", endAll, { once: true });
    context.fleet?.onInterrupted(endAll);
  }

  /** Reports the changes of groups whose keys begin with `range`, until the returned function is called once. */
  listen(range: string, listener: RangeListener): () => void {
    const ranges = this.#ranges.get(range.length) ?? new Map<string, Set<RangeListener>>();
    const listeners = ranges.get(range) ?? new Set();
    this.#ranges.set(range.length, ranges.set(range, listeners.add(listener)));
    this.#listeners.add(listener);
    this.#stop ??= this.#start();
    return () => {
      listeners.delete(listener);
      this.#listeners.delete(listener);
      if (listeners.size === 0) ranges.delete(range);
      if (ranges.size === 0) this.#ranges.delete(range.length);
      if (this.#listeners.size === 0) this.#stop?.();
    };
  }

  #start(): () => void {
    const unsubscribe = this.groups.onChange((key) => {
      for (const [length, ranges] of this.#ranges)
        for (const listener of ranges.get(key.slice(0, length)) ?? []) listener.changed(key);
    });
    const timer = setInterval(() => {
      this.#events.clear();
      for (const listener of this.#listeners) listener.check();
    }, CHECK_MS).unref();
    return () => {
      unsubscribe();
      clearInterval(timer);
      this.#events.clear();
      this.#stop = undefined;
    };
  }

  /** A replica that is closed at the end of the turn, so that watched groups can be unloaded. Fails as {@link openReplica}. */
  open(key: string, user: User | undefined): Promise<AnyReplica> {
    if (user !== undefined) this.context.budgets?.opens(user, decodeGroupKey(key));
    let opening = this.#opened.get(key);
    if (opening !== undefined) return opening;
    const status = this.context.node.group(decodeGroupKey(key));
    if (status === undefined) throw new ReplicationError("GROUP_DELETED", "the group was removed");
    this.#opened.set(key, (opening = openReplica(this.context, status)));
    const close = (replica?: AnyReplica): void => {
      this.#opened.delete(key);
      replica?.close();
    };
    void opening.then(
      (replica) => setImmediate(close, replica),
      () => close(),
    );
    return opening;
  }

  /** The changes since a digest, or else the whole value; see `WatchedGroups.changesSince`. Throws `LIMIT_EXCEEDED` and `MEMORY_SHORT`. */
  eventOf(replica: AnyReplica, head: EventHead, since?: string, isResumed = false): WatchEvent {
    const name = JSON.stringify([head, since, isResumed]);
    const event = this.#events.get(name)?.deref() ?? writingJson(() => this.#write(replica, head, since, isResumed));
    this.#events.set(name, new WeakRef(event));
    return event;
  }

  #write(replica: AnyReplica, head: EventHead, since: string | undefined, isResumed: boolean): WatchEvent {
    const changes = since === undefined ? undefined : this.groups.changesSince(replica, since, isResumed);
    if (since !== undefined && changes === undefined) return this.eventOf(replica, head);
    const content =
      changes === undefined
        ? { type: replica.type.name, value: toJson(this.context.userWrites.wholeValue(replica)) }
        : { changes: changes.map((each) => ("value" in each ? { ...each, value: innerJson(each.value) } : each)) };
    this.context.budgets?.checkSize(jsonBytes(content));
    const data = JSON.stringify({ ...head, ...content });
    return { event: changes === undefined ? "value" : "change", id: head.cursor ?? head.digest, data };
  }
}

/** `undefined` has another form within a value than at its top. */
function innerJson(value: unknown): unknown {
  return (toJson([value]) as unknown[])[0];
}
