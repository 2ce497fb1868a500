// Delivers the backlog of a feed for as long as this node has its claim.
import { abortable, withTimeout } from "@coppice/storage/basics";
import { Backlog, type Pending } from "./backlog.ts";
import { type Captured, type FeedEnvironment, capture } from "./capture.ts";
import { Lanes } from "./lanes.ts";
import type { Ledger } from "./ledger.ts";
import { DELIVERED, type FeedRecord, type UserNote, doubtOf, foldNotes, removal } from "./records.ts";
import type { UserRecord } from "./source.ts";
import { UserNotes, isFolded } from "./user-notes.ts";
import { ABSENT, versionOf } from "./versions.ts";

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
  readonly #lanes: Lanes;

  constructor(environment: DeliveryEnvironment) {
    this.#environment = environment;
    const { name, source, ledger, sink, ended } = environment;
    this.#notes = new UserNotes(name, ledger);
    this.#lanes = new Lanes({
      backlog: this.backlog,
      batchSize: sink.batchSize,
      batchMs: source.batchMs,
      ended,
      attempt: (batch) => this.#attempt(batch),
    });
  }

  add(key: string): void {
    if (!key.startsWith(this.#environment.sink.selection)) return;
    this.backlog.add(key);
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
    const environment = this.#environment;
    const read = new Map<Pending, Captured>();
    await Promise.all(
      batch.map(async (pending) => {
        try {
          const captured = await capture(environment, environment.ledger, pending.key, environment.ended);
          if (captured === undefined) this.backlog.done(pending);
          else read.set(pending, captured);
        } catch (error) {
          this.#fail([pending], error, true);
        }
      }),
    );
    if (read.size === 0) return false;
    const isAlone = read.size === 1;
    try {
      await this.#deliver(batch, read);
      for (const pending of read.keys()) this.backlog.done(pending);
      return true;
    } catch (error) {
      this.#fail([...read.keys()], error, isAlone);
      return false;
    } finally {
      this.#notes.release(Array.from(read.keys(), ({ key }) => key));
    }
  }

  #fail(groups: readonly Pending[], error: unknown, wasAlone: boolean): void {
    for (const pending of groups) this.backlog.fail(pending, wasAlone);
    if (!this.#environment.ended.aborted) this.#environment.failed(error, wasAlone ? groups[0]?.key : undefined);
  }

  /** Removes from `read` the groups that other calls have taken over. */
  async #deliver(batch: readonly Pending[], read: Map<Pending, Captured>): Promise<void> {
    const { name: feed, ledger, source, driver } = this.#environment;
    await this.#prepare([...read.values()]);
    const groups = Array.from(read.keys(), ({ key }) => key);
    await this.#committed(groups);
    await source.sync();
    const notes = await this.#notes.take([...read.keys()], (pending, all) => {
      const captured = read.get(pending);
      return captured?.holds() === true ? this.#dueNotes(pending, captured, all) : [];
    });
    const sent = new Map<Captured, unknown>();
    const [records, noted] = [[] as FeedRecord[], [] as string[]];
    for (const [pending, captured] of read) {
      const { key, head, isNews, change } = captured;
      if (!captured.holds()) {
        // It keeps its age, so that `prune` still waits for it.
        pending.changedAt = pending.since;
        this.backlog.add(key);
        continue;
      }
      const due = notes.get(key) ?? [];
      if (due.length > 0) noted.push(key);
      const users = foldNotes(due.flatMap(({ body }) => body)).map(({ id, keys, isDeletion }) => ({
        id,
        keys,
        isDeletion,
      }));
      if (isNews || users.length > 0) sent.set(captured, captured.complete(users));
      const body = change.version === ABSENT ? undefined : { version: change.version, head };
      if (isNews || body?.head !== ledger.delivered.get(key)?.head)
        records.push({ feed, kind: DELIVERED, key, tag: "", body });
      for (const record of captured.doubts) records.push(removal(record));
    }
    const overtaken = new Set<string>();
    const reclaim = (): void => {
      for (const pending of read.keys())
        if (!this.backlog.reclaim(pending, batch) && read.delete(pending)) overtaken.add(pending.key);
    };
    let isAnswered = false;
    try {
      if (sent.size > 0) await this.#lanes.watch([...read.keys()], this.#call(sent)).finally(reclaim);
      isAnswered = true;
      // The handler may have read later writes from the node. They are stored before the acknowledgement, or were rolled back.
      await this.#committed(groups);
    } finally {
      // This call may have overwritten the work of one that overtook it, unless both have written the same.
      const isSpoilt = ({ key, change, holds }: Captured): boolean =>
        !holds() || (overtaken.has(key) && !(isAnswered && versionOf(driver.core.groups.get(key)) === change.version));
      await this.#doubt([...sent.keys()].filter(isSpoilt).map(({ key }) => key));
    }
    await this.#notes.acknowledge(
      records.filter(({ key }) => !overtaken.has(key)),
      noted.filter((key) => !overtaken.has(key)),
    );
    this.#environment.succeeded(sent.size);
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
    const { sink, node, ended } = environment;
    ended.throwIfAborted();
    if (!environment.isClaimed()) throw new Error("this server could not renew its claim in time");
    const keys = Array.from(sent.keys(), ({ key }) => key);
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
