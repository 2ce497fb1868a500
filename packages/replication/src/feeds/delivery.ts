// Delivers the backlog of a feed for as long as this node has its claim.
import { abortable, backoffMs, nextTurn, withTimeout } from "@coppice/storage/basics";
import { pause } from "../fleet/environment.ts";
import { Backlog, type Pending } from "./backlog.ts";
import { type Captured, type FeedEnvironment, capture } from "./capture.ts";
import type { Ledger } from "./ledger.ts";
import { DELIVERED, type FeedRecord, type UserNote, doubtOf, foldNotes, removal } from "./records.ts";
import type { UserRecord } from "./source.ts";
import { UserNotes, isFolded } from "./user-notes.ts";
import { ABSENT } from "./versions.ts";

/** The longest pause between calls while all of them fail. */
const PAUSE_MS_MAX = 1000;
const FOLD_AFTER_MS = 500;
const FOLDED_GROUPS = 100;

export interface DeliveryEnvironment extends FeedEnvironment {
  readonly ledger: Ledger;
  readonly ended: AbortSignal;
  /** Whether the claim cannot have expired. */
  isClaimed(): boolean;
  succeeded(changes: number): void;
  failed(error: unknown, key?: string): void;
  /** The sink may hold anything of these groups. */
  doubt(keys: readonly string[]): void;
}

export class Delivery {
  readonly backlog: Backlog = new Backlog();
  readonly #environment: DeliveryEnvironment;
  readonly #notes: UserNotes;
  readonly #running = new Set<ReadonlySet<Pending>>();
  /** Failed batches since the last that succeeded. */
  #failures = 0;

  constructor(environment: DeliveryEnvironment) {
    this.#environment = environment;
    this.#notes = new UserNotes(environment.name, environment.source, environment.ledger);
  }

  add(key: string): void {
    if (!key.startsWith(this.#environment.sink.selection)) return;
    this.backlog.add(key);
    this.wake();
  }

  wake(): void {
    if (!this.#environment.ledger.isComplete) return;
    const { fresh, failed } = this.backlog;
    if (fresh.size > 0 && !this.#running.has(fresh)) void this.#run(fresh);
    if (failed.size > 0 && !this.#running.has(failed)) void this.#run(failed);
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

  async #run(lane: ReadonlySet<Pending>): Promise<void> {
    const { ended, sink, source } = this.#environment;
    const isFresh = lane === this.backlog.fresh;
    const size = isFresh ? sink.batchSize : 1;
    this.#running.add(lane);
    // The caller is within the core.
    await nextTurn();
    while (lane.size > 0 && !ended.aborted) {
      const startedAt = performance.now();
      const batch = isFresh ? this.backlog.takeFresh(size) : this.backlog.takeFailed();
      const hasFailed = batch.length > 0 && !(await this.#attempt(batch));
      this.wake();
      if (hasFailed) await pause(backoffMs(this.#failures++, 10, PAUSE_MS_MAX), ended);
      else if (batch.length < size || (isFresh && this.#repeats(startedAt)))
        await pause(Math.max(0, startedAt + source.batchMs - performance.now()), ended);
      else await nextTurn();
    }
    this.#running.delete(lane);
  }

  /** Whether all that waits has changed since a batch began. */
  #repeats(startedAt: number): boolean {
    return (this.backlog.fresh.values().next().value?.since ?? Infinity) >= startedAt;
  }

  async #attempt(batch: readonly Pending[]): Promise<boolean> {
    const environment = this.#environment;
    const read = new Map<Pending, Captured>();
    await Promise.all(
      batch.map(async (pending) => {
        try {
          const captured = await capture(environment, environment.ledger, pending.key, environment.ended);
          if (captured === undefined) this.backlog.done(pending);
          else read.set(pending, captured);
        } catch (error) {
          this.#fail([pending], error);
        }
      }),
    );
    if (read.size === 0) return false;
    try {
      await this.#deliver(read);
      for (const pending of read.keys()) this.backlog.done(pending);
      this.#failures = 0;
      return true;
    } catch (error) {
      this.#fail([...read.keys()], error);
      return false;
    } finally {
      this.#notes.release(Array.from(read.keys(), ({ key }) => key));
    }
  }

  #fail(batch: readonly Pending[], error: unknown): void {
    for (const pending of batch) this.backlog.fail(pending);
    if (!this.#environment.ended.aborted)
      this.#environment.failed(error, batch.length === 1 ? batch[0]?.key : undefined);
  }

  async #deliver(read: ReadonlyMap<Pending, Captured>): Promise<void> {
    const { name: feed, ledger, source } = this.#environment;
    await this.#prepare([...read.values()]);
    const groups = Array.from(read.keys(), ({ key }) => key);
    await this.#committed(groups);
    await source.sync();
    const notes = await this.#notes.take(groups);
    const sent = new Map<Captured, unknown>();
    const records: FeedRecord[] = [];
    for (const [pending, captured] of read) {
      const { key, head, isNews, change } = captured;
      if (!captured.holds()) {
        this.backlog.add(key);
        continue;
      }
      const due = this.#dueNotes(pending, captured, notes.get(key) ?? []);
      const users = foldNotes(due.flatMap(({ body }) => body)).map(({ id, keys, isDeletion }) => ({
        id,
        keys,
        isDeletion,
      }));
      if (isNews || users.length > 0) sent.set(captured, captured.complete(users));
      const body = change.version === ABSENT ? undefined : { version: change.version, head };
      if (isNews || body?.head !== ledger.delivered.get(key)?.head)
        records.push({ feed, kind: DELIVERED, key, tag: "", body });
      for (const record of [...due, ...captured.doubts]) records.push(removal(record));
    }
    try {
      if (sent.size > 0) await this.#call(sent);
      // The handler may have read later writes from the node. They are stored before the acknowledgement, or were rolled back.
      await this.#committed(groups);
    } finally {
      const spoilt = [...sent.keys()].filter(({ holds }) => !holds()).map(({ key }) => key);
      await ledger.write(spoilt.map((key) => doubtOf(feed, key)));
      for (const key of spoilt) this.backlog.add(key);
    }
    await ledger.write(records);
    for (const { key } of sent.keys()) ledger.unanswered.delete(key);
    this.#environment.succeeded(sent.size);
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
    await ledger.reserve();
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

  async #call(sent: ReadonlyMap<Captured, unknown>): Promise<void> {
    const environment = this.#environment;
    const { sink, node, ended, ledger } = environment;
    ended.throwIfAborted();
    if (!environment.isClaimed()) throw new Error("this server could not renew its claim in time");
    const keys = Array.from(sent.keys(), ({ key }) => key);
    for (const key of keys) ledger.unanswered.add(key);
    const late = (): Error => new Error(`no answer within ${sink.timeoutMs} ms (timeoutMs)`);
    await withTimeout(sink.callMs, late, [ended], (signal) => {
      const calling = (async (): Promise<unknown> => await sink.deliver([...sent.values()], node, signal))();
      const settled = (error?: unknown): void => {
        // A call that was given up may have overwritten the work of a later one.
        if (signal.aborted ? error !== signal.reason : !environment.isClaimed()) environment.doubt(keys);
      };
      calling.then(() => settled(), settled);
      return abortable(calling, signal);
    });
  }
}
