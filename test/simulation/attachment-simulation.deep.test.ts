import { expect, test } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";
import { simulate } from "./simulate.test-support.ts";

// The first has tabs and large files, and the second has encrypted files.
test.each(["34", "31"])("the seed %s names a whole attachment world", (seed) => {
  const first = simulate("--attachments", "--from", seed, "--trace");
  expect(first).toContain("healed");
  expect(simulate("--attachments", "--from", seed, "--trace")).toBe(first);
});

test("attachments keep their invariants under faults", () => {
  const report = simulate("--attachments", "--from", String(firstSeed()), "--seeds", "40");
  expect(report).toContain("40 of 40 seeds, 0 violations");
  for (const what of ["erased", "delete", "open alone", "power cut"])
    expect(report).toMatch(new RegExp(`, ${what} [1-9]`));
});

test.each([
  ["a mark arrives after the tombstones of its file", "20330"],
  ["an entry arrives after its file's deletion, long after a restore", "20357"],
  ["a client is lost between its mark and its tombstones", "20405"],
  ["a device lists a file again while another deletes it", "54317"],
  ["another phone answers before the desktop", "52657"],
  ["power cuts have erased the index on all desktops, and a phone has only its last event", "63245"],
  ["a client is killed during a deletion, and the file's author uploads it again", "71440"],
  ["a client loses its mark in a power cut, and its server has it", "74179"],
])("a file's entry ends right if %s", (_, seed) => {
  expect(simulate("--attachments", "--from", seed, "--seeds", "1")).toContain("1 of 1 seeds, 0 violations");
});
