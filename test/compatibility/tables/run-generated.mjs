// Runs generated imports on a built checkout, and prints the stored rows and the keys of the bad lines of each as JSON.
//   node run-generated.mjs BUILT_CHECKOUT FIRST_SEED COUNT [--former]
import { inspect } from "node:util";
import { entryOf } from "./entry.mjs";
import { programOf } from "./generated.mjs";

const [root, first, count, flag] = process.argv.slice(2);
const added = flag === "--former" ? { wholeRows: true, trustSchema: true } : {};
const { createNode } = await entryOf(root, ".");
const { defineTable, importRows, openTable } = await entryOf(root, "./collections");

const results = {};
for (let seed = Number(first); seed < Number(first) + Number(count); seed++) {
  const { schema, stored, text, length, options } = programOf(seed);
  const node = await createNode({});
  const table = await openTable(node, defineTable({ name: "rows", key: "id", schema }));
  await table.putAll(stored);
  const bad = [];
  const onBad = ({ line }) => bad.push(String(line - (options.format === "csv" ? 2 : 1)));
  await importRows(table, new Blob([text]), { ...options, ...added, onBad }).catch(() => bad.push("all"));
  const rows = Array.from(table.rows(), ({ id, v, note }) => [id, { v: inspect(v), note }]);
  results[seed] = { rows: Object.fromEntries(rows), length, bad };
  await node.close();
}
console.log(JSON.stringify(results));
