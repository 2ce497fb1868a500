// What two nodes tell each other on `/coppice/admission/2`, as JSON.
import { decodeJson, encodeJson } from "../../bytes.ts";
import { type Entry, parseEntries, toParts } from "./entry.ts";
import type { AdmissionRoll } from "./roll.ts";

export interface Greeting {
  /** The sender's roll. The rest of a very long one follows on the link. */
  readonly roll: readonly Entry[];
  /** From the host: the joiner must discard its roll and present the invite again. From the joiner: it has done so. */
  readonly reset: boolean;
}

export function encodeGreeting(roll: AdmissionRoll, to: string, reset = false): Uint8Array {
  const entries = new Set([roll.own, roll.get(to), ...roll.entries()]);
  return encodeJson({ roll: toParts([...entries].filter((entry) => entry !== undefined))[0], reset });
}

/** Throws for a malformed greeting. */
export function decodeGreeting(bytes: Uint8Array): Greeting {
  const { roll, reset } = decodeJson(bytes) as Record<string, unknown>;
  return { roll: parseEntries(roll), reset: reset === true };
}
