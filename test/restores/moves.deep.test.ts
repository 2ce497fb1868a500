// A row is moved between two partitions after the first has been restored, and before anybody has announced the second.
import { fleetGroups } from "@coppice/storage/fleet";
import { type Node, type NodeOptions, digestOf, exportGroups, importGroups } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { ACK, SOON, newStorage, renewal, restored } from "./restored.ts";

const schema = unchecked<{ list: string; id: string }>();
const cards = defineTable({ name: "cards", key: ["list", "id"], partitionBy: "list", schema });
const access = { identify: (id: string) => ({ id, rules: { write: [["cards"]] } }) };
const PENDING = expect.objectContaining({ code: "RESTORE_PENDING" }) as Error;

type Mover = "member" | "tab of a member" | "client";

async function halfRestored(role: Mover) {
  const [stage, storage] = [new Stage(), newStorage()];
  const { network } = stage;
  const start = Date.now();
  const common: NodeOptions = { types: [cards.type] };
  const origin = await stage.start({ ...common, storage, transport: network.transport("origin") });
  await (await openTable(origin, cards)).putAll(["x", "y"].map((list) => ({ list, id: list })));
  await origin.snapshot();
  const startRestored = async (list: string): Promise<Node> => {
    const backup = exportGroups(storage, { prefix: ["cards", list] });
    return stage.start({
      ...common,
      storage: await restored(backup, start - 60_000),
      transport: network.transport(list),
    });
  };
  const [x, y] = [await startRestored("x"), await startRestored("y")];

  // The member's clock stops before the restore, so that no refusal ends early on a busy machine.
  const clock: { stoppedAt?: number } = {};
  const own = { ...common, now: () => clock.stoppedAt ?? Date.now() };
  const startMember = () =>
    stage.node(role === "client" ? "member" : role, {
      ...own,
      ...(role === "client" && { clients: network.transport("server"), access }),
    });
  let member = await startMember();
  await member.connect("memory:/origin");
  let held = await openTable(member, cards);
  await expect.poll(() => held.has(["x", "x"]) && held.has(["y", "y"]), SOON).toBe(true);
  if (role === "client") await member.caughtUp();
  await origin.close();
  await held.putAll(["x", "y"].map((list) => ({ list, id: "mistake" })));

  let node = member;
  if (role === "tab of a member") node = await stage.node(role, own);
  const startClient = async (): Promise<void> => {
    const device = {
      user: "ann",
      credential: "ann",
      storage: stage.far.storage(),
      transport: network.transport("ann"),
    };
    node = await stage.start({ ...common, ...device });
    await node.connect("memory:/server");
  };
  if (role === "client") await startClient();
  let table = await openTable(node, cards);
  const rows = (of = table) => Array.from(of.rows(), ({ list, id }) => `${list}:${id}`);
  await expect.poll(() => rows().length, SOON).toBe(4);
  const stoppedAt = (clock.stoppedAt = Date.now());
  await x.connect("memory:/near");
  await expect.poll(() => rows(), SOON).toEqual(["x:x", "y:mistake", "y:y"]);
  const move = (id: string, from: string, list: string) =>
    transact(() => [table.delete([from, id]), table.put({ list, id })], ACK);
  const restoreRest = async (): Promise<void> => {
    await y.connect("memory:/near");
    await expect.poll(() => table.has(["y", "mistake"]), SOON).toBe(false);
  };
  // The server answers in order, so it has seen all earlier writes by then.
  const fence = (id = "z") => transact(() => table.put({ list: "z", id }), ACK);
  const skip = (ms: number) => (clock.stoppedAt = stoppedAt + ms);
  /** Of tabs, the other one becomes the holder. */
  const restart = async (atMs = 0, shortRuns: readonly number[] = []): Promise<void> => {
    await member.close();
    for (const ms of shortRuns) {
      skip(ms);
      await (await startMember()).close();
    }
    skip(atMs);
    if (role === "tab of a member") return;
    held = await openTable((member = await startMember()), cards);
    if (role === "member") table = held;
    else await node.connect("memory:/server");
  };
  const reload = async (): Promise<void> => {
    await node.close();
    await startClient();
    table = await openTable(node, cards);
  };
  const newTab = () => stage.node("tab of a member", own);
  const replaceAll = (all: { list: string; id: string }[]) => table.replaceAll(all);
  return {
    held,
    rows,
    move,
    replaceAll,
    restoreRest,
    skip,
    newTab,
    restart,
    reload,
    heldRows: () => rows(held),
    fence,
  };
}

test.for<Mover>(["member", "tab of a member"])("a %s refuses the move until the restore is complete", async (role) => {
  const { rows, move, restoreRest } = await halfRestored(role);
  expect(() => move("x", "x", "y")).toThrow(PENDING);
  expect(() => move("y", "y", "x")).toThrow(PENDING);
  await restoreRest();
  await move("x", "x", "y");
  expect(rows()).toEqual(["y:x", "y:y"]);
});

