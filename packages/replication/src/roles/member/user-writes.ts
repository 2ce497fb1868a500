// The writes that a gateway makes for users: over HTTP, and from editors.
import { type AnyCrdtType, type Transaction, ValuePaths, documentPart, refreshingRows } from "@coppice/crdt";
import { type GroupId, encodeGroupId, formatGroupId } from "@coppice/storage";
import type { Group } from "../../core/directory/group.ts";
import type { Accounts, DocumentBytes } from "./accounts/accounts.ts";
import { Imports } from "./accounts/imports.ts";
import type { User } from "../../clients/access/permissions/rules.ts";
import { type Objection, type WriteGuard, type WrittenEvent, retried } from "../../clients/serving/write-guard.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { Bucket } from "../../core/peers/peer-meter.ts";
import { ReplicationError } from "../../error.ts";
import type { HeapAdmission } from "../../node/heap/heap-admission.ts";
import type { Room } from "../../node/heap/room.ts";
import type { Driver } from "../../node/driver.ts";
import { known } from "../../node/groups.ts";
import { hasLifetime } from "../../node/settings.ts";
import { Replica } from "../../node/replica/replica.ts";
import type { FeedObserver } from "./feed-observer.ts";
import type { Authors } from "./history/authors.ts";
import { reportWhenStored } from "./node-guard.ts";

type AnyReplica = Replica<unknown, unknown, unknown>;

/** A user, or the name of a token. */
export type Writer = User | string;

const NOTICES_BURST = 20;
/** The default limit of a body. A larger request is charged in full, so it can exceed a budget only once. */
const REQUEST_BYTES = 1 << 20;

/** The writes of a token are neither checked nor reported, but the history names it. Refusals throw `WRITE_REFUSED`. */
export class UserWrites {
  readonly guard: WriteGuard;
  /** The groups that keep a value from an earlier response. */
  readonly #keepValues = new WeakSet<object>();
  readonly #driver: Driver;
  readonly #feeds: FeedObserver | undefined;
  readonly #authors: Authors | undefined;
  readonly #imports: Imports;
  readonly #notices = new Bucket(1 / 1000, NOTICES_BURST);

  constructor(driver: Driver, guard: WriteGuard, feeds: FeedObserver | undefined, authors: Authors | undefined) {
    this.#authors = authors;
    this.#feeds = feeds;
    this.#driver = driver;
    this.guard = guard;
    this.#imports = new Imports(driver, () => this.accounts);
  }

  /** Undefined for a node without users. */
  get accounts(): Accounts | undefined {
    return this.guard.budgets as Accounts | undefined;
  }

