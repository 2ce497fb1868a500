// The server's process: a table on LevelDB or in a fleet, with or without a check.
import { createNode } from "coppice";
import { openTable } from "coppice/collections";
import { startGateway, webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { postgresFleet } from "coppice/postgres";
import { answerCommands } from "../replication/commands.ts";
import { cpuNs } from "../replication/figure.ts";
import { CARDS, PRICE_CHECK } from "./cards.ts";

export interface Setup {
  readonly rows: number;
  /** Whether the server keeps the table open, so that a check could read it. */
  readonly isOpen?: boolean;
  /** The URL of a fleet's database. */
  readonly fleet?: string;
}

answerCommands({
  async serve({ path, rows, isOpen, fleet, isChecked }: Setup & { path: string; isChecked: boolean }): Promise<string> {
    const [types, clients] = [[CARDS.type], webSocketClients()];
    const node = await createNode({
      types,
      ...(fleet === undefined ? { storage: levelStorage(path) } : { fleet: postgresFleet(fleet) }),
      clients,
      access: { identify: (id) => ({ id, rules: { write: [["cards"]] } }), checks: isChecked ? [PRICE_CHECK] : [] },
      limits: { clientEventsPerSecondMax: 1_000_000 },
    });
    const table = await openTable(node, CARDS);
    const card = { author: "ann", title: "A card", column: "open", price: 10 };
    await table.putAll(Array.from({ length: rows }, (_, index) => ({ id: `card-${index}`, ...card })));
    if (isOpen !== true) table.close();
    return (await startGateway({ node, types, clients })).url;
  },
  cpuNs,
});