test("a tab refuses the move if it opens the table after the first group was restored", async () => {
  const { newTab, restoreRest } = await halfRestored("tab of a member");
  const table = await openTable(await newTab(), cards);
  const move = () => transact(() => [table.delete(["x", "x"]), table.put({ list: "y", id: "x" })]);
  expect(move).toThrow(PENDING);
  await restoreRest();
  await expect.poll(() => table.has(["y", "mistake"]), SOON).toBe(false);
  await move();
  expect(Array.from(table.rows(), ({ list }) => list)).toEqual(["y", "y"]);
});

test.for<Mover>(["member", "tab of a member"])("a %s moves the row if the rest is not restored", async (role) => {
  const { rows, move, skip } = await halfRestored(role);
  skip(30_000);
  void move("x", "x", "y");
  expect(rows()).toEqual(["y:mistake", "y:x", "y:y"]);
});

test.for([
  ["x", "y"],
  ["y", "x"],
] as const)("a client's move from %s to %s is set aside whole", async ([from, to]) => {
  const { held, rows, move, restoreRest, fence } = await halfRestored("client");
  const outcome = move(from, from, to).catch((error: unknown) => error);
  await fence();
  await restoreRest();
  expect(await outcome).toBeInstanceOf(Error);
  await expect.poll(() => [rows(), rows(held)], SOON).toEqual([0, 1].map(() => ["x:x", "y:y", "z:z"]));
});

test("a client's replaceAll that moves a row is set aside whole", async () => {
  const { held, rows, replaceAll, restoreRest, fence } = await halfRestored("client");
  void replaceAll(["x", "y"].map((id) => ({ list: "y", id }))).catch(() => {});
  await expect.poll(() => rows(), SOON).toEqual(["y:x", "y:y"]);
  await fence();
  await restoreRest();
  await expect.poll(() => [rows(), rows(held)], SOON).toEqual([0, 1].map(() => ["x:x", "y:y", "z:z"]));
});

test("a client's move counts if the rest is not restored", async () => {
  const { held, rows, move, fence, skip } = await halfRestored("client");
  const moved = move("x", "x", "y");
  await fence();
  expect(held.has(["y", "x"])).toBe(false);
  skip(30_000);
  await moved;
  expect(rows(held)).toEqual(["y:mistake", "y:x", "y:y", "z:z"]);
});

test.for([0, 1_800_000])("a member that restarts twice after %i ms still refuses the move", async (downMs) => {
  const { rows, move, restoreRest, restart } = await halfRestored("member");
  await restart(downMs);
  expect(() => move("x", "x", "y")).toThrow(PENDING);
  await restart(downMs + 10_000);
  expect(() => move("y", "y", "x")).toThrow(PENDING);
  await restoreRest();
  await move("x", "x", "y");
  expect(rows()).toEqual(["y:x", "y:y"]);
});

test("restarts do not prolong the refusal", async () => {
  const { rows, move, restart } = await halfRestored("member");
  await restart(30_000, [0, 20_000]);
  void move("x", "x", "y").catch(() => {});
  expect(rows()).toEqual(["y:mistake", "y:x", "y:y"]);
});

test("a restart does not bring back a refusal that has ended", async () => {
  const { rows, move, restart, skip } = await halfRestored("member");
  skip(30_000);
  void move("x", "x", "y").catch(() => {});
  await restart(30_000);
  void move("x", "y", "x").catch(() => {});
  expect(rows()).toEqual(["x:x", "y:mistake", "y:y"]);
});

test("a tab of a new holder refuses the move", async () => {
  const { newTab, restart, restoreRest } = await halfRestored("tab of a member");
  await restart();
  const table = await openTable(await newTab(), cards);
  const move = () => transact(() => [table.delete(["x", "x"]), table.put({ list: "y", id: "x" })]);
  expect(move).toThrow(PENDING);
  await restoreRest();
  await expect.poll(() => table.has(["y", "mistake"]), SOON).toBe(false);
  await move();
});

test.for(["restart", "reload"] as const)("a client's move is set aside whole after a %s", async (step) => {
  const scene = await halfRestored("client");
  const { rows, heldRows, move, restoreRest, fence } = scene;
  void move("x", "x", "y").catch(() => {});
  await fence();
  await scene[step]();
  await fence("again");
  await restoreRest();
  await expect.poll(() => [rows(), heldRows()], SOON).toEqual([0, 1].map(() => ["x:x", "y:y", "z:again", "z:z"]));
});

test("a server of a fleet refuses the move if it opens the table during an import", async () => {
  const stage = new Stage();
  const start = Date.now();
  const open = async () =>
    openTable(await stage.start({ types: [cards.type], fleet: stage.fleet.journal(), now: () => start }), cards);
  await (await open()).putAll(["x", "y"].map((list) => ({ list, id: list })));
  const journal = stage.fleet.journal();
  await journal.open();
  const groups = fleetGroups(journal, digestOf);
  await importGroups(groups, exportGroups(groups, { prefix: ["cards", "x"] }), renewal(start));
  const table = await open();
  expect(() => transact(() => [table.delete(["x", "x"]), table.put({ list: "y", id: "x" })])).toThrow(PENDING);
});
