/**
 * Yjs documents as a CRDT type. `yjs` is an optional peer dependency.
 *
 * | item  | bytes                                                       |
 * |-------|-------------------------------------------------------------|
 * | delta | one or more updates of Yjs (version 1), each as bytes       |
 * | state | 0x01, the document as one update of Yjs, to the end         |
 *
 * Every local transaction of the document becomes an own event, those included that Yjs makes itself while it applies
 * remote rich text (it removes redundant formatting): left out, replicas end with unequal deletions.
 *
 * Yjs takes updates in any order, and keeps those that come early. They are no part of the document, of its events or its
 * state, until what they build on has come; a restart forgets them, and their provider brings them again.
 */
import * as Y from "yjs";
import { Reader, Writer } from "../codec.ts";
import { CrdtError } from "../error.ts";
import { documentRebasers } from "../rebase/rebaser.ts";
import type { CrdtType, Stamp } from "../type.ts";
import { yjsRebaser } from "./yjs-rebaser.ts";
import { REMOTE, YjsState, applyUpdates, applyYjsUpdate } from "./yjs-state.ts";
import { checkYjsUpdate, dropWaiting, encodeYjsState, findGap, loadState, readUpdates } from "./yjs-update.ts";
import { plainValue, readUndeclared } from "./yjs-value.ts";

export { type YjsState, applyYjsUpdate, checkYjsUpdate, encodeYjsState };

const VERSION = 1;

/** The kinds of shared types that a document can declare. */
export type YjsShared = "text" | "map" | "array" | "xml";

/** The declared shared types of a document, by name. */
export interface YjsShape {
  readonly [name: string]: YjsShared;
}

/** What a document reads as: each declared shared type as plain data. */
export type YjsValue<Shape extends YjsShape> = {
  readonly [Name in keyof Shape]: Shape[Name] extends "map"
    ? { readonly [key: string]: unknown }
    : Shape[Name] extends "array"
      ? readonly unknown[]
      : string;
};

/** Reads a document: do not write to it in `read`. */
export interface YjsView {
  /** The document. It is the same object as long as the group is loaded, so an editor may be bound to it. */
  readonly doc: Y.Doc;
}

/** Changes a document: through `doc`, as with Yjs alone. */
export type YjsMutator = YjsView;

interface Range {
  readonly clock: number;
  readonly len: number;
}

/** Ranges sorted and joined where they touch. */
function normalised(ranges: readonly Range[]): Range[] {
  const joined: { clock: number; len: number }[] = [];
  for (const { clock, len } of [...ranges].sort((a, b) => a.clock - b.clock)) {
    const last = joined.at(-1);
    if (last !== undefined && clock <= last.clock + last.len) last.len = Math.max(last.len, clock + len - last.clock);
    else joined.push({ clock, len });
  }
  return joined;
}

function applyDelta(state: YjsState, delta: Uint8Array, _at: Stamp, touched?: Set<string>): void {
  applyUpdates(state, readUpdates(delta), touched);
}

function joinState(state: YjsState, body: Uint8Array, touched: Set<string> | undefined): void {
  const update = readBody(body);
  // Release `fcc2c98` also encoded the updates that wait for others.
  const isWhole = findGap(update, new Map()) === undefined;
  state.applyRemote([isWhole ? update : dropWaiting(update)], touched);
}

function readBody(body: Uint8Array): Uint8Array {
  const reader = new Reader(body);
  const version = reader.byte();
  if (version !== VERSION) throw new CrdtError("UNSUPPORTED_VERSION", `state version ${version} is not known here`);
  return reader.raw(reader.left).slice();
}

function shared(doc: Y.Doc, name: string, kind: YjsShared): Y.Text | Y.Map<unknown> | Y.Array<unknown> | Y.XmlFragment {
  switch (kind) {
    case "text":
      return doc.getText(name);
    case "map":
      return doc.getMap(name);
    case "array":
      return doc.getArray(name);
    case "xml":
      return doc.getXmlFragment(name);
  }
}

/** State vector and deletions, ordered: two documents that agree on both are equal. */
function writeCanonical({ doc }: YjsState, writer: Writer): void {
  const clocks = [...Y.decodeStateVector(Y.encodeStateVector(doc))].sort(([a], [b]) => a - b);
  writer.uint(clocks.length);
  for (const [client, clock] of clocks) {
    writer.uint(client);
    writer.uint(clock);
  }
  const deletes = [...Y.createDeleteSetFromStructStore(doc.store).clients].sort(([a], [b]) => a - b);
  writer.uint(deletes.length);
  for (const [client, ranges] of deletes) {
    const joined = normalised(ranges);
    writer.uint(client);
    writer.uint(joined.length);
    for (const { clock, len } of joined) {
      writer.uint(clock);
      writer.uint(len);
    }
  }
}

/**
 * A Yjs document. In `mutate`, change `doc` as with Yjs alone; an editor bound to `doc` may also write at any time, and
 * its changes become events by themselves. Yjs cannot take changes back: when a `mutate` callback throws, what it did
 * before is published all the same, and the error is passed on.
 *
 * @param shape the shared types that `value()` shows; without it all that hold something, as what their content tells
 */
export function yjsDoc<const Shape extends YjsShape>(
  shape?: Shape,
): CrdtType<YjsState, YjsValue<Shape>, YjsMutator, YjsView> {
  documentRebasers.set(applyDelta, yjsRebaser);
  const names = Object.entries(shape ?? {});
  const create = (): YjsState => {
    const state = new YjsState();
    for (const [name, kind] of names) shared(state.doc, name, kind);
    return state;
  };
  return {
    name: "yjs",
    create,
    mutator: (state, transaction) => {
      state.transaction = transaction;
      return { doc: state.doc };
    },
    view: ({ doc }) => ({ doc }),
    apply: applyDelta,
    join: (state, body, _ours, _theirs, touched) => joinState(state, body, touched),
    encode: ({ doc }) => {
      const writer = new Writer();
      writer.byte(VERSION);
      writer.raw(encodeYjsState(doc));
      return writer.take();
    },
    decode: (body) => {
      const state = create();
      const update = readBody(body);
      // Throws for what could not be read again.
      findGap(update, new Map());
      loadState(state.doc, update, REMOTE);
      state.drawClientId();
      return state;
    },
    value: ({ doc }) =>
      (shape === undefined
        ? readUndeclared(doc)
        : Object.freeze(
            Object.fromEntries(names.map(([name, kind]) => [name, plainValue(shared(doc, name, kind))])),
          )) as YjsValue<Shape>,
    canonical: writeCanonical,
    settle: (state, transaction) => {
      for (const update of state.outbox.splice(0)) transaction.delta.bytes(update);
      for (const name of state.unsettled) transaction.touched?.add(name);
      state.unsettled.clear();
    },
    watch: (state, wake, listenerFailed) => {
      state.wake = wake;
      state.listenerFailed = listenerFailed;
      if (state.outbox.length > 0) wake();
      return () => {
        if (state.wake !== wake) return;
        state.wake = undefined;
        state.listenerFailed = undefined;
      };
    },
  };
}
