/**
 * Copies of a device's storage share its peer id, so pairing one copy after a removal would admit all of them. A returning
 * device therefore draws a secret, its *pass*. Its entry holds the hash of the pass, the *lock*. Members refuse each hello and
 * greeting of that peer id that lacks the pass.
 */
import { bytesToHex, randomBytes, sha256, utf8ToBytes } from "../../../basics/bytes.ts";

/** A device also shows its former passes, for members that have missed its latest return. */
const PASSES_MAX = 8;

function lockOf(pass: string): string {
  return bytesToHex(sha256(utf8ToBytes(pass)));
}

/** Adds a pass to a list, which is separated by spaces. */
export function addPass(
  former: string | undefined,
  pass: string = bytesToHex(randomBytes(16)),
): { readonly passes: string; readonly lock: string } {
  return { passes: [pass, ...(former?.split(" ", PASSES_MAX - 1) ?? [])].join(" "), lock: lockOf(pass) };
}

export function opensLock(passes: unknown, lock: string): boolean {
  return typeof passes === "string" && passes.split(" ", PASSES_MAX).some((pass) => lockOf(pass) === lock);
}
