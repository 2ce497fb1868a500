// Transactions that a client makes without a credential or transport, and sends after its first login.
import { createClient, createMemoryNetwork, createNode, saveState } from "@coppice/replication";
import { SimulatedDisk } from "@coppice/storage/testing";
import { memoryStorage } from "@coppice/storage";
import { expect, it } from "vitest";
import { checkRows, defineTable, openTable, transact, unchecked } from "../index.ts";

const schema = unchecked<{ board: string; id: number }>();
const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema });
const types = [cards.type];

it.for([
  { target: "open", boards: ["open"], setAside: 0 },
  { target: "locked", boards: ["home"], setAside: 2 },
])("a guest's move to the board $target counts in both partitions or none", async ({ target, boards, setAside }) => {
  const [network, disk] = [createMemoryNetwork(), new SimulatedDisk()];
  await using server = await createNode({
    types,
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: {
      identify: (id) => ({ id, rules: { write: [["cards"]] } }),
      checks: [checkRows(cards, ({ after }) => (after?.board === "locked" ? "locked" : undefined))],
    },
  });
  const guest = await createClient({ types, storage: disk.backend() });
  const table = await openTable(guest, cards);
  await table.put({ board: "home", id: 1 });
  await transact(() => {
    void table.delete(["home", 1]);
    void table.put({ board: target, id: 1 });
  });
  await guest.close();

  // The WebSocket transport has the guest's id, because both find it in the storage.
  const transport = network.transport(guest.id);
  await using ann = await createClient({
    types,
    storage: disk.backend(),
    transport,
    user: "ann",
    credential: "ann",
    onNotice: () => {},
  });
  await ann.connect("memory:/server");
  await expect.poll(() => saveState(ann).getSnapshot()).toMatchObject({ isOnline: true, hasUnsent: false });
  for (const node of [server, ann])
    expect(Array.from((await openTable(node, cards)).rows(), ({ board }) => board)).toEqual(boards);
  expect(await ann.listSetAside()).toHaveLength(setAside);
});
