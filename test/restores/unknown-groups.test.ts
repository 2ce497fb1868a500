// @module-tag deep
// The first restored group to reach a member is one that it did not have.
import { type NodeOptions, exportGroups } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { SOON, newStorage, restored } from "./restored.ts";

const schema = unchecked<{ list: string; id: string }>();
const cards = defineTable({ name: "cards", key: ["list", "id"], partitionBy: "list", schema });
const PENDING = expect.objectContaining({ code: "RESTORE_PENDING" }) as Error;
const [MINUTE, DAY] = [60_000, 86_400_000];

interface Member {
  readonly member: string;
  readonly hasRun?: boolean;
  readonly opensFirst?: boolean;
  readonly options?: NodeOptions;
}

/** Returns a move out of the partition `x`, which was restored `ageMs` ago, into `y`, which has the former epoch. */
async function moveOf({ hasRun = false, opensFirst = false, options }: Member, ageMs: number) {
  const [stage, storage, start] = [new Stage(), newStorage(), Date.now()];
  const types = [cards.type];
  const origin = await stage.start({ types, storage });
  await (await openTable(origin, cards)).put({ list: "x", id: "x" });
  await origin.snapshot();
  const far = await stage.peer("member", { types, storage: await restored(exportGroups(storage), start - ageMs) });
  if (far !== undefined) await (await openTable(far, cards)).put({ list: "y", id: "y" });

  if (hasRun) await (await stage.node("member", options)).close();
  // The clock stands still, so that no refusal ends early on a busy machine.
  const node = await stage.node("member", { types, now: () => start, ...options });
  if (opensFirst) await openTable(node, cards, { partition: "x" });
  await node.connect("memory:/far");
  const table = await openTable(node, cards);
  await expect.poll(() => table.size, SOON).toBe(2);
  return () => transact(() => [table.delete(["x", "x"]), table.put({ list: "y", id: "x" })]);
}

const RETURNING: Member[] = [
  { member: "returning member", hasRun: true },
  { member: "returning member with the group open", hasRun: true, opensFirst: true },
];
const LEARNING: Member[] = [
  { member: "new member" },
  { member: "new member with the group open", opensFirst: true },
  { member: "selecting member", hasRun: true, options: { replicate: "opened" } },
];

test.for(RETURNING)("a $member refuses the move, however old the restore is", async (member) => {
  expect(await moveOf(member, DAY)).toThrow(PENDING);
});

test.for(LEARNING)("a $member refuses the move only if the restore is recent", async (member) => {
  expect(await moveOf(member, MINUTE)).toThrow(PENDING);
  const move = await moveOf(member, DAY);
  await move();
});
