// Everything that brings the state of a group into memory asks here first, and waits if the heap has no room.
import { type GroupId, formatGroupId } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import type { Group } from "../../core/directory/group.ts";
import type { Load, LoadAdmission } from "../../core/lifecycle/load-admission.ts";
import type { Steps } from "../../core/steps.ts";
import { ReplicationError, closed } from "../../error.ts";
import type { Driver } from "../driver.ts";
import { HeldMessages } from "./held-messages.ts";
import { EXPANSION, type Room, room as threadRoom } from "./room.ts";

/** A load is refused after so long in which none before it was admitted. A request to a fleet would blame the database after 10 s. */
const WAIT_MS = 8000;
/** For so long, a load lets idle groups store their checkpoints, and other large work end. */
const PATIENCE_MS = 1000;
const LOOK_MS = 5;
/** Other work gets a turn this often. */
const SLICE_MS = 20;
const NOTICE_MS = 10_000;
/** The estimate for a large state is capped at this part of the heap, because text and bytes take far less than it says. */
const ESTIMATE_PART_MAX = 1 / 2;
/** Such a state is decoded for as long as this part is free. */
const STEP_PART = 1 / 32;
/** What a value takes, as a part of its state. That of a plain map shares its content with the state, and a later one with the first. */
const VALUE_PARTS = { shared: 1 / 4, built: 1 };

export class HeapAdmission implements LoadAdmission {
  readonly messages: HeldMessages;
  readonly #driver: Driver;
  readonly #room: Room;
  /** In order of arrival, each with the time at which it came or last moved up. */
  readonly #waiting = new Map<Load, number>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #noticedAt = -Infinity;

  constructor(driver: Driver, room: Room) {
    this.#driver = driver;
    this.#room = room;
    this.messages = new HeldMessages(driver, this);
  }

  get room(): Room {
    return this.#room;
  }

