// What the number of an epoch says about a restore; see `EpochClock` in the storage package.
import { CLOCK_EPOCH_MS } from "@coppice/crdt";

/** The seconds from 2024 to the middle of 2025. Deletions alone never get so far. */
const CLOCK_EPOCHS_FROM = 5e7;

/** Whether a restore has started this epoch. Every second re-creation of a restored group passes for one, too. */
export function isRestoredEpoch(epoch: number): boolean {
  return epoch > CLOCK_EPOCHS_FROM && epoch % 4 === 1;
}

/** Whether a restore may lie between two epochs of a group. One that deletes the group skips a restored epoch. */
export function spansRestore(from: number, to: number): boolean {
  return to > CLOCK_EPOCHS_FROM && to - ((to - 1) % 4) > from;
}

/** The time of that restore, in Unix milliseconds; 0 without one. */
export function restoredAt(epoch: number): number {
  return isRestoredEpoch(epoch) ? CLOCK_EPOCH_MS + 1000 * epoch : 0;
}
