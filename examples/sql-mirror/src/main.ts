// A node, or a server of a fleet, that takes commands from its standard input.
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { createNode } from "coppice";
import { openTable } from "coppice/collections";
import { feedStatus } from "coppice/feeds";
import { levelStorage } from "coppice/level";
import { postgresFleet } from "coppice/postgres";
import pg from "pg";
import { cards } from "./cards.ts";
import { mirror } from "./mirror.ts";

const COMMANDS = "commands: put BOARD ID TITLE, delete BOARD ID, list, status";
const { sql, data, fleet } = parseArgs({
  options: { sql: { type: "string" }, data: { type: "string" }, fleet: { type: "string" } },
}).values;
if (sql === undefined || (data === undefined) === (fleet === undefined)) {
  console.error(`usage: main.js --sql URL (--data DIRECTORY | --fleet URL)\n${COMMANDS}`);
  process.exit(2);
}

// The last limit keeps a frozen server from holding its locks.
const limits = { connectionTimeoutMillis: 10_000, query_timeout: 10_000, idle_in_transaction_session_timeout: 10_000 };
const pool = new pg.Pool({ connectionString: sql, ...limits });
// The feed reports and repeats what fails with a lost connection.
pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));
const node = await createNode({
  ...(data === undefined ? { fleet: postgresFleet(fleet ?? "") } : { storage: levelStorage(data) }),
  feeds: [mirror(pool)],
});
const table = await openTable(node, cards);

async function run([command, board = "", id, ...title]: readonly string[]): Promise<string> {
  if (command === "list") return JSON.stringify([...table.rows()]);
  if (command === "status") return JSON.stringify(feedStatus(node)[0]);
  if (command === "put") await table.put({ board, id: Number(id), title: title.join(" ") });
  else if (command === "delete") await table.delete([board, Number(id)]);
  else return COMMANDS;
  return "ok";
}

for await (const line of createInterface({ input: process.stdin }))
  console.log(await run(line.trim().split(" ")).catch(String));
await node.close();
await pool.end();
