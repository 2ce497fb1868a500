// Tells the readable copies of encrypted groups from the other states that are set aside; see `extensions/keys/readable-copies.ts`.
import { type SetAsideState, encodeGroupId } from "@coppice/storage";
import type { Groups } from "../../core/directory/group-directory.ts";

/** The serials of copies are from this up to its double. Other states have a count, 32 bits of a digest, or a date. */
export const FIRST_SERIAL: number = 2 ** 33;
/** From here on, they are of copies that the device has not tried to read, for lack of their type. */
export const FIRST_UNREAD_SERIAL: number = 1.5 * FIRST_SERIAL;

type StateName = Pick<SetAsideState, "id" | "epoch" | "serial">;

export function isCopy({ serial = 0 }: Pick<StateName, "serial">): boolean {
  return Math.floor(serial / FIRST_SERIAL) === 1;
}

/**
 * Whether the device shows a state until it gets a key. A copy of an earlier epoch belongs to what a deletion has spared, which is among
 * `others`. If nothing was, the copy goes once the deletion is final, and is no conflict meanwhile.
 */
export function awaitsKey(groups: Groups, state: StateName, others?: () => Iterable<StateName>): boolean {
  if (!isCopy(state)) return false;
  const key = encodeGroupId(state.id);
  const present = groups.view(key)?.epoch;
  if (present !== state.epoch + 1 || others === undefined) return present === state.epoch;
  return ![...others()].some(
    (other) => !isCopy(other) && other.epoch === state.epoch && encodeGroupId(other.id) === key,
  );
}
