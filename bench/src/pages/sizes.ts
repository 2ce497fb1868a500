// What three typical pages download. `test/browser/size.test.ts` limits the same programs.
import { gzipSync } from "node:zlib";
import type { Figure } from "../replication/figure.ts";
import type { Tools } from "./tools.ts";

const CLIENT = `
import { createClient } from "coppice";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
console.log(createClient, levelStorage, webSocketTransport);`;
const TABS = `
import { saveState } from "coppice";
import { sharedTabs } from "coppice/tabs";
console.log(saveState, sharedTabs);`;
const MAP = `
import { lwwMap } from "coppice";
console.log(lwwMap);`;
const TABLE = `
import { defineTable, openTable, unchecked } from "coppice/collections";
console.log(defineTable, openTable, unchecked);`;
const YJS = `
import { awareness, yjsDoc } from "coppice/yjs";
console.log(awareness, yjsDoc);`;
const PEER = `
import { IndexeddbPersistence } from "y-indexeddb";
import { WebsocketProvider } from "y-websocket";
import { Doc } from "yjs";
console.log(Doc, WebsocketProvider, IndexeddbPersistence);`;

const PAGES = [
  { name: "one map", program: CLIENT + MAP, goal: 100 },
  { name: "a table with tabs", program: CLIENT + TABS + TABLE, goal: 135 },
  { name: "Yjs with cursors and tabs", program: CLIENT + TABS + YJS, goal: 130 },
];

export async function sizes(tools: Tools): Promise<Figure[]> {
  const kilobytesOf = async (program: string): Promise<number> =>
    (await tools.bundle(program)).reduce((sum, code) => sum + gzipSync(code, { level: 9 }).length, 0) / 1000;
  const other = { name: "Yjs, y-websocket and y-indexeddb", value: await kilobytesOf(PEER) };
  const figures: Figure[] = [{ ...other, unit: "kB", measures: "system: yjs" }];
  for (const { name, program, goal } of PAGES) {
    const value = await kilobytesOf(program);
    const isMet = value <= goal;
    figures.push({
      name,
      value,
      unit: "kB",
      measures: "system: coppice",
      other,
      goal: { text: `<= ${goal} kB`, isMet },
    });
  }
  return figures;
}
