// `node older.mjs OLD NEW DIRECTORY`: a member, a client and a server of the old build each meet a node of the new one, and
// are then reopened by the new build. The new node adds 1 to a counter, and the old one adds 10. Prints what both have seen.
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const [oldRoot, newRoot, directory] = process.argv.slice(2);
const [old, current] = await Promise.all([oldRoot, newRoot].map(load));
/** A refusal must outlast many heartbeats and comparisons. */
const REFUSED_MS = 1500;
const QUICK = { heartbeatMs: 50, syncIntervalMs: 100 };
const access = { identify: (id) => ({ id, rules: { write: [["count"]] } }) };

async function load(root) {
  const { resolve } = createRequire(join(root, "packages/server/package.json"));
  const names = ["coppice", "coppice/level", "coppice/http", "coppice/websocket"];
  return Object.assign({}, ...(await Promise.all(names.map((name) => import(pathToFileURL(resolve(name)).href)))));
}

async function until(isDone) {
  while (!isDone()) await sleep(20);
}

/** `startNew` and `startOld` take a build and the common options, and return a node. */
async function meet(name, startNew, startOld) {
  let refusals = 0;
  const onNotice = ({ code }) => void (refusals += Number(code === "VERSION_MISMATCH"));
  const open = async (build, start, store, amount) => {
    const storage = build.levelStorage(join(directory, `${name}-${store}`));
    const node = await start(build, { ...QUICK, types: [build.gCounter], storage, onNotice });
    const count = await node.open(["count", 1], build.gCounter);
    if (amount !== undefined) await count.mutate((counter) => counter.increment(amount));
    return { node, count };
  };
  const [first, second] = await Promise.all([open(current, startNew, "new", 1), open(old, startOld, "old", 10)]);
  await until(() => refusals > 0);
  await sleep(REFUSED_MS);
  const whileRefused = [first.count.value(), second.count.value()];
  await second.node.close();
  const third = await open(current, startOld, "old");
  await until(() => first.count.value() >= 11 && third.count.value() >= 11);
  await sleep(REFUSED_MS);
  const upgraded = [first.count.value(), third.count.value()];
  const setAside = (await first.node.listSetAside()).length + (await third.node.listSetAside()).length;
  await Promise.all([first.node.close(), third.node.close()]);
  return { refusals, whileRefused, upgraded, setAside };
}

/** Only the new member dials, so it must keep dialling the one that it has refused. */
function members() {
  const network = current.createMemoryNetwork();
  const listen = (build, options) => build.createNode({ ...options, transport: network.transport("old") });
  const dial = async (build, options) => {
    const node = await build.createNode({ ...options, transport: network.transport("new") });
    while (!(await node.connect("memory:/old").catch(() => false))) await sleep(20);
    return node;
  };
  return meet("member", dial, listen);
}

async function overWebSocket(name) {
  const http = createServer();
  await once(http.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${http.address().port}`;
  const server = (build, options) =>
    build.createNode({
      storage: build.memoryStorage(),
      ...options,
      access,
      clients: build.webSocketClients().attach(http, { hosts: [host] }),
    });
  const client = (build, options) =>
    build.createClient({
      ...options,
      user: "ann",
      credential: "ann",
      transport: build.webSocketTransport([`ws://${host}/v1/link`]),
    });
  const outcome = await (name === "client" ? meet(name, server, client) : meet(name, client, server));
  http.close();
  return outcome;
}

const [member, client, server] = await Promise.all([members(), overWebSocket("client"), overWebSocket("server")]);
console.log(JSON.stringify({ member, client, server }));
