// What the copy of an event does. The server has the rows a and b, and the key x is free.
import { describe, expect, test } from "vitest";
import { type TestEvent, createReplicas } from "../testing/test-replica.ts";
import { pnCounter } from "../types/pn-counter.ts";
import { rebaserOf } from "./rebaser.ts";
import {
  add,
  byPeer,
  byTab,
  lastOutcome,
  lost,
  put,
  rebase,
  refused,
  remove,
  together,
  unseen,
  update,
} from "./scenario.test-support.ts";

describe("a rebased deletion", () => {
  test("leaves a concurrent update", () => {
    expect(rebase(unseen(byPeer(update("a"))), remove("a")).rows["a"]).toEqual({ text: "updated", stock: 0 });
  });

  test("removes what a lost write had replaced", () => {
    expect(Object.keys(rebase(lost(update("a")), remove("a")).rows)).toEqual(["b"]);
  });

  test("cancels only the increments that it had seen", () => {
    const { rows } = rebase(byPeer(add("a", 5)), unseen(byPeer(add("a", 2))), remove("a"), put("a"));
    expect(rows["a"]).toEqual({ text: "put", stock: 2 });
  });

  test("cancels what an omitted deletion had cancelled", () => {
    const { rows } = rebase(byPeer(add("a", 5)), refused(remove("a")), put("a"), remove("a"), put("a"));
    expect(rows["a"]).toEqual({ text: "put", stock: 0 });
  });

  test("cancels the initial values that a correction has taken over", () => {
    const { rows } = rebase(refused(together(put("x"), add("x", 5))), update("x"), byTab(remove("x")), put("x"));
    expect(rows["x"]).toEqual({ text: "put", stock: 0 });
  });

  test("is set aside if it had seen only some rebased increments", () => {
    expect(lastOutcome(add("a", 5), unseen(add("a", 2)), byTab(remove("a")))).toBe("aside");
  });
});

describe("an increment", () => {
  test("is not repeatable", () => {
    const event = createReplicas(pnCounter, 1)[0]?.mutate((counter) => counter.increment(1)) as TestEvent;
    expect(rebaserOf(pnCounter)?.isRepeatable(event.delta, event)).toBe(false);
  });

  test("is set aside if the insertion of its row is lost", () => {
    expect(lastOutcome(lost(put("x")), add("x", 5))).toBe("aside");
    expect(lastOutcome(unseen(byPeer(remove("a"))), add("a", 5))).toBe("counts");
  });
});

describe("a write of a row is set aside if it", () => {
  test("would add initial values to an undeleted row", () => {
    expect(lastOutcome(refused(remove("a")), together(put("a"), add("a", 5)))).toBe("aside");
  });

  test("may follow a lost move to another partition", () => {
    expect(lastOutcome(lost(put("done\0x")), update("done\0x"))).toBe("aside");
    expect(lastOutcome(lost(put("x")), update("x"))).toBe("counts");
  });
});
