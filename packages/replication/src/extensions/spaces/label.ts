/**
 * The label of a device in the roll of a space says whose device it is.
 *
 * | characters | field    | holds                                                                                              |
 * |------------|----------|----------------------------------------------------------------------------------------------------|
 * | 16         | `person` | a random id                                                                                        |
 * | 8          | `life`   | the start of its key among its owner's devices, which changes when it leaves them or returns there |
 * | 1          | `end`    | why it was removed; see `End`                                                                      |
 * | up to 70   | `name`   | the person's name                                                                                  |
 */
import { bytesToHex, randomBytes } from "../../basics/bytes.ts";
import { type Entry, labelOf } from "../../transports/libp2p/pairing/entry.ts";
import type { AdmissionRoll } from "../../transports/libp2p/pairing/roll.ts";
import { invalid } from "../../basics/option-checks.ts";

/** A removed device with `none` was excluded: the roll has removed it together with the device through which it entered. */
export const End = { none: "-", person: "p", device: "d" } as const;

export interface Label {
  readonly person: string;
  readonly life: string;
  readonly end: string;
  readonly name: string;
}

const NAME_LENGTH_MAX = 70;

export function parseLabel(text: string = ""): Label {
  return { person: text.slice(0, 16), life: text.slice(16, 24), end: text.slice(24, 25), name: text.slice(25) };
}

export function relabel(text: string, change: Partial<Label>): string {
  const { person, life, end, name } = { ...parseLabel(text), ...change };
  return person + life + end + name;
}

export function newLabel(name: string): string {
  return relabel("", { person: bytesToHex(randomBytes(8)), life: lifeOf(), end: End.none, name: checkName(name) });
}

/** @param paired the device's entry among its owner's devices */
export function lifeOf(paired?: Pick<Entry, "key">): string {
  return (paired?.key ?? "").padEnd(8, "?").slice(0, 8);
}

/** Whether a device has had that life among the devices of a roll. Their vouchers have its former keys. */
export function isKnownLife(paired: AdmissionRoll, peer: string, life: string): boolean {
  if (paired.get(peer) === undefined) return false;
  const vouched = [paired.own, ...paired.entries()]
    .flatMap((entry) => entry?.vouchers ?? [])
    .map((text) => text.split(" "));
  const keys = [paired.get(peer)?.key, ...vouched.map(([guest, , key]) => (guest === peer ? key : undefined))];
  return keys.some((key) => key !== undefined && lifeOf({ key }) === life);
}

/** Returns the name as a roll stores it. */
export function checkName(name: string): string {
  if (typeof name === "string" && name.length <= NAME_LENGTH_MAX) return labelOf(name);
  throw invalid(`a name must be a string of at most ${NAME_LENGTH_MAX} characters`);
}
