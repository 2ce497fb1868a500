// What a group must contain right after a restore, before its member has met a peer.
import type { Finding } from "../../harness/report.ts";
import type { GroupView } from "./groups.ts";
import type { GroupHistory, Write } from "./history.ts";
import { describe } from "./oracle.ts";

/** `restore --at` keeps what the backup's node had stored this long before the time, whatever its timestamp is. */
const ARRIVAL_MARGIN_MS = 100;

export interface Restored {
  /** The group in the backup. */
  readonly saved: GroupView;
  /** The data directory that the backup is of. */
  readonly storage: string;
  /** The time of `--at`, if any. */
  readonly atMs: number | undefined;
}

export function judgeRestore(history: GroupHistory, view: GroupView, restored: Restored): Finding[] {
  const { saved, atMs } = restored;
  const findings = atMs === undefined ? [...judgeWhole(view, saved)] : [...judgeCut(history, view, restored, atMs)];
  const highest = Math.max(...history.origins.map(({ epoch }) => epoch));
  if (view.epoch <= highest) {
    findings.unshift(["WRONG_EPOCH", `its epoch ${view.epoch} does not override the earlier epoch ${highest}`]);
  }
  return findings;
}

function* judgeWhole(view: GroupView, saved: GroupView): Generator<Finding> {
  for (const mark of Object.keys(saved.marks))
    if (!(mark in view.marks)) yield ["LOST", `${mark}, which the backup has`];
  for (const mark of Object.keys(view.marks))
    if (!(mark in saved.marks)) yield ["NOT_RESTORED", `the backup lacks ${mark}`];
}

function* judgeCut(history: GroupHistory, view: GroupView, restored: Restored, atMs: number): Generator<Finding> {
  const { saved, storage } = restored;
  const wasStored = (write: Write): boolean =>
    write.storage === storage &&
    write.epoch === saved.epoch &&
    write.isAcknowledged &&
    write.endedMs < atMs - ARRIVAL_MARGIN_MS;
  const isEarly = (write: Write): boolean => write.stampedByMs < atMs || wasStored(write);
  // No clock is behind, so neither the timestamp of such a write nor its arrival can be before the time.
  const isLate = (write: Write): boolean => write.startedMs > atMs;

  for (const mark of new Set([...Object.keys(saved.marks), ...history.additions.keys()])) {
    if (mark in view.marks) continue;
    const write = history.additions.get(mark);
    // A mark without a write is from the first state.
    if (write === undefined) yield ["LOST", `${mark}, which the backup has`];
    else if (mark in saved.marks ? isEarly(write) : wasStored(write) && history.removalsOf(mark).every(isLate)) {
      yield ["LOST", `${describe(write)}, which is from before the time`];
    }
  }
  for (const mark of Object.keys(view.marks)) {
    const write = history.additions.get(mark);
    if (write !== undefined && isLate(write)) yield ["NOT_RESTORED", `${describe(write)} is from after the time`];
    if (!(mark in saved.marks) && history.removalsOf(mark).every(isEarly)) {
      yield ["REVIVED", `${mark} is not in the backup, and was not removed after the time`];
    }
  }
}
