// A checkout rebases an increment of 10. A release runs on a backup from before that, and then the checkout does.
// Prints the server's count after each of the three, as JSON.
//   node restored-device.mjs BUILT_CHECKOUT BUILT_RELEASE EMPTY_FOLDER
import { cpSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { entryOf } from "../tables/entry.mjs";

const [checkout, release, folder] = process.argv.slice(2);
const { checkValue, createMemoryNetwork, createNode, pnCounter } = await entryOf(checkout, ".");
const [ID, network] = [["stock", "lamp"], createMemoryNetwork()];
const checks = [checkValue(["stock"], pnCounter, ({ after }) => (after < 0 ? "sold out" : undefined))];
const access = { identify: (id) => ({ id, rules: { write: [["stock"]] } }), checks };
const server = await createNode({ types: [pnCounter], clients: network.transport("server"), access });
const served = await server.open(ID, pnCounter);

/** Makes an offline write; or connects, and waits until all is saved or the client has to wait. */
async function visit(root, name, write) {
  const { createClient, pnCounter: type, saveState } = await entryOf(root, ".");
  let mustUpgrade = false;
  const node = await createClient({
    types: [type],
    storage: (await entryOf(root, "./level")).levelStorage(join(folder, name)),
    transport: network.transport("ann"),
    credential: "ann",
    heartbeatMs: 50,
    onNotice: ({ message }) => void (mustUpgrade ||= message.includes("upgrade the client")),
  });
  const counter = await node.open(ID, type);
  const isDone = () => write || mustUpgrade || saveState(node).getSnapshot().status === "saved on the server";
  await (write ? write(counter) : node.connect("memory:/server"));
  while (!isDone()) await setTimeout(20);
  await node.close();
  return served.value();
}

await visit(release, "data", async (counter) => {
  await counter.mutate((count) => count.decrement(100));
  await counter.mutate((count) => count.increment(10));
});
cpSync(join(folder, "data"), join(folder, "backup"), { recursive: true });
console.log(
  JSON.stringify([await visit(checkout, "data"), await visit(release, "backup"), await visit(checkout, "backup")]),
);
await server.close();
