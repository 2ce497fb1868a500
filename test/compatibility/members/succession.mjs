// Members of two builds replace each other by turns: `node succession.mjs FIRST SECOND`. Prints what the last one holds.
import { pathToFileURL } from "node:url";

const load = (root) => import(pathToFileURL(`${root}/packages/server/dist/index.js`).href);
const builds = await Promise.all(process.argv.slice(2).map(load));
const network = builds[0].createMemoryNetwork();
const [copied, reports] = [[], []];
let former;
for (let turn = 0; turn < 5; turn++) {
  const { createNode, gCounter, memoryStorage } = builds[turn % 2];
  const transport = network.transport(`m${(turn * 3) % 5}`);
  const node = await createNode({ types: [gCounter], storage: memoryStorage(), transport });
  if (former !== undefined) await node.connect(former.addresses()[0]);
  if (former !== undefined) copied.push(await node.caughtUp().then(() => events(node)));
  for (let index = 0; index < 300; index++)
    await (await node.open(["counts", index], gCounter)).mutate((counter) => counter.increment());
  if (former !== undefined) reports.push(await former.leave());
  former = node;
}
console.log(JSON.stringify({ copied, reports, events: events(former) }));
await former.close();

function events(node) {
  return [...node.groups()].reduce((sum, group) => sum + group.events, 0);
}
