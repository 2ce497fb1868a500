// Rebases and divides the updates of Yjs. They keep their own ids, so a replica applies each once however often it arrives.
import * as Y from "yjs";
import { Reader, Writer } from "../codec.ts";
import { CrdtError } from "../error.ts";
import type { Rebaser } from "../rebase/rebaser.ts";
import { losers, mayClash } from "./yjs-clash.ts";
import { divideUpdate } from "./yjs-divide.ts";
import { yjsItems } from "./yjs-items.ts";
import { yjsPatcher } from "./yjs-patcher.ts";
import { type YjsState, applyUpdates } from "./yjs-state.ts";
import { DIFFERENCE, encodeYjsState, readUpdates } from "./yjs-update.ts";

/** The most bytes of the length before an update in a delta. */
const LENGTH_BYTES = 5;

export const yjsRebaser: Rebaser<YjsState> = {
  // One update of two bytes: no structs, no deletions.
  writeNoOp: (_state, { delta }) => delta.raw(Uint8Array.of(2, 0, 0)),
  isRepeatable: () => true,
  rewrite(state, delta, _at, transaction) {
    try {
      applyUpdates(state, readUpdates(delta), undefined);
    } catch (error) {
      if (error instanceof CrdtError) return false;
      throw error;
    }
    transaction.delta.raw(delta);
    return true;
  },
  difference({ replicated: doc }, former) {
    const update = encodeYjsState(former.isOutdated ? former.replicated : former.doc, Y.encodeStateVector(doc));
    const { structs, ds } = Y.decodeUpdate(update);
    const deleted = Y.createDeleteSetFromStructStore(doc.store).clients;
    const isKnown =
      structs.length === 0 && [...ds.clients].every(([client, ranges]) => covers(deleted.get(client) ?? [], ranges));
    return isKnown ? undefined : deltaOf(update);
  },
  losers: (state, former) => losers(state.replicated, former.replicated),
  mayClash({ replicated: doc }, incoming) {
    if ("delta" in incoming) return readUpdates(incoming.delta).some((update) => mayClash(doc, update));
    const reader = new Reader(incoming.body);
    // A difference begins with its sender's state vector.
    if (reader.byte() === DIFFERENCE) reader.bytes();
    return mayClash(doc, reader.raw(reader.left));
  },
  divide: (_state, delta, bytesMax, lost) =>
    readUpdates(delta).flatMap((update) => divideUpdate(update, bytesMax - LENGTH_BYTES, lost).map(deltaOf)),
  adds: (delta, _at, values) =>
    readUpdates(delta)
      .flatMap((update) => Y.decodeUpdate(update).structs)
      .some(({ id, length }) =>
        values.some(([client, clock]) => client === id.client && id.clock <= clock && clock < id.clock + length),
      ),
  hold(live, { replicated }) {
    if (live.isBound) live.holdBeyond(replicated);
    return live.isBound;
  },
  isHolding: ({ doc, replicated }) => doc !== replicated,
  deletions: ({ doc }, former) => deletionsFor(doc, former.doc),
  items: yjsItems,
  patcher: yjsPatcher,
  // An update begins with the number of clients whose content it has.
  onlyDeletes: (delta) => readUpdates(delta).every((update) => update[0] === 0),
  // An update ends with the length of its last deletion, or with 0 if it has none.
  deletes: (delta) => readUpdates(delta).some((update) => update.at(-1) !== 0),
};

function deletionsFor({ store }: Y.Doc, former: Y.Doc): Uint8Array | undefined {
  const deleted = Y.createDeleteSetFromStructStore(store).clients;
  const body = new Writer();
  let clients = 0;
  for (const [client, ranges] of Y.createDeleteSetFromStructStore(former.store).clients) {
    const end = Y.getState(store, client);
    const known = ranges
      .filter(({ clock }) => clock < end)
      .map(({ clock, len }) => ({ clock, len: Math.min(len, end - clock) }));
    if (covers(deleted.get(client) ?? [], known)) continue;
    clients++;
    for (const value of [client, known.length, ...known.flatMap(({ clock, len }) => [clock, len])]) body.uint(value);
  }
  if (clients === 0) return undefined;
  const update = new Writer();
  update.uint(0);
  update.uint(clients);
  update.raw(body.peek());
  return deltaOf(update.take());
}

type Ranges = readonly { readonly clock: number; readonly len: number }[];

/** Both are sorted, and adjacent ranges are joined. */
function covers(outer: Ranges, inner: Ranges): boolean {
  let index = 0;
  return inner.every(({ clock, len }) => {
    while ((outer[index + 1]?.clock ?? Infinity) <= clock) index++;
    const range = outer[index];
    return range !== undefined && range.clock <= clock && clock + len <= range.clock + range.len;
  });
}

function deltaOf(update: Uint8Array): Uint8Array {
  const writer = new Writer();
  writer.bytes(update);
  return writer.take();
}
