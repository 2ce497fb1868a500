// A tab without a transport, which shares the store of tabs-page.ts and has a table.
import { createClient } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";

declare global {
  /** Without a user, the tab is a guest's. */
  var countCards: (user?: string) => Promise<number>;
}

const schema = unchecked<{ board: string; id: number }>();
const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema });

globalThis.countCards = async (user) => {
  const storage = levelStorage("app-ann");
  const login = user === undefined ? { credential: [] } : { user, credential: user };
  const node = await createClient({ types: [cards.type], storage, tabs: sharedTabs(), ...login });
  const table = await openTable(node, cards);
  await table.synced();
  return table.size;
};
