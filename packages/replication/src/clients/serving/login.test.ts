import { encodeGroupId } from "@coppice/storage";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Identity, RightsEnvironment } from "../access/permissions/rights.ts";
import { Login } from "./login.ts";

const WRITER: Identity = { id: "ann", rules: { write: ["a"] } };
const READER: Identity = { id: "ann", rules: { read: ["a"] } };

/** A link whose first credential is being identified. `answer` ends the latest call. */
function connect(selected: readonly string[] = []) {
  const calls: { done: (identity: Identity) => void; read?: Identity }[] = [];
  const decides: Parameters<RightsEnvironment["decide"]>[2][] = [];
  const login = new Login({
    selected: new Set(selected.map((id) => encodeGroupId(id))),
    identify: (_credential, done) => void calls.push({ done }),
    decide: (_user, _groups, done) => void decides.push(done),
    answered: () => {},
  });
  let serial = 0;
  const present = () => login.present({ kind: "credential", isReply: false, serial: ++serial, credentials: ["t"] });
  const ask = () => login.rights[0]?.ask();
  present();
  return {
    login,
    calls,
    decides,
    present,
    ask,
    answer: (identity: Identity) => calls.pop()?.done(identity),
    recheck: (user = "") => login.recheck(user, "") && ask(),
    level: () => login.levelOf(encodeGroupId("a")),
  };
}

test.for([
  { user: "ann", expected: undefined },
  { user: "", expected: undefined },
  { user: "bob", expected: "write" },
])("after a recheck of $user, the first answer for ann gives the level $expected", ({ user, expected }) => {
  const { answer, recheck, level } = connect();
  recheck(user);
  answer(WRITER);
  expect(level()).toBe(expected);
});

test("a narrower credential counts without a pause, although rechecks keep overtaking it", () => {
  const { answer, present, recheck, level } = connect();
  answer(WRITER);
  present();
  for (let count = 0; count < 4; count++) {
    recheck();
    answer(WRITER);
    expect(level()).toBe("write");
    answer(READER);
  }
  expect(level()).toBe("read");
});

test("no order of renewals, rechecks and answers undoes a revocation or loses it", { tags: "deep" }, async () => {
  const actions = fc.constantFrom("present", "recheck", "revoke", "read", "answer", "answer", "fail");
  const steps = fc.array(fc.tuple(actions, fc.nat()), { maxLength: 30, size: "max" });
  const property = fc.property(fc.nat(3), steps, fc.boolean(), (overtaken, schedule, isRefusal) => {
    const { calls, answer, ask, present, recheck, level } = connect();
    const revoked = isRefusal ? "refused" : READER;
    answer(WRITER);
    for (let count = 0; count < overtaken; count++) {
      present();
      recheck();
      answer(WRITER);
      answer(WRITER);
    }
    let stored = WRITER as Identity;
    const levels = schedule.map(([action, pick]) => {
      const call = calls[pick % calls.length];
      if (action === "present") present();
      else if (action === "recheck") recheck();
      else if (action === "revoke") stored = revoked;
      else if (call !== undefined) {
        call.read ??= stored;
        if (action !== "read") calls.splice(calls.indexOf(call), 1);
        if (action !== "read") call.done(action === "fail" ? "unavailable" : call.read);
      }
      ask();
      return level() === "write" ? "w" : "-";
    });
    expect(levels.join("")).toMatch(/^w*-*$/);
    recheck();
    for (let left = 20; left > 0; left--, ask()) answer(calls.at(-1)?.read ?? revoked);
    expect([calls.length, level()]).toEqual([0, isRefusal ? undefined : "read"]);
  });
  await fc.assert(property, { numRuns: 1000 });
});

test.for(["precedes", "follows", "fails after"])("a first decision is repeated if a renewal %s it", (order) => {
  const { answer, ask, decides, present, level } = connect(["a"]);
  answer({ id: "ann" });
  ask();
  present();
  if (order === "precedes") answer({ id: "ann" });
  decides.pop()?.(["read"]);
  answer(order === "follows" ? { id: "ann" } : "unavailable");
  expect(level()).toBeUndefined();
  ask();
  decides.pop()?.(["write"]);
  expect(level()).toBe("write");
});

test.for<Identity>([WRITER, "refused", "unavailable"])("a repetition ends with the answer %j", (identity) => {
  const { login, answer, recheck } = connect();
  recheck();
  expect(login.isRepeating).toBe(false);
  answer(WRITER);
  expect(login.isRepeating).toBe(true);
  answer(identity);
  expect(login.isRepeating).toBe(false);
});
