import { afterAll, expect, test } from "vitest";
import { firstSeed, seeds } from "../../../../scripts/seeds.mjs";
import { builtinTypes } from "../types/builtin-types.ts";
import { checkReverts, tally } from "./check.test-support.ts";
import { DOCUMENT_SUBJECTS } from "./documents.test-support.ts";
import { KERNEL_SUBJECTS } from "./subjects.test-support.ts";

/** With `REVERT_SEEDS`, the check runs so many seeds, and prints how many plans were refused. */
const ASKED = process.env["REVERT_SEEDS"];

const CASES = Object.entries({ ...KERNEL_SUBJECTS, ...DOCUMENT_SUBJECTS }).flatMap(([name, subject]) => {
  const builtin = builtinTypes.find((type) => type.name === subject.type.name) ?? subject.type;
  const declared = { name, subject, known: subject.type };
  return builtin === subject.type ? [declared] : [declared, { name: `${name}, undeclared`, subject, known: builtin }];
});

test.each(CASES)("reverts of $name", ({ name, subject, known }) => {
  checkReverts(name, subject, known, firstSeed());
  expect(tally.has(name)).toBe(true);
});

test.each(CASES)("more reverts of $name", { tags: "deep", timeout: 3_600_000 }, ({ name, subject, known }) => {
  const count = Number(ASKED ?? (name in DOCUMENT_SUBJECTS ? 4 : 8));
  for (const seed of seeds(count).slice(1)) checkReverts(name, subject, known, seed);
  expect(tally.has(name)).toBe(true);
});

afterAll(() => {
  if (ASKED !== undefined) console.table(Object.fromEntries([...tally].filter(([, { refused }]) => refused > 0)));
});
