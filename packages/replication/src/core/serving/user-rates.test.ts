import { expect, test } from "vitest";
import { perMinute } from "./user-rates.ts";

test("two credentials of one user count once", () => {
  const take = perMinute({ now: () => 0 }, 2);
  const credentials = [{ user: { id: "ann" } }, { user: { id: "ann" } }];
  expect([take(credentials), take(credentials), take(credentials)]).toEqual([true, true, false]);
});
