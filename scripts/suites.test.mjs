import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { EXPLORED, REAL_IN_GATE, isExplored, isInGate, isReal } from "./suites.mjs";

test("the lists name files that exist, so that a renamed file does not leave the gate unnoticed", () => {
  const missing = [...REAL_IN_GATE, ...EXPLORED].filter((file) => !existsSync(join(import.meta.dirname, "..", file)));
  expect(missing).toEqual([]);
  expect([...REAL_IN_GATE.filter((file) => !isReal(file)), ...EXPLORED.filter(isReal)]).toEqual([]);
});

test.for([
  ["test/daemon/new.deep.test.ts", "", { gate: false, explore: true }],
  ["test/scenarios/new.deep.test.ts", "", { gate: true, explore: false }],
  [
    "test/simulation/new.deep.test.ts",
    'import { seeds } from "../../scripts/seeds.mjs";',
    { gate: true, explore: true },
  ],
])("where %s runs", ([file, source, expected]) => {
  expect({ gate: isInGate(file), explore: isExplored(file, source) }).toEqual(expected);
});
