// A page that lists the 50 newest rows, for each system. The URL names its server, its database and the number of rows.
const COMMON = `
const { server, database, count } = Object.fromEntries(new URLSearchParams(location.search));
let [hasFirst, hasAll] = [false, false];
function render(size, newest, stored) {
  if (size === 0 || hasAll) return;
  document.body.textContent = newest().map((row) => row.title).join("\\n");
  if (!hasFirst) performance.mark("first row");
  hasFirst = true;
  if (size < Number(count)) return;
  hasAll = true;
  performance.mark("all rows");
  setTimeout(() => stored().then(() => fetch("/stored")), 50);
}`;

function coppice(connection: string): string {
  return `
import { createClient } from "coppice";
import { count as counted, defineTable, openTable, unchecked } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";
import { webSocketTransport } from "coppice/websocket";
${COMMON}
const issues = defineTable({ name: "issues", key: "id", schema: unchecked(), indexes: { number: "number" } });
const transport = () => webSocketTransport([server]);
const node = await createClient({ types: [issues.type], storage: levelStorage(database), user: "ann", credential: "ann", ${connection} });
const table = await openTable(node, issues);
const [top, size] = [table.query({ by: "number", reverse: true, limit: 50 }), table.query({}, counted)];
const draw = () => render(table.size, top.getSnapshot, () => node.sync());
top.subscribe(draw);
size.subscribe(draw);
draw();`;
}

export const PROGRAMS: Readonly<Record<"coppice" | "coppice-tabs" | "yjs", string>> = {
  coppice: coppice("transport: transport()"),
  "coppice-tabs": coppice("tabs: sharedTabs({ transport })"),
  yjs: `
import { IndexeddbPersistence } from "y-indexeddb";
import { WebsocketProvider } from "y-websocket";
import { Doc } from "yjs";
${COMMON}
const doc = new Doc();
const rows = doc.getMap("rows");
const persistence = new IndexeddbPersistence(database, doc);
new WebsocketProvider(server, "issues" + count, doc);
const newest = () => [...rows.values()].sort((a, b) => b.number - a.number).slice(0, 50);
// Rows that arrive before the database is open are stored once it is.
const stored = () => persistence.whenSynced.then(() => new Promise((resolve) => setTimeout(resolve, 200)));
rows.observe(() => render(rows.size, newest, stored));`,
};
