// A member moves a row and deletes the partition that it came from, while its storage refuses commits. Prints the boards on which
// its peer has the row, before and after the storage recovers.
import { SimulatedDisk } from "@coppice/storage/testing";
import { createMemoryNetwork, createNode } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { setTimeout as sleep } from "node:timers/promises";

const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema: unchecked() });
const network = createMemoryNetwork();
const disk = new SimulatedDisk();
const start = (name, storage) =>
  createNode({ types: [cards.type], transport: network.transport(name), storage, onNotice() {} });

/** The test that starts this process ends it after a timeout. */
async function until(holds) {
  while (!holds()) await sleep(5);
}

const member = await start("member", disk.backend());
const peer = await start("peer", new SimulatedDisk().backend());
await peer.connect("memory:/member");
const here = await openTable(member, cards);
const there = await openTable(peer, cards);
const boards = () => [...there.rows()].filter(({ id }) => id === "moved").map(({ board }) => board);
await here.putAll([
  { board: "from", id: "moved" },
  { board: "to", id: "other" },
]);
await until(() => there.size === 2);

let failures = 0;
disk.faults.fail = (operation) => (operation === "write" ? new Error(`quota, attempt ${++failures}`) : undefined);
transact(() => {
  here.delete(["from", "moved"]);
  here.put({ board: "to", id: "moved" });
}).catch(() => {});
member.delete(["cards", "from"]).catch(() => {});
// What the member sends around the first commit has arrived by its retry.
await until(() => failures >= 2);
const during = boards();

disk.faults.fail = () => undefined;
await until(() => boards().join() === "to");
console.log(JSON.stringify({ during, after: boards() }));
await Promise.all([member.close(), peer.close()]);
