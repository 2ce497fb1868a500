// What a page with Yjs downloads. `test/package/sizes.deep.test.ts` weighs the pages of Coppice, from its installed package.
import { gzipSync } from "node:zlib";
import type { Figure } from "../replication/figure.ts";
import type { Tools } from "./tools.ts";

const PEER = `
import { IndexeddbPersistence } from "y-indexeddb";
import { WebsocketProvider } from "y-websocket";
import { Doc } from "yjs";
console.log(Doc, WebsocketProvider, IndexeddbPersistence);`;

export async function sizes(tools: Tools): Promise<Figure[]> {
  const bytes = (await tools.bundle(PEER)).reduce((sum, code) => sum + gzipSync(code, { level: 9 }).length, 0);
  return [{ name: "Yjs, y-websocket and y-indexeddb", value: bytes / 1000, unit: "kB", measures: "system: yjs" }];
}
