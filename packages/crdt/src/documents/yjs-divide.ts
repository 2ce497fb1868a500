// Divides an update of Yjs into smaller ones. Yjs can merge updates, but has no function for the reverse.
import * as Y from "yjs";
import { Writer } from "../codec.ts";
import type { ValueId } from "../rebase/rebaser.ts";
import { markItem } from "./yjs-changes.ts";

type Struct = Y.Item | Y.GC;

/** The most bytes of an update beside its structs: their count, client and clock, and an empty delete set. */
const HEAD_BYTES = 32;

/**
 * Updates of at most `bytesMax` that can be applied in order. A single larger value stays in an update of its own. With `lost`,
 * it is sent as deleted instead, so that what follows it keeps its place; `lost` gets its id, unless the update deletes it anyway.
 */
export function divideUpdate(update: Uint8Array, bytesMax: number, lost?: ValueId[]): Uint8Array[] {
  if (update.length <= bytesMax) return [update];
  const { structs, ds } = Y.decodeUpdate(update);
  // The difference to a state vector that covers every struct is the delete set.
  const covered = new Map(structs.map(({ id, length }) => [id.client, id.clock + length]));
  const [updates, deletions]: [Uint8Array[], Uint8Array[]] = [[], []];
  let [first, count, body]: [Struct | undefined, number, Writer] = [undefined, 0, new Writer()];
  const flush = (): void => {
    if (first !== undefined) updates.push(updateOf(first.id, count, body.peek()));
    [first, count, body] = [undefined, 0, new Writer()];
  };
  const keyless: Y.ID[] = [];
  for (const whole of inCausalOrder(structs.filter((struct): struct is Struct => !(struct instanceof Y.Skip)))) {
    for (const [struct, encoded] of partsOf(whole, bytesMax - HEAD_BYTES)) {
      let bytes = encoded;
      if (lost !== undefined && struct instanceof Y.Item) {
        // A later value of a key names only its predecessor.
        const lacksKey = keyless.some((id) => Y.compareIDs(id, struct.origin));
        if (lacksKey || bytes.length > bytesMax - HEAD_BYTES) {
          if (!Y.isDeleted(ds, struct.id)) lost.push([struct.id.client, struct.id.clock]);
          struct.content = new Y.ContentDeleted(struct.length);
          bytes = bytesOf(struct);
          deletions.push(deletionOf(struct));
        }
        // A deleted entry of a map still has its key. A collected one has none.
        if (lacksKey || (bytes.length > bytesMax - HEAD_BYTES && struct.parentSub !== null)) {
          keyless.push(struct.lastId);
          bytes = bytesOf(new Y.GC(struct.id, struct.length));
        }
      }
      if (struct.id.client !== first?.id.client || body.length + bytes.length > bytesMax - HEAD_BYTES) flush();
      first ??= struct;
      count++;
      body.raw(bytes);
    }
  }
  flush();
  return [...updates, Y.mergeUpdates([Y.diffUpdate(update, Y.encodeStateVector(covered)), ...deletions])];
}

/**
 * Call after `doc` has taken a whole state. Collects the entries of its maps whose keys {@link divideUpdate} has left out of that state.
 * The next value of such a key would follow its predecessor, and so be dropped by all other replicas.
 */
export function forgetLostKeys(doc: Y.Doc, state: Uint8Array): void {
  const { store } = doc;
  for (const { id, length } of Y.decodeUpdate(state).structs.filter((struct) => struct instanceof Y.GC)) {
    const own = store.clients.get(id.client) ?? [];
    if (id.clock >= Y.getState(store, id.client)) continue;
    for (let index = Y.findIndexSS(own, id.clock); (own[index]?.id.clock ?? Infinity) < id.clock + length; index++) {
      const item = own[index];
      if (!(item instanceof Y.Item) || item.parentSub === null || !(item.parent instanceof Y.AbstractType)) continue;
      if (!item.deleted || item.parent._item?.deleted === true) continue;
      item.parent._map.delete(item.parentSub);
      markItem(item);
      item.gc(store, true);
    }
  }
  for (const copy of copies.get(doc) ?? []) forgetLostKeys(copy, state);
}