  /** From here on, the idle groups of this node give way to any load in the thread. */
  start(): void {
    const { core, onStop } = this.#driver;
    this.#room.cores.add(core);
    onStop(() => {
      this.#room.cores.delete(core);
      clearTimeout(this.#timer);
      for (const load of this.#waiting.keys()) load.refuse(closed());
      this.#waiting.clear();
    });
  }

  /** Makes room after writes that could not wait for it, such as the program's own. */
  trim(): void {
    this.#room.trim();
  }

  admitsNow(bytes: number, leastBytes = 0): boolean {
    return !this.#awaitsSteps(bytes) && this.#room.fits(Math.max(leastBytes, this.#estimate(bytes)), { canWait: true });
  }

  admit(load: Load): void {
    if (this.admitsNow(load.bytes, load.leastBytes)) return load.run();
    if (this.#driver.isStopped) return load.refuse(closed());
    this.#waiting.set(load, performance.now());
    this.#timer ??= setTimeout(() => this.#look());
  }

  /** Calls `work` at the moment of its admission, so that nothing else takes the room. Rejects with `MEMORY_SHORT`. */
  run<Result>(
    id: GroupId,
    bytes: number,
    signal: AbortSignal | undefined,
    work: () => Result | Promise<Result>,
  ): Promise<Result> {
    return new Promise((resolve, refuse) => {
      const attempt = async (): Promise<Result> => (checkAborted(signal), work());
      // It has no steps, so it need not wait for those of others.
      if (this.#room.fits(this.#estimate(bytes), { canWait: true })) return resolve(attempt());
      this.admit({ id, bytes, isWanted: () => signal?.aborted !== true, run: () => resolve(attempt()), refuse });
    });
  }

  /** For an update that cannot wait, and that no account is judged for. Throws `MEMORY_SHORT`. */
  checkUpdate(id: GroupId, bytes: number): void {
    if (!this.#room.fits(Math.min(this.#estimate(bytes), this.#stepBytes))) throw this.#refusal(id);
  }

  checkValue(group: Group, isKept = false): void {
    const { bytes = 0, typeName } = group.engine ?? {};
    if (this.#room.isAmple(EXPANSION * bytes)) return;
    this.#room.spare(group);
    const part = isKept || typeName === "lwwmap" ? VALUE_PARTS.shared : VALUE_PARTS.built;
    // The state is at most all that the heap holds. The first attempt may collect, and so lower that bound.
    const fits = (): boolean =>
      this.#room.fits(Math.min(EXPANSION * bytes, part * this.#room.heap.usedBytes()), { usesReserve: true });
    if (!fits() && !fits()) throw this.#refusal(group.id);
  }

  activated(group: Group): void {
    this.#room.spare(group);
  }

  *watch<Result>(id: GroupId, decoding: Steps<Result>): Steps<Result> {
    for (let step = decoding.next(); ; step = decoding.next()) {
      if (step.done === true) return step.value;
      yield;
      if (this.#room.fits(this.#stepBytes, { usesReserve: true })) continue;
      this.#room.abandoned();
      throw this.#refusal(id);
    }
  }

  #estimate(bytes: number): number {
    return Math.min(EXPANSION * bytes, ESTIMATE_PART_MAX * this.#room.heap.bytesMax);
  }

  get #stepBytes(): number {
    return STEP_PART * this.#room.heap.bytesMax;
  }

  /** Many large states that have each made one step could fill the heap, and then none of them could end. */
  #awaitsSteps(bytes: number): boolean {
    const { core, options } = this.#driver;
    return bytes > options.limits.stepBytesMax && !core.steps.isEmpty && !this.#room.isAmple(this.#estimate(Infinity));
  }

  #look(): void {
    const startedAt = performance.now();
    let hasMoved = false;
    // What is at least as large as a load that does not fit need not be tried.
    let failedBytes = Infinity;
    for (const [load, movedAt] of this.#waiting) {
      const since = hasMoved ? performance.now() : movedAt;
      this.#waiting.set(load, since);
      if (hasMoved && since - startedAt > SLICE_MS) continue;
      const waitedMs = startedAt - since;
      if (!load.isWanted() || (load.bytes < failedBytes && this.#fitsAfter(load, waitedMs))) {
        this.#waiting.delete(load);
        load.run();
        hasMoved = true;
      } else if (waitedMs >= (load.waitMs ?? WAIT_MS)) {
        this.#waiting.delete(load);
        load.refuse(this.#refusal(load.id));
      } else failedBytes = Math.min(failedBytes, load.bytes);
    }
    this.#timer = this.#waiting.size === 0 ? undefined : setTimeout(() => this.#look(), hasMoved ? 0 : LOOK_MS);
  }

  #fitsAfter({ bytes, leastBytes = 0, waitMs = WAIT_MS }: Load, waitedMs: number): boolean {
    if (waitedMs < waitMs && this.#awaitsSteps(bytes)) return false;
    const canWait = waitedMs < Math.min(PATIENCE_MS, waitMs);
    const [estimate, least] = [Math.max(leastBytes, this.#estimate(bytes)), Math.max(leastBytes, this.#stepBytes)];
    if (this.#room.fits(estimate, { canWait })) return true;
    // An estimate is no reason to refuse. Once nothing else is about to make room, one large state at a time is tried.
    const isQuiet = waitedMs > 0 && this.#driver.core.pipeline.isIdle;
    if (!isQuiet && canWait) return false;
    // The reserve is for open groups. If the program's own data fills the heap instead, no wait would help.
    return this.#room.fits(Math.min(estimate, least), { canWait, usesReserve: this.#room.hasFewGroups() });
  }

  #refusal(id: GroupId): ReplicationError {
    const [used, max] = [this.#room.heap.liveBytes, this.#room.heap.bytesMax].map((bytes) =>
      Math.round(bytes / 2 ** 20),
    );
    const remedy = "close groups that are not needed and try again, or raise --max-old-space-size";
    const message = `group ${formatGroupId(id)} does not fit into memory: ${used} of the heap's ${max} MiB are in use; ${remedy}`;
    if (performance.now() - this.#noticedAt >= NOTICE_MS) {
      this.#noticedAt = performance.now();
      this.#driver.notice("MEMORY_SHORT", message, { group: id });
    }
    // A stack trace refers to its callers. The group keeps the error, and would so keep the abandoned state.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    const error = new ReplicationError("MEMORY_SHORT", message);
    Error.stackTraceLimit = stackTraceLimit;
    return error;
  }
}

/** Undefined in a browser. */
export function createAdmission(driver: Driver): HeapAdmission | undefined {
  return new HeapAdmission(driver, threadRoom);
}
