// What two nodes tell each other on `/coppice/admission/2`, as JSON.
import { decodeJson, encodeJson } from "../../bytes.ts";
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
}

export function encodeGreeting(roll: AdmissionRoll, to: string, more?: Omit<Greeting, "roll">): Uint8Array {
  const entries = new Set([roll.own, roll.get(to), ...roll.entries()]);
  return encodeJson({ roll: toParts([...entries].filter((entry) => entry !== undefined))[0], ...more });
}

/** Throws for a malformed greeting. */
export function decodeGreeting(bytes: Uint8Array): Greeting {
  const told = decodeJson(bytes) as Greeting;
  return { ...told, roll: parseEntries(told.roll) };
}