const copies = new WeakMap<Y.Doc, Set<Y.Doc>>();

/**
 * Has a copy that gets all updates of a group's document forget the same keys, since no update can say so. Returns how to stop.
 *
 * @internal For the provider.
 */
export function shareLostKeys(doc: Y.Doc, copy: Y.Doc, hadContent: boolean): () => void {
  if (hadContent) forgetLostKeys(copy, Y.encodeStateAsUpdate(doc));
  const known = copies.get(doc) ?? new Set();
  copies.set(doc, known.add(copy));
  return () => void known.delete(copy);
}

/** A replica that has the value from elsewhere skips its struct, and needs this to delete it. */
function deletionOf({ id, length }: Struct): Uint8Array {
  const writer = new Writer();
  for (const number of [0, 1, id.client, 1, id.clock, length]) writer.uint(number);
  return writer.take();
}

/** Numbers in an update are encoded as `Writer.uint` does. */
function updateOf({ client, clock }: Y.ID, count: number, structs: Uint8Array): Uint8Array {
  const writer = new Writer(structs.length + HEAD_BYTES);
  for (const number of [1, count, client, clock]) writer.uint(number);
  writer.raw(structs);
  writer.uint(0);
  return writer.take();
}

function bytesOf(struct: Struct): Uint8Array {
  const encoder = new Y.UpdateEncoderV1();
  struct.write(encoder, 0);
  return encoder.toUint8Array();
}

/** A struct with its bytes, in halves for as long as it is too large. */
function partsOf(struct: Struct, bytesMax: number): (readonly [Struct, Uint8Array])[] {
  const bytes = bytesOf(struct);
  if (bytes.length <= bytesMax || !(struct instanceof Y.Item)) return [[struct, bytes]];
  const { id, content, rightOrigin } = struct;
  if (struct.length < (content instanceof Y.ContentString ? 4 : 2)) return [[struct, bytes]];
  let half = struct.length >> 1;
  // Yjs replaces both halves of a divided surrogate pair.
  if (content instanceof Y.ContentString && (content.str.charCodeAt(half) & 0xfc00) === 0xdc00) half++;
  const [start, before] = [Y.createID(id.client, id.clock + half), Y.createID(id.client, id.clock + half - 1)];
  const rest = new Y.Item(start, null, before, null, rightOrigin, null, struct.parentSub, content.splice(half));
  struct.length = half;
  return [...partsOf(struct, bytesMax), ...partsOf(rest, bytesMax)];
}

/** An entry of a reserved root, such as the version that a document requires, must not arrive after the content that it protects. */
function isReserved(struct: Struct): boolean {
  const parent: unknown = struct instanceof Y.Item && struct.parent;
  return typeof parent === "string" && parent.startsWith("coppice.");
}

/** Orders structs so that each follows those that it refers to. An update lists them by client. */
function inCausalOrder(structs: readonly Struct[]): Struct[] {
  const waiting = new Map<number, Struct[]>();
  for (const struct of structs.toReversed()) {
    const { client } = struct.id;
    if (waiting.get(client)?.push(struct) === undefined) waiting.set(client, [struct]);
  }
  const ordered: Struct[] = [];
  const isWaiting = (id: unknown): id is Y.ID =>
    id instanceof Y.ID && (waiting.get(id.client)?.at(-1)?.id.clock ?? Infinity) <= id.clock;
  for (const last of [...structs.filter(isReserved), ...structs]) {
    const needed = [last.id];
    for (let id = needed.at(-1); id !== undefined && needed.length <= structs.length + 1; id = needed.at(-1)) {
      const queue = waiting.get(id.client) ?? [];
      const next = isWaiting(id) ? queue.at(-1) : undefined;
      const missing = next instanceof Y.Item ? [next.origin, next.rightOrigin, next.parent].find(isWaiting) : undefined;
      if (missing !== undefined) needed.push(missing);
      else if (next !== undefined) ordered.push(queue.pop() as Struct);
      else needed.pop();
    }
  }
  return ordered;
}
