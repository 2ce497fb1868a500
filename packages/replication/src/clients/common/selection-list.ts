/** A sorted list of selections as bytes: of each, `uint` characters shared with the one before, `string` the rest. */
import { Reader, Writer, malformed } from "@coppice/crdt";
import { hashText } from "@coppice/storage";

/** Characters of all selections in a list, with a separator after each. */
export const LIST_LENGTH_MAX: number = 128 * 1024;

/** The list as one text. No selection contains a space. */
export function listText(sorted: readonly string[]): string {
  return sorted.join(" ");
}

/** 53 bits that stand for the text of a list. */
export function listHash(text: string): number {
  const [high, low] = hashText(text);
  return (high >>> 11) * 2 ** 32 + low;
}

export function encodeList(sorted: readonly string[]): Uint8Array {
  const writer = new Writer();
  let former = "";
  for (const selection of sorted) {
    let shared = 0;
    while (shared < former.length && former[shared] === selection[shared]) shared++;
    writer.uint(shared);
    writer.string(selection.slice(shared));
    former = selection;
  }
  return writer.take();
}

/** Throws `CrdtError` `MALFORMED`. */
export function decodeList(bytes: Uint8Array): string[] {
  const sorted: string[] = [];
  const reader = new Reader(bytes);
  for (let length = 0; reader.left > 0;) {
    const former = sorted.at(-1) ?? "";
    const selection = former.slice(0, reader.uintMax(former.length, "a shared part")) + reader.string();
    length += selection.length + 1;
    if (selection <= former || length > LIST_LENGTH_MAX) throw malformed("selections are not sorted, or too many");
    sorted.push(selection);
  }
  return sorted;
}