  get #admission(): HeapAdmission | undefined {
    return this.#driver.core.table.admission as HeapAdmission | undefined;
  }

  /** Undefined where the heap is not watched. */
  get room(): Room | undefined {
    return this.#admission?.room;
  }

  /**
   * Calls `write` once the heap has room for a request of so many bytes, also one without a user. Rejects with `MEMORY_SHORT`.
   * Throws `WRITE_REFUSED` for a user whose own data fills the heap, because no wait would help.
   */
  withRoom<Result>(
    user: User | undefined,
    id: GroupId,
    bytes: number,
    signal: AbortSignal,
    write: () => Promise<Result>,
  ): Promise<Result> {
    const admission = this.#admission;
    if (admission?.admitsNow(bytes) !== false) return write();
    if (user !== undefined) this.#raise(user, id, this.accounts?.judgeWait(user));
    return admission.run(id, bytes, signal, write);
  }

  /** The value for a response. Throws `MEMORY_SHORT`. */
  wholeValue(replica: AnyReplica): unknown {
    const engine = Replica.host(replica).engine();
    this.#admission?.checkValue(known(this.#driver, replica.id), this.#keepValues.has(engine));
    const value = replica.value();
    if (engine.isDocument || "nesting" in replica.type) this.#keepValues.add(engine);
    return value;
  }

  /** The part of the value at a path. Builds only that part of a map or a document. Throws `MEMORY_SHORT`. */
  valueAt(replica: AnyReplica, path: readonly string[]): unknown {
    const { state } = Replica.host(replica).engine();
    const { type } = replica;
    const found =
      path.length === 0 ? undefined : (ValuePaths.of(type, state)?.find(path) ?? documentPart(type, state, path));
    if (found?.isLarge === true) this.#admission?.checkValue(known(this.#driver, replica.id));
    let value = found === undefined ? this.wholeValue(replica) : found.read();
    for (const key of found?.rest ?? path) {
      if (typeof value !== "object" || value === null || !Object.hasOwn(value, key)) return undefined;
      value = (value as Record<string, unknown>)[key];
    }
    return value;
  }

  /** Call before a group is opened for a user's write, which would create it with that type. */
  checkType(user: User | undefined, id: GroupId, typeName: string): void {
    const key = encodeGroupId(id);
    if (user !== undefined)
      this.#raise(user, id, this.guard.judgeType(key, typeName, this.#driver.core.groups.get(key)));
  }

  /**
   * Judges the operations `fn`, and then calls `write`, which must pass its argument to `replica.mutate` at once. `fn` may be
   * run and rolled back before that.
   *
   * @param refreshes whether the write of an equal row refreshes it
   */
  operate<Results, Result>(
    user: Writer | undefined,
    replica: AnyReplica,
    fn: (mutator: unknown) => Results,
    write: (prepared: (mutator: unknown) => Results) => Result,
    refreshes: boolean = this.#hasExpiringRows(replica),
  ): Result {
    if (typeof user !== "object")
      return this.#byToken(user, replica, () => write(refreshes ? (mutator) => fn(refreshingRows(mutator)) : fn));
    const { guard } = this;
    const group = known(this.#driver, replica.id);
    guard.showAccepted(group.key, group);
    const prepared = (mutator: unknown): Results =>
      fn(guard.prepare(group.key, refreshes ? refreshingRows(mutator) : mutator));
    const engine = this.#engineFor(user, replica);
    const { userGroupBytesMax, clientMessageBytesMax } = this.#driver.options.limits;
    // The mutators of a document change it for good, so its size is judged without the write.
    if (engine.isDocument) return this.edit(user, replica, 1, () => write(fn));
    const needsHearing =
      guard.covers(engine.key) ||
      engine.bytes + clientMessageBytesMax > userGroupBytesMax ||
      this.accounts?.isTight(user, engine.key, REQUEST_BYTES) === true;
    const event = needsHearing ? rehearse(engine, replica.type, prepared) : undefined;
    const objection = event && retried(() => guard.hear(user, engine, true, true).judge(event));
    // A user who may not change a row does not prolong it either, but may still repeat its write.
    if (objection !== undefined && refreshes) return this.operate(user, replica, fn, write, false);
    this.#raise(user, replica.id, objection);
    // Within the write, which may still fail before it begins.
    const charged = (mutator: unknown): Results => {
      if (event !== undefined) this.accounts?.charge(user, engine, event.delta.length, () => [event]);
      const results = prepared(mutator);
      const bytes = engine.openBytes;
      if (event === undefined && bytes > 0) this.accounts?.charge(user, engine, bytes);
      if (bytes > 0) this.accounts?.attributeOpen(user, engine);
      return results;
    };
    return guard.record(user, group, () => write(charged));
  }

  #byToken<Result>(token: string | undefined, { id }: AnyReplica, write: () => Result): Result {
    if (token === undefined || this.#authors === undefined) return write();
    return this.#authors.record({ token }, known(this.#driver, id), write);
  }

  #hasExpiringRows({ id, type }: AnyReplica): boolean {
    return type.name === "rowmap" && hasLifetime(this.#driver.options, id);
  }

  /**
   * Calls `write`, which adds so many bytes to a document, if there is room.
   *
   * @param update what `write` applies. It is charged even if it only deletes
   */
  edit<Result>(
    user: Writer | undefined,
    replica: AnyReplica,
    bytes: number,
    write: () => Result,
    update?: Uint8Array,
  ): Result {
    if (typeof user !== "object") {
      if (bytes > 0) this.#admission?.checkUpdate(replica.id, bytes);
      return this.#byToken(user, replica, write);
    }
    const engine = this.#engineFor(user, replica);
    // Changes of Automerge without `bytes` have waited for others, and were judged when they came.
    if (update !== undefined && (bytes > 0 || engine.typeName !== "automerge"))
      this.#raise(user, replica.id, this.accounts?.judgeUpdate(user, engine, update));
    if (bytes > 0 && !this.guard.sizes.hasRoom(engine, bytes)) this.#raise(user, replica.id, this.guard.full(engine));
    // An update of Yjs begins with the number of clients whose content it has. A full account must be able to delete.
    const onlyDeletes = engine.typeName === "yjs" && update?.[0] === 0 && !engine.isEmpty;
    if (bytes > 0 && !onlyDeletes) this.#raise(user, replica.id, this.accounts?.judge(user, engine, bytes));
    const charge = update && this.accounts?.chargeUpdate(user, engine, update);
    const { version } = engine;
    const result = this.guard.record(user, known(this.#driver, replica.id), write);
    if (engine.version === version) return result;
    if (update === undefined) this.accounts?.charge(user, engine, bytes);
    else charge?.();
    return result;
  }

  /**
   * Call before a write of up to so many bytes, and wait for the result if there is one; see `Budgets.review`.
   *
   * @param groupOf returns undefined for a message that adds nothing
   */
  review(user: User | undefined, bytes: number, groupOf: () => GroupId | undefined): Promise<void> | undefined {
    if (user === undefined) return undefined;
    return this.accounts?.review(user, bytes, () => {
      const id = groupOf();
      return id === undefined ? [] : [encodeGroupId(id)];
    });
  }

  /** Whether an update of a Yjs document is built in steps first. If so, it is to be applied in `write`. */
  buildsAhead(user: User | undefined, id: GroupId, update: Uint8Array, write: () => void): boolean {
    const key = encodeGroupId(id);
    const type = this.#driver.core.groups.view(key)?.typeName;
    return type !== undefined && this.#imports.build(user, { key, type }, update, write);
  }

  /** Call before a library decodes what an editor has sent. */
  checkDecoding(user: User | undefined, id: GroupId, format: DocumentBytes, bytes: Uint8Array): void {
    if (user !== undefined) this.#raise(user, id, this.accounts?.judgeDecoding(format, bytes));
  }

  /** Counts an update that waits in a document for others, and adds to `holds` what ends that. False if there is no room. */
  holdWaiting(user: User | undefined, replica: AnyReplica, update: Uint8Array, holds: (() => void)[]): boolean {
    if (user === undefined || this.accounts === undefined) return true;
    const release = this.accounts.holdWaiting(user, Replica.host(replica).engine(), update);
    if (release !== undefined) holds.push(release);
    return release !== undefined;
  }

  #engineFor(user: User, replica: AnyReplica): GroupEngine {
    this.accounts?.work(user);
    const host = Replica.host(replica);
    const engine = host.engine();
    host.checkWritable();
    this.checkType(user, replica.id, engine.typeName);
    return engine;
  }

  /** Whether the deletion of a group has to be judged, for which it must be open. */
  isChecked(user: User | undefined, id: GroupId): boolean {
    return user !== undefined && this.guard.covers(encodeGroupId(id));
  }

  checkDeletion(user: User | undefined, replica: AnyReplica): void {
    if (user !== undefined)
      this.#raise(user, replica.id, this.guard.judgeDeletion(user, Replica.host(replica).engine()));
  }

  /** Calls `remove`, and tells feeds of the deletion in the tick in which it happens, so that one commit stores both. */
  async delete(writer: Writer, id: GroupId, remove: () => Promise<void>): Promise<void> {
    const { changeListeners, groups } = this.#driver.core.table;
    const key = encodeGroupId(id);
    const [user, author] = typeof writer === "string" ? [undefined, { token: writer }] : [writer, { user: writer.id }];
    const listener = (changed: string): void => {
      if (changed !== key || groups.get(key)?.phase !== "deleted") return;
      changeListeners.delete(listener);
      const group = groups.get(key) as Group;
      if (user !== undefined) this.#feeds?.wrote(group, { user, group: group.id, keys: [], isDeletion: true });
    };
    if (this.#feeds !== undefined) changeListeners.add(listener);
    try {
      await (this.#authors?.deletingAs(author, key, remove) ?? remove());
    } finally {
      changeListeners.delete(listener);
    }
  }

  /** Reports the stored deletion of a group to the user's account and to `onWrite`. */
  deleted(user: User | undefined, id: GroupId): void {
    const group = this.#driver.core.groups.get(encodeGroupId(id));
    // The group may have been created again while its deletion was stored.
    if (user !== undefined && group?.phase === "deleted") this.accounts?.deleted(user, group.key);
    if (user !== undefined && group !== undefined && this.#driver.options.access?.onWrite !== undefined)
      reportWhenStored(this.#driver, group, { user, group: group.id, keys: [], isDeletion: true });
  }

  #raise(user: User, group: GroupId, objection: Objection | undefined): void {
    if (objection === undefined) return;
    const { reason } = objection;
    this.guard.refused(user.id, group, reason, objection.entry);
    const what = `a write of user ${JSON.stringify(user.id)} to group ${formatGroupId(group)}`;
    if (this.#notices.take(1, performance.now()))
      this.#driver.notice("WRITE_REFUSED", `refused ${what}: ${reason}`, { group, reason });
    const options = objection.isMemoryShort === true ? { cause: new ReplicationError("MEMORY_SHORT", reason) } : {};
    throw new ReplicationError("WRITE_REFUSED", reason, options);
  }
}

/** Runs `fn` and rolls it back. Returns the event that it would have made, if any. Throws what it throws. */
function rehearse(engine: GroupEngine, type: AnyCrdtType, fn: (mutator: unknown) => unknown): WrittenEvent | undefined {
  let transaction: Transaction | undefined;
  const mutator = engine.begin({ ...type, mutator: (state, given) => type.mutator(state, (transaction = given)) });
  try {
    if (transaction === undefined) throw new TypeError("the engine has not asked for a mutator");
    const { actor, seq, time, delta } = transaction;
    const start = delta.length;
    fn(mutator);
    return delta.length === start ? undefined : { actor, seq, time, delta: delta.peek(start).slice() };
  } finally {
    engine.end(false);
  }
}
