import { expect, test } from "vitest";
import { Outbox } from "./outbox.ts";

test("only a vital change that was not saved blocks a commit, and is retried for the next one", () => {
  const saves: ((isSaved: boolean) => void)[] = [];
  const outbox = new Outbox({ saveOutbox: (_record, done) => void saves.push(done) }, () => {});
  const isBlockedAfter = (isSaved: boolean) => {
    let isBlocked: boolean | undefined;
    outbox.whenSaved((answer) => (isBlocked = answer));
    saves.shift()?.(isSaved);
    return isBlocked;
  };
  outbox.changed();
  expect(isBlockedAfter(false)).toBe(false);
  outbox.changedVitally();
  expect([false, false, true].map(isBlockedAfter)).toEqual([true, true, false]);
});
