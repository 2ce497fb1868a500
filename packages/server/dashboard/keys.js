// The keys of a table's rows. `ordered-text.ts` of the collections defines how they are stored.
import { count, ends, plain } from "./format.js";

const KEYS_SHOWN = 8;

/** The last part is not escaped, so without the table's definition a `\0` in it cannot be told from the end of a part. */
export function keyParts(stored) {
  return stored.split("\0").map((part, index, all) => keyPart(part, index === all.length - 1));
}

/** A key as a program writes it. */
export function keyText(stored) {
  const texts = keyParts(stored).map((part) => JSON.stringify(part));
  return texts.length === 1 ? texts[0] : `[${texts.join(", ")}]`;
}

/** The first of `total` keys or paths of any group. Only those of a table have control characters. */
export function someKeys(keys, total) {
  const shown = keys.slice(0, KEYS_SHOWN).map((key) => ends(/\p{Cc}/u.test(key) ? keyText(key) : key, 40, 10));
  return plain(shown.join(", ")) + (total > shown.length ? ` and ${count(total - shown.length)} more` : "");
}

function keyPart(text, isLast) {
  if (text[0] === "\x05" && /^[0-o]{1,11}$/.test(text.slice(1))) {
    let digits = 0n;
    for (const digit of text.slice(1).padEnd(11, "0")) digits = (digits << 6n) | BigInt(digit.charCodeAt(0) - 0x30);
    const [ordered, bits] = [digits >> 2n, new DataView(new ArrayBuffer(8))];
    bits.setBigUint64(0, ordered >= 1n << 63n ? ordered - (1n << 63n) : BigInt.asUintN(64, ~ordered));
    return bits.getFloat64(0);
  }
  // oxlint-disable-next-line no-control-regex -- these are the escapes
  const whole = isLast ? text : text.replaceAll(/\x01[\x01\x02]/g, (pair) => (pair[1] === "\x01" ? "\0" : "\x01"));
  return whole.startsWith("\t") ? whole.slice(1) : whole;
}
