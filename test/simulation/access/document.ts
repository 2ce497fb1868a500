// The Yjs document that one group of some access worlds holds. Each write pushes its mark onto an array.
import type { AnyCrdtType } from "@coppice/crdt";
import { type YjsMutator, yjsDoc } from "@coppice/crdt/yjs";
import type { Random } from "../random.ts";

export const DOCUMENT: AnyCrdtType = yjsDoc({ pushed: "array" });

/** The client ids that were drawn from the seed. The library draws its own, which no run could repeat. */
const seededIds = new WeakMap<object, number>();

export function pushMark(mutator: unknown, mark: string, secret: string, padding: number, random: Random): void {
  const { doc } = mutator as YjsMutator;
  if (seededIds.get(doc) !== doc.clientID) {
    doc.clientID = 2 ** 31 + random.int(2 ** 31);
    seededIds.set(doc, doc.clientID);
  }
  doc.getArray<string>("pushed").push([mark]);
  doc.getMap<string>("secrets").set("last", secret);
  if (padding === 0) return;
  // Yjs cannot roll back, so an update above the size limit must be divisible, as text is.
  const text = doc.getText("padding");
  text.delete(0, text.length);
  text.insert(0, "-".repeat(padding));
}

export function pushedMarks(value: unknown): readonly string[] {
  return (value as { readonly pushed: readonly string[] }).pushed;
}
