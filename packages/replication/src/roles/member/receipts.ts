/**
 * Stores a receipt in the commit that holds its write, so that after a crash either both are there or neither.
 *
 * | field  | bytes                                                |
 * |--------|------------------------------------------------------|
 * | answer | string                                               |
 * | event  | uint epoch, actor, uint seq; absent without an event |
 */
import { Reader, Writer } from "@coppice/crdt";
import { type GroupCommit, type GroupId, type BaseGroupStorage, type Receipt, encodeGroupId } from "@coppice/storage";
import type { Core } from "../../core/core.ts";
import type { Issued } from "../../core/group/incarnation.ts";
import { ReplicationError } from "../../error.ts";
import type { Fleet } from "./fleet.ts";

/** A group without a journal gets a snapshot once so many of its receipts wait for one. */
const WAITING_MAX = 10_000;
/** The usual size of a receipt. */
const RECEIPT_BYTES = 128;

/** What a receipt says of a write. */
export interface FormerWrite {
  /** What the writer wanted kept. */
  readonly answer: string;
  /** The size of an answer that is still to be decoded. */
  readonly storedBytes?: number;
  /** Absent where the write changed nothing. */
  readonly event?: Issued & { readonly epoch: number };
}

interface WaitingReceipt extends Omit<Receipt, "body"> {
  readonly write: FormerWrite;
  /** The first commit that can hold its write. */
  readonly ticket: number;
  /** Whether the journal of a fleet has refused its write. */
  readonly isRefused: () => boolean;
}

/** The receipts of one node. */
export class Receipts {
  readonly #core: Core;
  readonly #storage: BaseGroupStorage;
  /** Not stored yet, by group key and name. Those of a failed commit stay, and go with the group's next one. */
  readonly #waiting = new Map<string, Map<string, WaitingReceipt>>();
  readonly #fleet: Fleet | undefined;

  constructor(core: Core, storage: BaseGroupStorage, fleet: Fleet | undefined) {
    this.#fleet = fleet;
    this.#core = core;
    this.#storage = storage;
  }

  /**
   * The write that was made under a name. Rejects with `ACK_UNAVAILABLE` where the storage keeps no receipts. In a fleet,
   * undefined means that this caller has claimed the name and must keep a receipt or call {@link release}; it rejects with
   * `TIMEOUT` while another request has the name.
   */
  async find(id: GroupId, name: string): Promise<FormerWrite | undefined> {
    if (this.#storage.readReceipt === undefined) {
      throw new ReplicationError("ACK_UNAVAILABLE", "idempotency keys need a storage that has readReceipt");
    }
    const { pipeline } = this.#core;
    const key = encodeGroupId(id);
    const ticket = this.#waiting.get(key)?.get(name)?.ticket;
    // A fleet may still refuse the write.
    if (ticket !== undefined && this.#fleet !== undefined)
      await new Promise<void>((resolve, reject) => pipeline.whenCommitted(ticket, resolve, reject));
    const waiting = this.#waiting.get(key)?.get(name);
    if (waiting !== undefined) return waiting.write;
    const body = await this.#storage.readReceipt(id, name);
    return body === undefined ? undefined : decodeReceipt(body);
  }

  /** Ends a request that has not written. Does nothing once its receipt is kept, or outside a fleet. */
  release(id: GroupId, name: string): void {
    if (this.#waiting.get(encodeGroupId(id))?.has(name) !== true) this.#fleet?.releaseReceipt(name);
  }

  /** Keeps a receipt of a group's latest own event. Call it right after the write, before anything is awaited. */
  keep(id: GroupId, name: string, answer: string): void {
    const group = this.#core.groups.get(encodeGroupId(id));
    const engine = group?.engine;
    const issued = engine?.issued;
    if (group === undefined || engine === undefined || issued === undefined) throw new TypeError("nothing was written");
    const waiting = this.#waiting.get(group.key) ?? new Map<string, WaitingReceipt>();
    const write = { answer, event: { actor: issued.actor, seq: issued.seq, epoch: group.epoch } };
    const { pipeline } = this.#core;
    const ticket = pipeline.ticket(false);
    const isRefused = (): boolean => this.#fleet?.refusalOf(engine, [issued]) !== undefined;
    waiting.set(name, { id, name, write, ticket, isRefused });
    this.#waiting.set(group.key, waiting);
    const dropIfRefused = (): void => {
      if (!isRefused() || !waiting.delete(name)) return;
      if (this.#waiting.get(group.key)?.size === 0) this.#waiting.delete(group.key);
      this.#fleet?.releaseReceipt(name);
    };
    if (this.#fleet !== undefined) pipeline.whenCommitted(ticket, dropIfRefused, () => {});
    if (waiting.size % WAITING_MAX === 0) this.#core.requestSnapshot(group);
  }

  /** Stores the receipt of a write that changed nothing, and so has no commit. Not `async`, which would keep `answer` in memory. */
  keepUnchanged(id: GroupId, name: string, answer: string, options?: { readonly sync: boolean }): Promise<void> {
    return this.#storage.commit({ receipts: [{ id, name, body: encode(new Writer(), { answer }) }] }, options);
  }

  /** Writes a commit with the receipts of the writes in it. */
  commit(commit: GroupCommit, sync: boolean): Promise<void> {
    return this.#waiting.size === 0 ? this.#storage.commit(commit, { sync }) : this.#commitWithReceipts(commit, sync);
  }

  async #commitWithReceipts(commit: GroupCommit, sync: boolean): Promise<void> {
    const { records = [], snapshots = [], deletions = [] } = commit;
    const keys = new Set([...records, ...snapshots, ...deletions].map(({ id }) => encodeGroupId(id)));
    const taken = [...keys].map((key) => ({ key, receipts: this.#inCommit(key) }));
    await this.#storage.commit({ ...commit, receipts: taken.flatMap(({ receipts }) => receipts) }, { sync });
    for (const { key, receipts } of taken) {
      const waiting = this.#waiting.get(key);
      for (const { name } of receipts) waiting?.delete(name);
      if (waiting?.size === 0) this.#waiting.delete(key);
    }
  }

  /** Writes that were made while the commit's snapshots were encoded belong to the next one. */
  #inCommit(key: string): Receipt[] {
    const next = this.#core.pipeline.ticket(false);
    const waiting = [...(this.#waiting.get(key)?.values() ?? [])];
    // One buffer for each receipt would cost more than its encoding.
    const writer = new Writer(waiting.length * RECEIPT_BYTES);
    return waiting
      .filter(({ ticket, isRefused }) => ticket < next && !isRefused())
      .map(({ id, name, write }) => ({ id, name, body: encode(writer, write) }));
  }
}

/** Appends a receipt, and returns its bytes. */
function encode(writer: Writer, { answer, event }: FormerWrite): Uint8Array {
  const start = writer.length;
  writer.string(answer);
  if (event !== undefined) {
    writer.uint(event.epoch);
    writer.actor(event.actor);
    writer.uint(event.seq);
  }
  return writer.peek(start);
}

/** The answer is decoded at each use: receipts that are read together may not fit into the heap together. */
export function decodeReceipt(body: Uint8Array): FormerWrite {
  const reader = new Reader(body);
  return {
    storedBytes: reader.bytes().length,
    get answer() {
      return new Reader(body).string();
    },
    ...(reader.left > 0 && { event: { epoch: reader.uint(), actor: reader.actor(), seq: reader.uint() } }),
  };
}
