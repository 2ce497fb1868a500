// A large map on the node of docs/guides/browser.md, with a count of what is written to IndexedDB. The server follows the `#`.
import { lwwMap, saveState } from "coppice";
import { startPage } from "docs/guides/browser.md";

declare const location: { readonly hash: string };
declare const IDBObjectStore: { readonly prototype: { put(value: Uint8Array, key: Uint8Array): unknown } };

const written = { bytes: 0, journalEnds: 0 };
const { put } = Object.getOwnPropertyDescriptors(IDBObjectStore.prototype);
IDBObjectStore.prototype.put = function (value, key) {
  written.bytes += key.byteLength + value.byteLength;
  if (new TextDecoder().decode(key).startsWith("e")) written.journalEnds++;
  return put.value?.call(this, value, key);
};

const type = lwwMap<Uint8Array>();
const node = await startPage([type], location.hash.slice(1), "ann", "ann");
Object.assign(globalThis, { written, node, state: saveState(node), map: await node.open("map", type) });
