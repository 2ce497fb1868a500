// Delivers the backlog of a feed for as long as this node has its claim.
import { abortable } from "@coppice/storage/basics";
import type { FeedUser } from "../../node/feed.ts";
import { Backlog, type Pending } from "./backlog.ts";
import { BatchReader, type Reading } from "./batch-reader.ts";
import type { Caller, CallerEnvironment } from "./caller.ts";
import type { Captured } from "./capture.ts";
import { type JointRetryEnvironment, retryJointly } from "./joint-retry.ts";
import { Lanes } from "./lanes.ts";
import type { Ledger } from "./ledger.ts";
import { Pruner } from "./pruner.ts";
import {
  DELIVERED,
  type Delivered,
  type FeedRecord,
  type Rest,
  type UserNote,
  doubtOf,
  foldNotes,
  removal,
} from "./records.ts";
import { kindOf } from "./sink-failure.ts";
import type { UserRecord } from "./source.ts";
import { Transfer, stampOf } from "./transfer.ts";
import { UserNotes, isFolded } from "./user-notes.ts";
import { ABSENT, versionOf } from "./versions.ts";

const FOLD_AFTER_MS = 500;
const FOLDED_GROUPS = 100;
/** A rest whose keys are longer than this in all is kept only in memory. */
const STORED_KEYS_LENGTH_MAX = 100_000;

export interface DeliveryEnvironment extends CallerEnvironment {
  readonly ledger: Ledger;
  readonly caller: Caller;
  succeeded(changes: number): void;
}

type Users = ReadonlyMap<Pending, readonly FeedUser[]>;

export class Delivery {
  readonly backlog: Backlog = new Backlog();
  readonly pruner: Pruner;
  readonly #reader: BatchReader;
  readonly #environment: DeliveryEnvironment;
  readonly #notes: UserNotes;
  readonly #lanes: Lanes;
  readonly #joint: JointRetryEnvironment;

