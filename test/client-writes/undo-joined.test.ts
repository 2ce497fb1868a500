// @module-tag deep
// Steps that `mergeMs` has joined from several writes, when a rebase drops a part of them.
import { createUndoManager, lwwMap, checkValue } from "coppice";
import { transact } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { SERVER, onSite, rowsOf } from "./site.ts";

const MOVES = {
  "to a free key": { target: { board: "q", id: "y" }, moved: "q.x=B q.y=A" },
  "onto another row": { target: { board: "q", id: "x" }, moved: "q.x=A" },
  "within its partition": { target: { board: "p", id: "y" }, moved: "p.y=A q.x=B" },
};

const cases = Object.entries(MOVES).flatMap(([where, move]) =>
  ["delete", "put"].flatMap((first) =>
    ["p", "q", "r"].flatMap((board) =>
      ["before", "between", "after"].flatMap((when) =>
        [true, false].map((isJoined) => ({ ...move, where, first, board, when, isJoined })),
      ),
    ),
  ),
);

it.for(cases)(
  "a move $where, $first first, with $board rebased $when its writes, is undone whole or stays; joined edit: $isJoined",
  { tags: "deep" },
  ({ target, moved, first, board, when, isJoined }) =>
    onSite(async (site) => {
      await site.serve();
      await site.server.cards.putAll([
        { board: "p", id: "x", title: "A" },
        { board: "q", id: "x", title: "B" },
        ...["p", "q", "r"].map((each) => ({ board: each, id: "other" })),
      ]);
      const { cards } = await site.open("ann");
      await site.rest();
      const history = createUndoManager(cards, { mergeMs: Infinity });
      const writes = [() => cards.delete(["p", "x"]), () => cards.put({ ...target, title: "A" })];
      if (first === "put") writes.reverse();
      void cards.update([board, "other"], { title: "bad" });
      if (!isJoined) history.startStep();
      if (when === "before") await site.rest();
      void writes[0]?.();
      if (when === "between") await site.rest();
      void writes[1]?.();
      await site.rest();
      await history.undo();
      await history.undo();
      await site.rest();
      const rows = [...site.server.cards.rows()].filter(({ id }) => id !== "other");
      expect(rows.map((row) => `${row.board}.${row.id}=${row.title}`).join(" ")).toBe(isJoined ? moved : "p.x=A q.x=B");
    }),
);

it("the writes that join a dropped step take their rows from earlier steps, and a pause ends it", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll(["p", "q", "r"].map((board) => ({ board, id: board })));
    const { cards } = await site.open("ann");
    await site.rest();
    const history = createUndoManager(cards, { mergeMs: 500 });
    const rename = (from: string, id: string): unknown => [cards.delete(["p", from]), cards.put({ board: "p", id })];
    const keys = () => history.history().undo.map((step) => step.keys.join(" "));
    await cards.update(["r", "r"], { title: "kept" });
    history.startStep();
    await transact(() => rename("p", "second"));
    history.startStep();
    void cards.update(["q", "q"], { title: "bad" });
    await sleep(200);
    await cards.update(["q", "q"], { title: "corrected" });
    expect(keys()).toEqual(["p,p p,second", "r,r"]);
    expect(() => transact(() => [rename("second", "third"), history.canUndo, expect.fail("no")])).toThrow("no");
    expect(keys()).toEqual(["p,p p,second", "r,r"]);
    rename("second", "third");
    await sleep(500);
    await cards.update(["q", "q"], { title: "later" });
    expect(keys()).toEqual(["q,q", "r,r"]);
  }));

it("a move between the keys of a map stays whole if the group is rebased between its writes", () =>
  onSite(async (site) => {
    const [id, type] = [["values", "map"], lwwMap<string>()];
    site.types.push(type);
    site.access = { checks: [checkValue(id, type, ({ after }) => after?.["refused"])] };
    await site.serve();
    const map = await (await site.open("ann")).node.open(id, type);
    await map.mutate((each) => each.set("from", "value"));
    await site.rest();
    const history = createUndoManager(map, { mergeMs: Infinity });
    void map.mutate((each) => each.set("refused", "bad"));
    void map.mutate((each) => each.delete("from"));
    await site.rest();
    await map.mutate((each) => each.set("to", "value"));
    expect([await history.undo(), map.value()]).toEqual([undefined, { to: "value" }]);
  }));

it("without mergeMs, a write joins no step whose time was ahead", () =>
  onSite(async (site) => {
    await site.serve();
    site.isOffline = true;
    const { node, cards } = await site.open("ann", { now: () => Date.now() + 7_200_000 });
    const history = createUndoManager(cards);
    await cards.put({ board: "p", id: "early" });
    await node.connect(SERVER);
    await site.rest();
    await cards.put({ board: "p", id: "late" });
    await history.undo();
    expect(rowsOf({ cards })).toEqual(["p.early"]);
  }));
