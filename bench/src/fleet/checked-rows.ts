// The statements for an import into a table with a check, whose writers do not wait for the server.
import { setImmediate as turn, setTimeout as sleep } from "node:timers/promises";
import { createClient, createMemoryNetwork, createNode, memoryStorage, saveState } from "coppice";
import { checkRows, defineTable, openTable, unchecked } from "coppice/collections";
import { startGateway, webSocketClients } from "coppice/http";
import { postgresFleet } from "coppice/postgres";
import type { Figure } from "../replication/figure.ts";
import type { Postgres } from "./database.ts";
import { figure } from "./goal.ts";
import { openRelay } from "./relay.ts";
import { range } from "./server.ts";
import { sent } from "./statements.ts";

const ROWS = 120;
const GOAL = 130;
const ROUND_TRIP_MS = 10;
const schema = unchecked<{ board: number; id: number }>();
const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema });
const identify = (id: string) => ({ id, rules: { write: [["cards"]] } });

export async function checkedRows(postgres: Postgres): Promise<Figure[]> {
  using relay = await openRelay(postgres.url);
  relay.delayMs = ROUND_TRIP_MS;
  const count = (boards: number, clients: number, isChecked = true): Promise<number> =>
    importRows(`${relay.url}?schema=rows_${boards}_${clients}_${isChecked}`, boards, clients, isChecked);
  return [
    figure(`statements for ${ROWS} checked rows in 4 partitions`, await count(4, 1), "", GOAL),
    figure("the same without a check", await count(4, 1, false), ""),
    figure("with a check, in one partition", await count(1, 1), "", GOAL),
    figure(`with a check, in ${ROWS} partitions`, await count(ROWS, 1), "", GOAL),
    figure("with a check, from 11 clients in 30 partitions", await count(30, 11), "", GOAL),
    figure(
      "with a check, as HTTP requests with idempotency keys",
      await postRows(`${relay.url}?schema=posted`),
      "",
      GOAL,
    ),
  ];
}

async function importRows(url: string, boards: number, clients: number, isChecked: boolean): Promise<number> {
  const [types, network, signal] = [[cards.type], createMemoryNetwork(), AbortSignal.timeout(120_000)];
  const checks = isChecked ? [checkRows(cards, () => undefined)] : [];
  const access = { identify, checks };
  await using server = await createNode({
    types,
    access,
    fleet: postgresFleet(url),
    clients: network.transport("server"),
  });
  const stored = await openTable(server, cards);
  await Promise.all(range(boards).map(async (board) => await stored.put({ board, id: -1 })));
  const writers = await Promise.all(
    range(clients).map(async (index) => {
      const credential = `user${index}`;
      const client = await createClient({
        types,
        storage: memoryStorage(),
        transport: network.transport(credential),
        credential,
      });
      await client.connect("memory:/server");
      const table = await openTable(client, cards);
      await table.synced();
      return { client, table };
    }),
  );
  const before = sent.statements;
  for (const id of range(ROWS)) {
    await writers[id % clients]?.table.put({ board: id % boards, id });
    await turn();
  }
  const isSaved = (): boolean =>
    writers.every(({ client }) => saveState(client).getSnapshot().status === "saved on the server");
  while (stored.size < boards + ROWS || !isSaved()) await sleep(10, undefined, { signal });
  const statements = sent.statements - before;
  await Promise.all(writers.map(({ client }) => client.close()));
  return statements;
}

async function postRows(url: string): Promise<number> {
  const table = defineTable({ name: "cards", key: "id", schema: unchecked<{ id: string }>() });
  const [types, access] = [[table.type], { identify, checks: [checkRows(table, () => undefined)] }];
  const clients = webSocketClients();
  await using node = await createNode({ types, access, clients, fleet: postgresFleet(url) });
  await using gateway = await startGateway({ node, types, clients, port: 0 });
  const post = async (id: string): Promise<void> => {
    const response = await fetch(`${gateway.url}/v1/groups/cards%2F/operations`, {
      method: "POST",
      headers: { authorization: "Bearer user", "content-type": "application/json", "idempotency-key": id },
      body: JSON.stringify({ type: table.type.name, operations: [{ op: "set", args: [id, { id }] }] }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  };
  await post("first");
  const before = sent.statements;
  await Promise.all(range(ROWS).map((id) => post(`row${id}`)));
  return sent.statements - before;
}
