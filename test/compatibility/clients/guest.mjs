// A guest fills a table under a release, and signs up under a checkout. Prints the server's rows and the refusals, as JSON.
//   node guest.mjs BUILT_CHECKOUT BUILT_RELEASE EMPTY_FOLDER
import { setTimeout } from "node:timers/promises";
import { entryOf } from "../lib/entry.mjs";

const [checkout, release, folder] = process.argv.slice(2);

async function load(root) {
  const api = Object.assign(
    {},
    ...(await Promise.all([".", "./collections", "./level"].map((name) => entryOf(root, name)))),
  );
  const fields = { n: api.pnCounter, log: api.orLog() };
  const items = api.defineTable({ name: "items", key: "id", schema: api.unchecked(), fields });
  const start = (options) => api.createClient({ types: [items.type], storage: api.levelStorage(folder), ...options });
  return { ...api, items, start };
}

const [old, now] = [await load(release), await load(checkout)];
for (const visit of [1, 2]) {
  const guest = await old.start();
  const table = await old.openTable(guest, old.items);
  const manager = old.createUndoManager(table);
  await table.put({ id: "bad" });
  await table.put({ id: "lamp", visit });
  await table.change("lamp", ({ n, log }) => [n.increment(5), log.append(visit)]);
  await table.change("lamp", ({ log }) => log.append("undone"));
  await manager.undo();
  await guest.close();
}

const network = now.createMemoryNetwork();
const checks = [now.checkRows(now.items, ({ after }) => (after?.id === "bad" ? "bad id" : undefined))];
const access = { identify: (id) => ({ id, rules: { write: [["items"]] } }), checks };
const server = await now.createNode({
  types: [now.items.type],
  storage: now.memoryStorage(),
  clients: network.transport("server"),
  access,
});
const served = await now.openTable(server, now.items);
await served.put({ id: "desk" });
const ann = await now.start({ user: "ann", credential: "ann", transport: network.transport("ann"), heartbeatMs: 50 });
await ann.connect("memory:/server");
while (now.saveState(ann).getSnapshot().status !== "set aside") await setTimeout(20);
const reasons = (await ann.listSetAside()).flatMap(({ writes }) => writes.map(({ reason }) => reason));
console.log(JSON.stringify({ rows: [...served.rows()], reasons }));
await Promise.all([ann.close(), server.close()]);
