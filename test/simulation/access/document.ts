// The Yjs document that one group of some access worlds holds. Each write pushes its mark onto an array.
import type { AnyCrdtType } from "@coppice/crdt";
import { type YjsMutator, yjsDoc } from "@coppice/crdt/yjs";
import type { Random } from "../random.ts";

export const DOCUMENT: AnyCrdtType = yjsDoc({ pushed: "array" });

/** The client ids that were drawn from the seed. The library draws its own, which no run could repeat. */
const seededIds = new WeakMap<object, number>();

export function pushMark(mutator: unknown, mark: string, padding: number, random: Random): void {
  const { doc } = mutator as YjsMutator;
  if (seededIds.get(doc) !== doc.clientID) {
    doc.clientID = 2 ** 31 + random.int(2 ** 31);
    seededIds.set(doc, doc.clientID);
  }
  doc.getArray<string>("pushed").push([mark]);
  if (padding > 0) doc.getMap("padding").set("", "-".repeat(padding));
}

/** Undefined for a value of another type. */
export function pushedMarks(value: unknown): readonly string[] | undefined {
  return (value as { readonly pushed?: readonly string[] }).pushed;
}
