// Undos in a log and a grow-only counter, which only the actor of the step can express.
import { checkValue, createUndoManager } from "coppice";
import { openTable, transact } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { BOTH, CARDS, SERVER, onSite } from "./site.ts";

const ID = ["values", "v"];
const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };

// `good` and `bad` are steps. `other` is a bad write that no manager records.
it.for([
  { steps: "other good undo", counted: "no yes yes", sum: 0 },
  { steps: "other good undo redo", counted: "no yes yes yes", sum: 1 },
  { steps: "good bad undo", counted: "yes no no", sum: 1 },
  { steps: "bad undo redo undo", counted: "no no no no", sum: 0 },
  { steps: "good good other undo", counted: "yes yes no no", sum: 2 },
])("the promises of $steps agree with the value", ({ steps, counted, sum }) =>
  onSite(async (site) => {
    site.access = { checks: [checkValue(ID, BOTH, ({ after }) => (after?.log.includes("bad") ? "bad" : undefined))] };
    await site.serve();
    const { node } = await site.open("ann");
    const [mine, other] = [await node.open(ID, BOTH), await node.open(ID, BOTH)];
    await node.disconnect("server");
    const manager = createUndoManager(mine);
    const outcomes: Promise<string>[] = [];
    for (const step of steps.split(" ")) {
      const write =
        step === "undo" || step === "redo"
          ? manager[step](CONFIRMED)
          : (step === "other" ? other : mine).mutate((value) => {
              value.sum.increment(1);
              value.log.append(step === "good" ? step : "bad");
            }, CONFIRMED);
      outcomes.push(
        Promise.resolve(write).then(
          () => "yes",
          () => "no",
        ),
      );
      await sleep(5);
    }
    await node.connect(SERVER);
    expect((await Promise.all(outcomes)).join(" ")).toBe(counted);
    const value = (await site.server.node.open(ID, BOTH)).value();
    expect([value.sum, value.log.length]).toEqual([sum, sum]);
  }),
);

it("a transaction that throws brings back no step that a rebase has dropped", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll(["p", "q"].map((board) => ({ board, id: "x", n: 5 })));
    const { node, cards } = await site.open("ann");
    await site.rest();
    const history = createUndoManager(cards);
    const add = (board: string, amount: number): unknown => cards.change([board, "x"], ({ n }) => n.increment(amount));
    await transact(() => [add("p", 3), add("q", -3)]);
    await history.undo();
    await site.rest();
    void (await openTable(node, CARDS)).update(["q", "x"], { title: "bad" });
    await site.rest();
    const failing = (): never => {
      for (const board of ["p", "q"]) add(board, 1);
      throw new Error("no");
    };
    expect(() => transact(failing)).toThrow("no");
    expect(await history.redo()).toBeUndefined();
    await site.rest();
    expect(Array.from(site.server.cards.rows(), ({ n }) => n)).toEqual([5, 5]);
  }));
