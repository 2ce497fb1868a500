// What two nodes tell each other on `/coppice/admission/2`, as JSON.
import { decodeJson, encodeJson } from "../../../basics/bytes.ts";
import { type Entry, parseEntries, toParts } from "./entry.ts";
import type { AdmissionRoll } from "./roll.ts";

export interface Greeting {
  /** The sender's roll. The rest of a very long one follows on the link. */
  readonly roll: readonly Entry[];
  /** From the host: the joiner must discard its roll and present the invite again. From the joiner: it has done so. */
  readonly reset?: boolean;
  /** From a joiner that has removed the host: it wants `made` and `now` first, and presents the invite again. */
  readonly asks?: boolean;
  /** When the invite was made, and the present time, by the host's clock. */
  readonly made?: number | undefined;
  readonly now?: number;
  /** The sender's; see `passes.ts`. */
  readonly passes?: string;
  /** From a device that was refused: it understands an answer with `isRemoved`. */
  readonly asksWhy?: boolean;
  /** The host refuses the device because of a removal. The roll is then empty. */
  readonly isRemoved?: boolean;
  /** The `at` of that removal, if it is a ban. */
  readonly bannedAt?: number | undefined;
}

export function encodeGreeting(roll: AdmissionRoll, to: string, more?: Omit<Greeting, "roll">): Uint8Array {
  const entries = new Set([roll.own, roll.get(to), ...roll.sharedEntries()]);
  return encodeJson({
    roll: toParts([...entries].filter((entry) => entry !== undefined))[0],
    passes: roll.passes,
    ...more,
  });
}

/** What a device says about itself in a greeting. */
export function ownEntryIn(told: Greeting | undefined, sender: string): Entry | undefined {
  return told?.roll.find(({ peer }) => peer === sender);
}

/** The answer to a refused device, if the reason is a removal that the device has not undone elsewhere. */
export function explainRefusal(roll: AdmissionRoll, peer: string, told: Greeting): Uint8Array | undefined {
  const undone = ownEntryIn(told, peer)?.removals ?? [];
  const { isRemoved = false, isBanned, removals, at = 0 } = roll.get(peer) ?? {};
  const hasReturned = (ownEntryIn(told, peer)?.at ?? 0) > at && (removals ?? []).every((id) => undone.includes(id));
  const isOut = (isRemoved || roll.isFormerCopy(peer, told.passes)) && !hasReturned;
  return isOut && told.asksWhy === true
    ? encodeJson({ roll: [], isRemoved: true, bannedAt: isBanned && at })
    : undefined;
}

/** Throws for a malformed greeting. */
export function decodeGreeting(bytes: Uint8Array): Greeting {
  const told = decodeJson(bytes) as Greeting;
  return { ...told, roll: parseEntries(told.roll) };
}
