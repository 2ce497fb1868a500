// Users take turns on two rows, the server returns to a copy from before their writes, and they come back one by one.
import { createUndoManager, orSet, pnCounter } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { Random } from "../simulation/random.ts";
import { LOG, type Site } from "./site.ts";

const NOTES = defineTable({
  name: "values",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<{ board: string; id: string; title?: string; n?: number; log?: string[]; tags?: string[] }>(),
  fields: { n: pnCounter, log: LOG, tags: orSet<string>() },
});
const openNotes = (node: Parameters<typeof openTable>[0]) => openTable(node, NOTES);
type Notes = Awaited<ReturnType<typeof openNotes>>;

const BOARDS = ["p", "q"];
const IDS = ["x", "y"];
const KINDS = ["update", "add", "delete", "move", "undo", "undo", "redo"];

export interface Ending {
  /** By the id of a row: how it appears on each board that has it. */
  readonly before: Record<string, string[]>;
  readonly after: Record<string, string[]>;
  /** What each user sees in the end. */
  readonly shown: Record<string, string[]>[];
  /** The ids of the rows with a write that is set aside. */
  readonly listed: string[];
}

/** Steps such as `ann delete x`. `x` exists at first, and `y` does not. */
export function drawSteps(seed: number, length: number): string[] {
  const random = new Random(seed, "restore course");
  const ids = random.pick([IDS, ["x"], ["y"]]);
  let user = "ann";
  return Array.from({ length }, () => {
    if (random.chance(0.45)) user = user === "ann" ? "bob" : "ann";
    return `${user} ${random.pick(KINDS)} ${random.pick(ids)}`;
  });
}

/** A write to an absent row inserts it. Each has values of its own, so the result shows which ones count. */
function write(notes: Notes, kind: string, id: string, index: number): unknown {
  const row = BOARDS.map((board) => notes.get([board, id])).find((found) => found !== undefined);
  const [text, amount] = [`${index}`, 2 ** index];
  if (row === undefined) return notes.put({ board: "p", id, title: text, n: amount, log: [text], tags: [text] });
  const key = [row.board, id] as const;
  if (kind === "update") return notes.update(key, { title: text });
  if (kind === "add")
    return notes.change(key, ({ n, log, tags }) => void [n.increment(amount), log.append(text), tags.add(text)]);
  if (kind === "delete") return notes.delete(key);
  const moved = { ...row, board: row.board === "p" ? "q" : "p", log: [...row.log], tags: [...row.tags] };
  return transact(() => [notes.delete(key), notes.put(moved)]);
}

/** A rebase may change the order of a log. */
function rowsById(notes: Notes): Record<string, string[]> {
  const shown = (id: string): string[] =>
    BOARDS.flatMap((board) => notes.get([board, id]) ?? []).map(
      ({ board, title, n, log, tags }) =>
        `${board} ${title} ${n} [${log.toSorted().join()}] [${tags.toSorted().join()}]`,
    );
  return Object.fromEntries(IDS.map((id) => [id, shown(id)]));
}

export async function runCourse(site: Site, steps: readonly string[], returns: readonly string[]): Promise<Ending> {
  site.types.push(NOTES.type);
  await site.serve();
  const first = await openNotes(site.server.node);
  await first.putAll([
    { board: "p", id: "x", title: "first", n: 1000, log: ["first"], tags: ["first"] },
    { board: "q", id: "other" },
  ]);
  const backup = await site.backup("server");
  const users = new Map<string, { readonly notes: Notes; readonly history: Record<"undo" | "redo", () => unknown> }>();
  for (const name of returns) {
    const notes = await openNotes((await site.open(name)).node);
    users.set(name, { notes, history: createUndoManager(notes) });
  }
  for (const [index, step] of steps.entries()) {
    await sleep(700);
    const [name = "", kind = "", id = ""] = step.split(" ");
    const user = users.get(name);
    if (user) void (kind === "undo" || kind === "redo" ? user.history[kind]() : write(user.notes, kind, id, index));
  }
  await sleep(700);
  const before = rowsById(first);
  await site.close(...returns);
  await site.serve(backup);
  const devices = [];
  for (const name of returns) {
    const { node } = await site.open(name);
    devices.push({ node, notes: await openNotes(node) });
    if (!(await site.rest())) throw new Error(`the writes of ${name} do not settle`);
  }
  const states = (await Promise.all(devices.map(({ node }) => node.listSetAside()))).flat();
  const keys = states.flatMap(({ writes = [] }) => writes.flatMap((each) => each.keys ?? []));
  const listed = IDS.filter((id) => keys.some((key) => key.endsWith(id)));
  const after = rowsById(await openNotes(site.server.node));
  const shown = devices.map(({ notes }) => rowsById(notes));
  await site.close(...returns);
  await site.server.node.close();
  return { before, after, shown, listed };
}
