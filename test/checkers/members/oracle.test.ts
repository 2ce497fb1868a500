import { expect, test } from "vitest";
import { type Kind, marksOf } from "./groups.ts";
import { History, type Write } from "./history.ts";
import { AT_THE_END, judgeGroup } from "./oracle.ts";

const ADDED: Partial<Write> = { isAcknowledged: true };
const REMOVED: Partial<Write> = { isAcknowledged: true, action: "remove", removed: ["a"] };

/** The kinds of violations in a value, after writes of the mark "a". */
function judge(kind: Kind, writes: readonly Partial<Write>[], value: unknown, isTorn = false): string[] {
  const [history, group] = [new History(), `c/${kind}`];
  history.of(group).origins.push({ epoch: 0, marks: new Set(), sinceMs: 0 });
  for (const { action = "add", ...outcome } of writes) {
    Object.assign(history.begin({ group, action, mark: "a", ack: "log", timeoutMs: 0 }, "m0"), { epoch: 0 }, outcome);
  }
  const view = { epoch: 0, marks: marksOf(kind, value), isTorn, fingerprint: "" };
  return judgeGroup(history.of(group), view, AT_THE_END).map(([violation]) => violation);
}

test("only an acknowledged write must be there", () => {
  expect(judge("map", [ADDED], {})).toEqual(["LOST"]);
  expect(judge("map", [ADDED], { a: "a" })).toEqual([]);
  expect(judge("map", [{ isAcknowledged: false }], {})).toEqual([]);
});

test("a key or a value that nobody wrote is reported", () => {
  expect(judge("map", [], { x: "x" })).toEqual(["INVENTED"]);
  expect(judge("map", [ADDED], { a: "b" })).toEqual(["INVENTED", "LOST"]);
});

test("a write that is applied twice or in part is reported", () => {
  expect(judge("log", [ADDED], ["a", "a"])).toEqual(["DOUBLED"]);
  expect(judge("counter", [ADDED], { total: 2, each: { a: 2 } })).toEqual(["DOUBLED"]);
  expect(judge("counter", [ADDED], { total: 0, each: { a: 1 } }, true)).toEqual(["TORN"]);
});

test("a removed element must stay away", () => {
  expect(judge("set", [ADDED, REMOVED], ["a"])).toEqual(["REVIVED"]);
  expect(judge("set", [ADDED, REMOVED], [])).toEqual([]);
});
