/** Updates of Yjs: what is in them, and whether a document can take them. */
import * as Y from "yjs";
import { Reader, malformed } from "../codec.ts";
import { tooDeep } from "./nesting.ts";
import { deleteWithoutOverflow } from "./yjs-nesting.ts";

/** The first byte of a state that has only what its receiver lacks. */
export const DIFFERENCE = 2;

/** Clocks by client: how much of each a document has. */
export interface StateVector {
  get(client: number): number | undefined;
  set(client: number, clock: number): unknown;
}

export type Decoded = ReturnType<typeof Y.decodeUpdate>;

/** A whole document that was built from an update in steps. Both methods decline any other update. */
export interface BuiltUpdate {
  /** A short stand-in for the decoded update, with the same clocks. */
  outlineOf(update: Uint8Array): Decoded | undefined;
  /** Has the effect of `Y.applyUpdate`, within a transaction that is not local. Declines unless `doc` is empty. */
  moveInto(doc: Y.Doc, update: Uint8Array): boolean;
}

/** Set only during the `write` of `SteppedDecoder.build`. */
export const ahead: { built?: BuiltUpdate | undefined } = {};

/** Applies an update within a transaction that is not local. */
export function integrate(doc: Y.Doc, update: Uint8Array): void {
  if (ahead.built?.moveInto(doc, update) !== true) Y.applyUpdate(doc, update);
}

/** Looks up the clients that are asked for: a document may have thousands. What is set leaves the document as it is. */
export function stateVectorOf({ store }: Y.Doc): StateVector {
  const moved = new Map<number, number>();
  return {
    get: (client) => moved.get(client) ?? Y.getState(store, client),
    set: (client, clock) => moved.set(client, clock),
  };
}

/** The updates in the delta of an event. */
export function readUpdates(delta: Uint8Array): Uint8Array[] {
  const reader = new Reader(delta);
  const updates: Uint8Array[] = [];
  while (reader.left > 0) updates.push(reader.bytes().slice());
  if (updates.length === 0) throw malformed("an event without updates");
  return updates;
}

function decode(update: Uint8Array): Decoded {
  try {
    return Y.decodeUpdate(update);
  } catch (cause) {
    // Yjs reads values recursively.
    if (/call stack|recursion/.test(String(cause))) throw malformed(tooDeep().message, cause);
    throw malformed("not an update of Yjs", cause);
  }
}

function isReadable(update: Uint8Array): boolean {
  try {
    Y.decodeUpdate(update);
    return true;
  } catch {
    return false;
  }
}

/** Yjs ignores what follows the end of an update, and does not report where that is. */
function hasTrailingBytes(update: Uint8Array): boolean {
  return isReadable(update.subarray(0, -1));
}

/** Throws `MALFORMED` for the V2 format. It begins with a zero, so Yjs reads it as a V1 update without content. */
export function refuseV2(update: Uint8Array): void {
  if (update[0] !== 0 || (isReadable(update) && !hasTrailingBytes(update))) return;
  throw malformed("not a Yjs update in the V1 format; if it is V2, convert it with Y.convertUpdateFormatV2ToV1");
}

/** Whether an update has content of which the document has only what garbage collection leaves. Yjs skips such content. */
export function hasCollectedContent({ store }: Y.Doc, update: Uint8Array): boolean {
  const hasContent = (struct: unknown): boolean =>
    struct instanceof Y.Item && !(struct.content instanceof Y.ContentDeleted);
  return decode(update).structs.some((struct) => {
    const { client, clock } = struct.id;
    if (!hasContent(struct) || clock >= Y.getState(store, client)) return false;
    const known = store.clients.get(client) ?? [];
    for (let index = Y.findIndexSS(known, clock); ; index++) {
      const other = known[index];
      if (other === undefined || other.id.clock >= clock + struct.length) return false;
      if (!hasContent(other)) return true;
    }
  });
}

/**
 * What a document with the state vector `known` lacks to take an update whole; undefined when it lacks nothing. Moves
 * `known` on by the update. Throws `MALFORMED` for what Yjs cannot read, or could not read again.
 */
export function findGap(update: Uint8Array, known: StateVector): string | undefined {
  return findGapIn(ahead.built?.outlineOf(update) ?? decode(update), known);
}