  constructor(environment: DeliveryEnvironment) {
    this.#environment = environment;
    const { name, source, ledger, sink, ended } = environment;
    this.pruner = new Pruner(environment, this.backlog);
    this.#reader = new BatchReader(environment, this.backlog);
    this.#notes = new UserNotes(name, ledger);
    this.#joint = {
      ...environment,
      backlog: this.backlog,
      committed: (keys) => this.#committed(keys),
      doubt: (keys) => this.#doubt(keys),
    };
    this.#lanes = new Lanes({
      backlog: this.backlog,
      batchSize: sink.batchSize,
      batchMs: source.batchMs,
      ended,
      attempt: (batch) => this.#attempt(batch),
    });
  }

  add(key: string, isResend = false, since?: number): void {
    if (!key.startsWith(this.#environment.sink.selection)) return;
    this.backlog.add(key, isResend, since);
    this.wake();
  }

  wake(): void {
    if (this.#environment.ledger.isComplete) this.#lanes.wake();
  }

  /** Keeps the notes of waiting groups from growing with the number of writes. */
  async fold(): Promise<void> {
    const { unfolded } = this.backlog;
    const due = [...unfolded].filter(({ since }) => performance.now() - since > FOLD_AFTER_MS);
    while (due.length > 0 && !this.#environment.ended.aborted) {
      const some = due.splice(-FOLDED_GROUPS);
      for (const pending of some) unfolded.delete(pending);
      await this.#notes.fold(some.map(({ key }) => key));
    }
  }

  async #attempt(batch: readonly Pending[]): Promise<boolean> {
    const reading = await this.#reader.read(batch);
    const { read, errors } = reading;
    const hasSucceeded = read.size > 0 ? await this.#deliver(batch, reading) : errors.size === 0;
    this.#reader.release(reading);
    for (const [pending, error] of errors) {
      await this.pruner.protect(pending, error);
      this.#fail([pending], error, true);
    }
    if (batch.length === 1) await retryJointly(this.#joint, batch[0] as Pending);
    return hasSucceeded;
  }

  /** A group leaves `read` when it returns to the backlog, or when another call takes it over. */
  async #deliver(batch: readonly Pending[], reading: Reading): Promise<boolean> {
    const { read } = reading;
    let only = read.size === 1 ? [...read][0] : undefined;
    try {
      const users = await this.#takeUsers(reading);
      only = read.size === 1 ? [...read][0] : undefined;
      if (only !== undefined && users.size > 0) await this.#sendAlone(...only, users.get(only[0]) ?? []);
      else await this.#sendTogether(batch, read, users);
      return true;
    } catch (error) {
      if (only !== undefined) {
        only[0].isSafe ||= only[1].change.isDeletion;
        await this.pruner.protect(only[0]);
      }
      this.#fail([...read.keys()], error, only !== undefined);
      return false;
    } finally {
      this.#notes.release(Array.from(read.keys(), ({ key }) => key));
    }
  }

  #fail(groups: readonly Pending[], error: unknown, wasAlone: boolean): void {
    const { caller, ended } = this.#environment;
    for (const pending of groups) {
      pending.successes = [pending.successes?.[0] ?? caller.successes, caller.successes];
      pending.isSilent = kindOf(error) === "silent";
      this.backlog.fail(pending, wasAlone);
    }
    if (!ended.aborted) this.#environment.failed(error, wasAlone ? groups[0]?.key : undefined);
  }

  /** Waits until all that was read is durable. Returns the users of each group that needs a call. */
  async #takeUsers({ read, room }: Reading): Promise<Users> {
    await this.#prepare([...read.values()]);
    await this.#committed(Array.from(read.keys(), ({ key }) => key));
    await this.#environment.source.sync();
    const notes = await this.#notes.take([...read.keys()], (pending, all) => {
      const captured = read.get(pending);
      return captured?.holds() === true ? this.#dueNotes(pending, captured, all) : [];
    });
    const all = new Map<Pending, FeedUser[]>();
    for (const [pending, { key, rows, isNews, holds, bytes }] of read) {
      const due = foldNotes((notes.get(key) ?? []).flatMap(({ body }) => body));
      const users = due.map(({ id, keys, isDeletion }) => ({ id, keys, isDeletion }));
      const userBytes = users.reduce((sum, user) => sum + rows.bytesOfUser(user), 0);
      if (holds() && (userBytes <= room || read.size === 1)) {
        room -= userBytes;
        if (isNews || users.length > 0) all.set(pending, users);
        continue;
      }
      room += bytes;
      read.delete(pending);
      this.#notes.release([key]);
      if (holds()) pending.isAlone = pending === pending.batch?.[0];
      else pending.retryAt = performance.now() + this.#environment.source.batchMs;
      this.backlog.putBack(pending, true);
    }
    return all;
  }

  async #sendAlone(pending: Pending, captured: Captured, users: readonly FeedUser[]): Promise<void> {
    const { key, holds } = captured;
    const advance = (rest: Rest): Promise<void> => this.#advance(pending, captured, rest);
    const transfer = new Transfer({ ...this.#environment, advance }, pending, captured, users);
    let outcome;
    try {
      outcome = await transfer.run();
      await this.#committed([key]);
    } finally {
      if (!holds()) await this.#doubt([key]);
    }
    if (outcome === "complete") return await this.#complete(new Map([[pending, captured]]), new Set([pending]));
    if (outcome !== "interrupted") await this.#notes.acknowledge([], [key]);
    if (transfer.refusal !== undefined) {
      pending.isSilent = kindOf(transfer.refusal.cause) === "silent";
      this.#environment.failed(transfer.refusal, key);
    }
    if (outcome === "refused") this.backlog.keepRefused(pending, transfer.refusal !== undefined);
    // The replacement itself has failed, although no row does.
    else if (outcome === "unswept" && captured.change.keys === undefined) this.backlog.fail(pending, true);
    else this.backlog.putBack(pending, false);
  }

  async #advance(pending: Pending, { key, doubts, holds, isSealed }: Captured, rest: Rest): Promise<void> {
    const { name: feed, ledger } = this.#environment;
    await this.#committed([key]);
    if (!holds()) throw new Error("it was rolled back while it was sent");
    // The keys of an encrypted group must not be stored in the clear.
    const length = [...rest.keys, ...rest.refused].reduce((sum, each) => sum + each.length, 0);
    const body = { version: "", head: -1, rest: isSealed || length > STORED_KEYS_LENGTH_MAX ? undefined : rest };
    pending.rest = rest;
    await ledger.acknowledge([{ feed, kind: DELIVERED, key, tag: "", body }, ...doubts.splice(0).map(removal)]);
  }

  async #sendTogether(batch: readonly Pending[], read: Map<Pending, Captured>, users: Users): Promise<void> {
    const { driver, sink } = this.#environment;
    const sent = [...read].filter(([pending]) => users.has(pending));
    const overtaken = new Set<string>();
    const reclaim = (): void => {
      for (const pending of read.keys())
        if (!this.backlog.reclaim(pending, batch) && read.delete(pending)) overtaken.add(pending.key);
    };
    let isAnswered = false;
    try {
      // A request that overtook another would repeat its changes under a new id.
      if (sent.length > 0 && sink.isWebhook) await this.#call(sent, users);
      else if (sent.length > 0) await this.#lanes.watch([...read.keys()], this.#call(sent, users)).finally(reclaim);
      isAnswered = true;
      // The handler may have read later writes from the node. They are stored before the acknowledgement, or were rolled back.
      await this.#committed(sent.map(([{ key }]) => key));
    } finally {
      // This call may have overwritten the work of one that overtook it, unless both have written the same.
      const isSpoilt = ({ key, change, holds }: Captured): boolean =>
        !holds() || (overtaken.has(key) && !(isAnswered && versionOf(driver.core.groups.get(key)) === change.version));
      await this.#doubt(sent.filter(([, captured]) => isSpoilt(captured)).map(([{ key }]) => key));
    }
    await this.#complete(read, new Set(sent.map(([pending]) => pending)));
  }

  async #call(sent: readonly (readonly [Pending, Captured])[], users: Users): Promise<void> {
    const { sink, ledger, caller } = this.#environment;
    const origin = { tag: "", at: 0 };
    const changes = sent.map(([pending, captured]) => {
      const { position, tag, at } = stampOf(sink, ledger, pending, captured);
      [origin.tag, origin.at] = [origin.tag + tag, Math.max(origin.at, at)];
      return captured.rows.write({ ...captured.change, position, users: users.get(pending) ?? [] }, captured.rows.keys);
    });
    await ledger.reserve();
    const groups = sent.map(([pending]) => pending);
    await caller.deliver({ groups, changes, origin, isRepeatable: true, isSuspect: false, isEmpty: false });
  }

  async #complete(read: ReadonlyMap<Pending, Captured>, called: ReadonlySet<Pending>): Promise<void> {
    const { name: feed, ledger } = this.#environment;
    const records: FeedRecord[] = [];
    for (const [pending, { key, head, isNews, change, doubts }] of read) {
      const former = ledger.delivered.get(key);
      const sent = called.has(pending) ? change.version : (former?.sent ?? former?.version);
      const body: Delivered | undefined =
        change.version === ABSENT
          ? undefined
          : { version: change.version, head, ...(sent !== change.version && { sent }) };
      if (isNews || body?.head !== former?.head || body?.version !== former?.version)
        records.push({ feed, kind: DELIVERED, key, tag: "", body });
      for (const record of doubts) records.push(removal(record));
    }
    await this.#notes.acknowledge(
      records,
      Array.from(read.keys(), ({ key }) => key),
    );
    if (called.size > 0) this.#environment.succeeded(called.size);
    for (const pending of read.keys()) this.backlog.done(pending);
  }

  async #doubt(keys: readonly string[]): Promise<void> {
    const { name, ledger } = this.#environment;
    try {
      await ledger.write(keys.map((key) => doubtOf(name, key)));
    } catch (error) {
      this.#environment.doubt(keys);
      throw error;
    }
    for (const key of keys) this.add(key);
  }

  /** Unlike `Driver.settled`, this does not wait for the snapshots of a busy node. */
  async #committed(keys: readonly string[]): Promise<void> {
    const { driver, ended } = this.#environment;
    const { core } = driver;
    const groups = keys.flatMap((key) => core.groups.get(key) ?? []);
    const journalled = groups.filter((group) => !group.isEmpty && core.durabilityOf(group) !== "snapshot");
    const ticket = Math.max(0, ...journalled.map((group) => core.ticketOf(group, false)));
    core.pipeline.check();
    await abortable(
      new Promise<void>((resolve, reject) =>
        core.pipeline.whenCommitted(ticket, () => core.pipeline.whenDeleted(resolve), reject),
      ),
      ended,
    );
    core.pipeline.check();
  }

  /** A sink may fail halfway through replacing a group. The next attempt must then be whole, even if it could name keys. */
  async #prepare(batch: readonly Captured[]): Promise<void> {
    const { name, ledger } = this.#environment;
    const whole = batch.filter(
      ({ isNews, change, doubts }) => isNews && change.keys === undefined && doubts.length === 0,
    );
    for (const { key, doubts } of whole) if (ledger.delivered.has(key)) doubts.push(doubtOf(name, key));
    await ledger.write(whole.flatMap(({ doubts }) => doubts));
  }

  /** The note of a write after the capture waits for the next change, but only once: the write may have been lost. */
  #dueNotes(pending: Pending, { change, vector }: Captured, notes: readonly UserRecord[]): UserRecord[] {
    const isLater = ({ epoch, event }: UserNote): boolean =>
      epoch > change.epoch ||
      (epoch === change.epoch && event !== undefined && vector?.covers(event.actor, event.seq) !== true);
    // A folded note would otherwise wait for as long as its users keep writing.
    const mayWait = ({ tag, body }: UserRecord): boolean =>
      !isFolded(tag) && pending.postponed?.has(tag) !== true && body.some(isLater);
    const later = new Set(notes.filter(mayWait).map(({ tag }) => tag));
    pending.postponed = later;
    if (later.size > 0) this.backlog.add(pending.key);
    return notes.filter(({ tag }) => !later.has(tag));
  }
}
