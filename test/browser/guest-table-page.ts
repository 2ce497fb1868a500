// A tab without a credential, which shares the store of tabs-page.ts and has a table.
import { createClient } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";

declare global {
  var countCards: () => Promise<number>;
}

const schema = unchecked<{ board: string; id: number }>();
const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema });

globalThis.countCards = async () => {
  const storage = levelStorage("app");
  const node = await createClient({ types: [cards.type], storage, tabs: sharedTabs(), credential: [] });
  const table = await openTable(node, cards);
  await table.synced();
  return table.size;
};