/** The same for a decoded update. */
export function findGapIn({ structs, ds }: Decoded, known: StateVector): string | undefined {
  let gap: string | undefined;
  for (const struct of structs) {
    const { client, clock } = struct.id;
    // Yjs takes an item of no length, but cannot read the document that then holds it.
    if (struct.length < 1) throw malformed("an update of Yjs with an item of no length");
    if (!Number.isSafeInteger(client) || !Number.isSafeInteger(clock + struct.length)) throw malformed("not a clock");
    if (struct instanceof Y.Skip || clock > (known.get(client) ?? 0)) gap ??= "an update of Yjs has a gap";
    else known.set(client, Math.max(known.get(client) ?? 0, clock + struct.length));
  }
  const isKnown = (id: { client: number; clock: number } | null): boolean =>
    id === null || id.clock < (known.get(id.client) ?? 0);
  for (const struct of structs) {
    if (!(struct instanceof Y.Item)) continue;
    const parent = struct.parent instanceof Y.ID ? struct.parent : null;
    if (!isKnown(struct.origin) || !isKnown(struct.rightOrigin) || !isKnown(parent)) {
      gap ??= "an update of Yjs builds on what is not there";
    }
  }
  for (const [client, ranges] of ds.clients) {
    for (const { clock, len } of ranges) {
      if (len < 1) throw malformed("an update of Yjs that deletes nothing");
      if (clock + len > (known.get(client) ?? 0)) gap ??= "an update of Yjs deletes what is not there";
    }
  }
  return gap;
}

/**
 * Throws `MALFORMED` for an update that other replicas would refuse, because Yjs cannot read it or `doc` lacks its
 * dependencies. It also throws for bytes that Yjs would ignore: the V2 format, and data after an update. Call it before
 * you apply an external update in `mutate`.
 */
export function checkYjsUpdate(doc: Y.Doc, update: Uint8Array): void {
  refuseV2(update);
  const gap = findGap(update, stateVectorOf(doc));
  if (gap !== undefined) throw malformed(gap);
  if (hasTrailingBytes(update)) throw malformed("data follows the Yjs update; combine updates with Y.mergeUpdates");
}

/** Whether the document keeps parts of updates that build on others, which have not come. */
export function hasWaiting({ store }: Y.Doc): boolean {
  return store.pendingStructs !== null || store.pendingDs !== null;
}

/** Calls `fn` while the document is without what waits in it for other updates. */
export function withoutWaiting<Result>({ store }: Y.Doc, fn: () => Result): Result {
  const { pendingStructs, pendingDs } = store;
  store.pendingStructs = null;
  store.pendingDs = null;
  try {
    return fn();
  } finally {
    store.pendingStructs = pendingStructs;
    store.pendingDs = pendingDs;
  }
}

/**
 * The document as one update, or what of it a state vector lacks. `Y.encodeStateAsUpdate` also writes the updates that
 * wait for others: a replica cannot take those before what they wait for. And it writes the deleted content that an undo manager keeps,
 * which a replica with garbage collection would drop at once, and which a new reader must not see.
 */
export function encodeYjsState(doc: Y.Doc, since?: Uint8Array): Uint8Array {
  const kept = new Map<Y.Item, Y.Item["content"]>();
  for (const structs of doc.gc ? doc.store.clients.values() : [])
    for (const item of structs) if (item.deleted && item instanceof Y.Item && item.keep) kept.set(item, item.content);
  for (const item of kept.keys()) item.content = new Y.ContentDeleted(item.length);
  try {
    return withoutWaiting(doc, () => Y.encodeStateAsUpdate(doc, since));
  } finally {
    for (const [item, content] of kept) item.content = content;
  }
}

/**
 * Fills a new document. As if it were a local change: otherwise Yjs would tidy up rich text, and each load would make
 * events. What waits for other updates is left out.
 */
export function loadState(doc: Y.Doc, update: Uint8Array, origin?: unknown): void {
  deleteWithoutOverflow(doc);
  withoutWaiting(doc, () => {
    doc.transact((change) => {
      try {
        Y.applyUpdate(doc, update);
      } catch (cause) {
        throw malformed("Yjs refuses a state", cause);
      }
      change.local = true;
    }, origin);
  });
}

/** A state without the updates in it that wait for others. */
export function dropWaiting(state: Uint8Array): Uint8Array {
  const doc = new Y.Doc({ gc: false });
  loadState(doc, state);
  return encodeYjsState(doc);
}
