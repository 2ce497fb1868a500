// Runs the cases on a built checkout, and prints the stored rows of each, or "refused", as JSON.
//   node run-cases.mjs BUILT_CHECKOUT [--former | --row]
import { setImmediate } from "node:timers/promises";
import { CASES } from "./cases.mjs";
import { entryOf } from "./entry.mjs";
import { ROW_CASES } from "./row-cases.mjs";

const [root, flag] = process.argv.slice(2);
const { createNode, list, pnCounter } = await entryOf(root, ".");
const { defineTable, importRows, openTable, unchecked } = await entryOf(root, "./collections");

async function storedRows({ run, former = {} }) {
  const added = flag === "--former" ? former : {};
  const node = await createNode({});
  const fields = { visits: pnCounter, steps: list() };
  let declared = {};
  const open = (options) => {
    declared = options.fields ?? declared;
    return openTable(node, defineTable({ name: "rows", key: "id", ...options, ...added.table }));
  };
  const load = (table, file, options) => {
    const isCsv = typeof file === "string";
    const text = isCsv ? file : file.map((row) => JSON.stringify(row)).join("\n");
    return importRows(table, new Blob([text]), { format: isCsv ? "csv" : "jsonl", ...options, ...added.file });
  };
  try {
    await run({ open, load, fields });
    return [...(await open({ schema: unchecked(), fields: declared })).rows()];
  } catch {
    return "refused";
  } finally {
    await node.close();
  }
}

const cases = flag === "--row" ? ROW_CASES : CASES;
const results = {};
let running;
// It would end a program, as it does on 0.2.0 where a schema throws for a stored row.
process.on("unhandledRejection", () => (results[running] = "crashed"));
for (running of Object.keys(cases)) {
  const rows = await storedRows(cases[running]);
  // Rejections are reported in a later turn.
  await setImmediate();
  results[running] ??= rows;
}
console.log(JSON.stringify(results));
