// Replaces the updates that a user has missed by what the document still has of them.
import * as Y from "yjs";
import { Writer } from "../codec.ts";
import type { Patcher, WrittenEvent } from "../rebase/rebaser.ts";
import type { YjsState } from "./yjs-state.ts";
import { DIFFERENCE, type Decoded, encodeYjsState, readUpdates } from "./yjs-update.ts";

function* decodeAll(events: Iterable<WrittenEvent>): Generator<Decoded> {
  for (const { delta } of events) for (const update of readUpdates(delta)) yield Y.decodeUpdate(update);
}

/** Whether the document has deleted any part of what a struct brings. */
function isDeleted({ store }: Y.Doc, struct: Decoded["structs"][number]): boolean {
  if (!(struct instanceof Y.Item) || struct.content instanceof Y.ContentDeleted) return false;
  const { client, clock } = struct.id;
  const own = store.clients.get(client) ?? [];
  for (let index = Y.findIndexSS(own, clock); (own[index]?.id.clock ?? Infinity) < clock + struct.length; index++)
    if (own[index]?.deleted === true) return true;
  return false;
}

export const yjsPatcher: Patcher<YjsState> = {
  showsRemoved({ replicated: doc }, events) {
    // Without garbage collection, the state has the deleted content too.
    for (const { structs } of doc.gc ? decodeAll(events) : [])
      if (structs.some((struct) => isDeleted(doc, struct))) return true;
    return false;
  },
  patch({ replicated: doc }, events) {
    const all = Y.encodeStateVector(doc);
    const [since, deletions] = [Y.decodeStateVector(all), new Map<number, number[]>()];
    for (const { structs, ds } of decodeAll(events)) {
      for (const { id } of structs) since.set(id.client, Math.min(id.clock, since.get(id.client) ?? 0));
      for (const [client, ranges] of ds.clients) {
        const numbers = deletions.get(client) ?? [];
        for (const { clock, len } of ranges) numbers.push(clock, len);
        deletions.set(client, numbers);
      }
    }
    // An update ends with all deletions that its document has ever had. One without structs has a single byte before them.
    const update = encodeYjsState(doc, Y.encodeStateVector(since));
    const structs = update.subarray(0, update.length - encodeYjsState(doc, all).length + 1);
    const writer = new Writer();
    writer.byte(DIFFERENCE);
    // The message says what the receiver must have, so the state vector is empty.
    writer.bytes(Uint8Array.of(0));
    writer.raw(structs);
    writer.uint(deletions.size);
    for (const [client, numbers] of deletions)
      for (const number of [client, numbers.length / 2, ...numbers]) writer.uint(number);
    return writer.take();
  },
};
