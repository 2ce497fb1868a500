import { expect, test } from "vitest";
import { Ledger, type Loss } from "./ledger.ts";

/** Has the writes 0 to 3 in the group `a`. */
function filledLedger(): Ledger {
  const ledger = new Ledger();
  for (const outcome of ["acknowledged", "replicated", "uncertain", "refused"] as const) {
    ledger.begin("oslo", "a").outcome = outcome;
  }
  return ledger;
}

function kinds(ledger: Ledger, groups: object, loss?: Loss): string {
  const differences = ledger.judge(new Map(Object.entries(groups)), loss);
  return differences.map((line) => line.split(" ", 1)[0]).join(" ");
}

test.each([
  [{ a: [0, 1] }, ""],
  [{ a: [2, 1, 0] }, ""],
  [{ a: [1] }, "LOST"],
  [{}, "LOST LOST"],
  [{ a: [0, 1, 2, 2] }, "DOUBLED"],
  [{ a: [0, 1, 3] }, "UNWANTED"],
  [{ a: [0, 1, 9] }, "UNWRITTEN"],
  [{ a: "unreadable" }, "WRONG"],
  [{ a: [0, 1], b: [] }, "WRONG"],
])("the ledger judges %j as '%s'", (groups, expected) => {
  expect(kinds(filledLedger(), groups)).toBe(expected);
});

test("a loss covers only the writes that it names", () => {
  expect(kinds(filledLedger(), {}, { mayLose: ({ number }) => number === 0 })).toBe("LOST");
  expect(kinds(filledLedger(), { a: [0, 1] }, { mustLose: ({ number }) => number === 0 })).toBe("UNWANTED");
});

test("after a comparison, no write may vanish or return", () => {
  const ledger = filledLedger();
  ledger.settle(new Map([["a", [1, 2]]]));
  expect(kinds(ledger, { a: [0, 1] }, { mayLose: () => true })).toBe("UNWANTED LOST");
});

test("the operator's groups must have their values", () => {
  const ledger = new Ledger();
  ledger.typed.set("count", 42);
  expect([{ count: 42 }, { count: 43 }, {}].map((groups) => kinds(ledger, groups))).toEqual(["", "WRONG", "WRONG"]);
});
