import { expect, test } from "vitest";
import { RecheckSet } from "./recheck-set.ts";

test("equal rechecks count once, as the earliest", () => {
  const set = new RecheckSet();
  set.add(...[2, 1, 3].map((taken) => ({ user: "ann", prefix: "", taken })), { user: "", prefix: "ann", taken: 4 });
  expect([set.take().map(({ taken }) => taken), set.isEmpty]).toEqual([[1, 4], true]);
});

test("too many rechecks become one of everything", () => {
  const set = new RecheckSet();
  for (let count = 0; count < 5500; count++) set.add({ user: `user${count}`, prefix: "", taken: 7 + count });
  const rechecks = set.take();
  expect([rechecks[0], rechecks.length]).toEqual([{ user: "", prefix: "", taken: 7 }, 500]);
});
