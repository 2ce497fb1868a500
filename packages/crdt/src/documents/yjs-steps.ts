// Loads a large Yjs document in steps, between which a server serves others. Yjs itself applies an update only as a whole.
import * as Y from "yjs";
import { Writer } from "../codec.ts";
import type { SteppedDecoder } from "../stepwise/stepwise.ts";
import { decodeInSteps } from "./yjs-decode.ts";
import { BuiltDocument } from "./yjs-import.ts";
import { REMOTE, type YjsState } from "./yjs-state.ts";
import { type Decoded, ahead, findGapIn, loadState } from "./yjs-update.ts";

type Struct = Y.Item | Y.GC;

/** Of a struct or a deleted range, to size the steps. */
const PART_BYTES = 32;

/** Gives the decoder of a type its `load` and `build`. `updateOf` returns the update in a state. */
export function addSteps(
  decode: SteppedDecoder<YjsState>,
  create: () => YjsState,
  updateOf: (body: Uint8Array) => Uint8Array,
): void {
  decode.load = function* (body, stepBytes) {
    const [state, partsMax] = [create(), Math.ceil(stepBytes / PART_BYTES)];
    try {
      yield* fill(state.doc, yield* decodeInSteps(updateOf(body), partsMax), partsMax);
    } catch {
      // Yjs decides what becomes of an irregular state, such as one with updates that wait for others.
      return decode(body);
    }
    state.drawClientId();
    // A document is mostly loaded for a client that asks for all of it.
    state.loaded = new Uint8Array(body);
    return state;
  };
  decode.build = function* (update, stepBytes, write) {
    const built = yield* build(update, Math.ceil(stepBytes / PART_BYTES));
    yield;
    ahead.built = built;
    try {
      write();
    } finally {
      ahead.built = undefined;
    }
  };
}

/** Undefined for an update that is left to Yjs: a malformed or irregular one, or one that needs other updates. */
function* build(update: Uint8Array, partsMax: number): Generator<void, BuiltDocument | undefined> {
  // The document that gets the content decides whether to collect it.
  const doc = new Y.Doc({ gc: false });
  try {
    yield* fill(doc, yield* decodeInSteps(update, partsMax), partsMax);
    // Subdocuments are announced by the transaction that adds them.
    return doc.subdocs.size === 0 ? new BuiltDocument(update, doc) : undefined;
  } catch {
    return undefined;
  }
}

/** Does what `loadState` does, with so many parts in each step. Throws unless the update is a whole document. */
function* fill(doc: Y.Doc, decoded: Decoded, partsMax: number): Generator<void> {
  yield;
  const gap = findGapIn(decoded, new Map());
  if (gap !== undefined) throw new RangeError(gap);
  yield;
  const integration = new Integration(doc, decoded.structs as Struct[]);
  // As a local change, or Yjs would tidy up rich text.
  while (!doc.transact((change) => integration.advance(change, partsMax), REMOTE)) yield;
  let parts = partsMax;
  let pieces: Uint8Array[] = [];
  for (const [client, ranges] of decoded.ds.clients) {
    for (let from = 0; from < ranges.length; from += partsMax) {
      const some = ranges.slice(from, from + partsMax);
      if ((parts += some.length) > partsMax) {
        loadState(doc, deletionOf(pieces), REMOTE);
        [parts, pieces] = [some.length, []];
        yield;
      }
      const writer = new Writer();
      for (const number of [client, some.length, ...some.flatMap(({ clock, len }) => [clock, len])])
        writer.uint(number);
      pieces.push(writer.take());
    }
  }
  loadState(doc, deletionOf(pieces), REMOTE);
  yield;
}

/** An update without structs. Each piece has the deleted ranges of one client. */
function deletionOf(pieces: readonly Uint8Array[]): Uint8Array {
  const writer = new Writer();
  writer.uint(0);
  writer.uint(pieces.length);
  for (const piece of pieces) writer.raw(piece);
  return writer.take();
}

/** Adds decoded structs to a document as `Y.applyUpdate` does: each after those that it refers to. */
class Integration {
  /** The structs of each client that are left, the next one last. */
  readonly #left = new Map<number, Struct[]>();
  /** Clients whose next struct is due. Each waits for the one after it. */
  readonly #needed: number[] = [];

  constructor(doc: Y.Doc, structs: readonly Struct[]) {
    for (const struct of structs) {
      const { client } = struct.id;
      if (this.#left.get(client)?.push(struct) === undefined) this.#left.set(client, [struct]);
      const parent: unknown = struct instanceof Y.Item && struct.parent;
      if (typeof parent === "string") (struct as Y.Item).parent = doc.get(parent);
    }
    for (const own of this.#left.values()) own.reverse();
  }

  /** Returns whether all structs are in the document. */
  advance(change: Y.Transaction, stepsMax: number): boolean {
    const { store } = change.doc;
    let first = this.#left.keys().next().value;
    for (let steps = 0; steps < stepsMax && first !== undefined; steps++) {
      const client = this.#needed.pop() ?? first;
      const own = this.#left.get(client) ?? [];
      const struct = own.at(-1);
      if (struct?.id.clock !== Y.getState(store, client)) throw new RangeError("the structs do not follow each other");
      const missing = struct.getMissing(change, store);
      if (missing !== null) {
        if (this.#needed.push(client, missing) > this.#left.size) throw new RangeError("the structs wait in a circle");
        continue;
      }
      struct.integrate(change, 0);
      own.pop();
      if (own.length > 0) continue;
      this.#left.delete(client);
      first = this.#left.keys().next().value;
    }
    return first === undefined;
  }
}
