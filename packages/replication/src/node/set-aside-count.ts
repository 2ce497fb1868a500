// Counts the states that are set aside as a user sees them: all groups of an attachment are one file.
import { decodeGroupKey, encodeGroupId } from "@coppice/storage";
import { fileOfPart } from "../core/directory/file-parts.ts";

/** @param keys a group once for each of its states */
export function countSetAside(
  keys: readonly string[],
  covers: (key: string) => boolean,
  groups: { has(key: string): boolean },
): number {
  const all = new Set(keys);
  // An index that the user may not read is left only as a state.
  const known = { has: (key: string): boolean => all.has(key) || groups.has(key) };
  const [files, indexes, others] = [new Set<string>(), new Set<string>(), [] as string[]];
  for (const key of keys.filter(covers)) {
    const file = fileOfPart(decodeGroupKey(key), known);
    if (file === undefined) others.push(key);
    else {
      files.add(encodeGroupId(file));
      indexes.add(encodeGroupId(file.slice(0, -1).concat("index")));
    }
  }
  // The entry of a file is refused with its parts.
  return files.size + others.filter((key) => !indexes.has(key)).length;
}
