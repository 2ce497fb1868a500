// A counter on the node of docs/guides/browser.md. The address of the server follows the `#`.
import { type ReplicaOf, gCounter } from "coppice";
import { startPage } from "docs/guides/browser.md";

declare const location: { readonly hash: string };
declare global {
  var counter: ReplicaOf<typeof gCounter>;
}

const node = await startPage([gCounter], location.hash.slice(1), "ann", "ann");
globalThis.counter = await node.open("counter", gCounter);
