// What a group may and must contain. An epoch holds its origin and the writes that were made in it, each exactly once.
import type { Finding } from "../../harness/report.ts";
import type { GroupView } from "./groups.ts";
import type { GroupHistory, Origin, Write } from "./history.ts";

/** What a reader must have by now. */
export interface Duty {
  /** Whether it must be in the newest epoch, and have its origin. Otherwise it may still wait for either. */
  readonly isComplete: boolean;
  has(write: Write): boolean;
}

/** After the faults: what was acknowledged, unless its only copy may have been rolled back. */
export const AT_THE_END: Duty = {
  isComplete: true,
  has: ({ isAcknowledged, isRolledBack, ack }) => isAcknowledged && (!isRolledBack || typeof ack === "object"),
};

/** A data directory by itself, or its backup: what it had acknowledged before a time. */
export function ownWrites(storage: string, beforeMs: number): Duty {
  return {
    isComplete: false,
    has: (write) =>
      write.storage === storage && write.isAcknowledged && !write.isRolledBack && write.endedMs < beforeMs,
  };
}

export function judgeGroup(history: GroupHistory, view: GroupView, duty: Duty): Finding[] {
  const origin = history.origins.findLast(({ epoch }) => epoch === view.epoch);
  if (origin === undefined) return [["WRONG_EPOCH", `no restore has started its epoch ${view.epoch}`]];
  const findings = [...surplus(history, view, origin, duty), ...missing(history, view, origin, duty)];
  const newest = history.origins.at(-1);
  if (duty.isComplete && origin !== newest) {
    findings.unshift(["WRONG_EPOCH", `it is in epoch ${view.epoch}, but the last restore started ${newest?.epoch}`]);
  }
  if (view.isTorn) findings.push(["TORN", "an event is only partly applied"]);
  return findings;
}

function mayBeIn(origin: Origin, write: Write): boolean {
  return write.epoch === undefined ? write.endedMs >= origin.sinceMs : write.epoch === origin.epoch;
}

function* surplus(history: GroupHistory, view: GroupView, origin: Origin, duty: Duty): Generator<Finding> {
  for (const [mark, times] of Object.entries(view.marks)) {
    const write = history.additions.get(mark);
    if (times !== 1) yield ["DOUBLED", `${mark} is there ${times} times`];
    if (origin.marks.has(mark)) continue;
    if (write === undefined) yield ["INVENTED", `nobody wrote ${mark}`];
    else if (!mayBeIn(origin, write)) yield ["NOT_RESTORED", `epoch ${origin.epoch} holds ${describe(write)}`];
  }
  for (const removal of history.removals) {
    if (removal.epoch !== origin.epoch || !duty.has(removal)) continue;
    for (const mark of removal.removed ?? []) {
      if (mark in view.marks) yield ["REVIVED", `${mark} is back after ${describe(removal)}`];
    }
  }
}

function* missing(history: GroupHistory, view: GroupView, origin: Origin, duty: Duty): Generator<Finding> {
  const isLost = (mark: string): boolean =>
    !(mark in view.marks) && !history.removalsOf(mark).some((removal) => mayBeIn(origin, removal));
  for (const mark of duty.isComplete ? origin.marks : []) {
    if (isLost(mark)) yield ["LOST", `${mark}, with which epoch ${origin.epoch} began`];
  }
  for (const write of history.additions.values()) {
    // Only a later epoch sets a write aside.
    if (!duty.has(write) || (write.epoch ?? 0) < origin.epoch) continue;
    if (write.epoch !== origin.epoch || isLost(write.mark)) yield ["LOST", describe(write)];
  }
}

export function describe({ action, mark, storage, epoch, ack, startedMs }: Write): string {
  const time = new Date(startedMs).toISOString().slice(11, 23);
  return `"${action} ${mark}" (by ${storage} at ${time}, epoch ${epoch}, ack ${JSON.stringify(ack)})`;
}
