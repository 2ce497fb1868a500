// Two members of a checkout load one file, and meet through a member of a release, which then counts down to 0.
// Prints the rows of all three before and after that, as JSON.
//   node mixed-loads.mjs BUILT_CHECKOUT BUILT_RELEASE
import { setTimeout } from "node:timers/promises";
import { entryOf } from "./entry.mjs";

const [checkout, release] = process.argv.slice(2);
const network = (await entryOf(checkout, ".")).createMemoryNetwork();

async function start(root, name) {
  const { createNode, list, pnCounter } = await entryOf(root, ".");
  const { defineTable, importRows, openTable, unchecked } = await entryOf(root, "./collections");
  const node = await createNode({ transport: network.transport(name), syncIntervalMs: 50 });
  const fields = { visits: pnCounter, steps: list() };
  const table = await openTable(node, defineTable({ name: "pages", key: "id", schema: unchecked(), fields }));
  if (root === checkout)
    await importRows(table, new Blob(['{"id":"home","visits":5,"steps":["a"]}']), { format: "jsonl" });
  return { node, table };
}

const members = [await start(release, "old"), await start(checkout, "a"), await start(checkout, "b")];

async function convergedRows() {
  do await setTimeout(20);
  while (new Set(members.map(({ node }) => [...node.groups()][0]?.digest)).size > 1);
  return members.map(({ table }) => table.get("home"));
}

for (const { node } of members.slice(1)) await node.connect("memory:/old");
const loaded = await convergedRows();
await members[0].table.change("home", ({ visits }) => visits.decrement(visits.get()));
console.log(JSON.stringify({ loaded, reset: await convergedRows() }));
await Promise.all(members.map(({ node }) => node.close()));
