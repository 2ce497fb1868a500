import { encodeGroupId } from "@coppice/storage";
import { expect, test } from "vitest";
import type { Identity } from "../permissions/rights.ts";
import { Login } from "./login.ts";

const WRITER: Identity = { id: "ann", rules: { write: ["a"] } };
const READER: Identity = { id: "ann", rules: { read: ["a"] } };

/** A writer's renewal, with functions that answer the latest call of `identify`. */
function renewing(first = WRITER) {
  const answers: ((identity: Identity) => void)[] = [];
  const login = new Login({
    selected: new Set(),
    identify: (_credential, done) => void answers.push(done),
    decide: () => {},
    answered: () => {},
  });
  const answer = (identity: Identity) => answers.pop()?.(structuredClone(identity));
  const present = (serial: number) => login.present({ kind: "credential", isReply: false, serial, credentials: ["t"] });
  present(1);
  answer(first);
  present(2);
  const overtake = (recheck: Identity, renewal: Identity) => {
    login.recheck("", "");
    login.rights[0]?.ask();
    answer(recheck);
    answer(renewal);
  };
  return { answer, overtake, state: () => [login.serial, login.levelOf(encodeGroupId("a"))] };
}

test.for<[string, number, Identity, string | undefined, string | undefined]>([
  ["a refusal", 0, "refused", undefined, undefined],
  ["lower rules", 0, READER, "read", "read"],
  ["a refusal", 3, "refused", undefined, undefined],
  ["lower rules", 3, READER, undefined, "read"],
])(
  "a slow renewal does not undo %s that a recheck has found after %d others",
  ([, others, found, meanwhile, level]) => {
    const { answer, overtake, state } = renewing();
    for (let count = 0; count < others; count++) overtake(WRITER, WRITER);
    overtake(found, WRITER);
    expect(state()).toEqual([1, meanwhile]);
    answer(found);
    expect(state()).toEqual([2, level]);
  },
);

test("a slow renewal does not bring back claims that are no plain data", () => {
  const admin = { ...WRITER, claims: { roles: new Set(["admin"]) } };
  const { overtake, state } = renewing(admin);
  for (let count = 0; count < 3; count++) overtake(admin, admin);
  overtake({ ...WRITER, claims: { roles: new Set() } }, admin);
  expect(state()).toEqual([1, undefined]);
});

test("a narrower credential counts without a pause, although rechecks that find no change keep overtaking it", () => {
  const { overtake, state } = renewing();
  for (let count = 0; count < 4; count++) {
    expect(state()).toEqual([1, "write"]);
    overtake(WRITER, READER);
  }
  expect(state()).toEqual([2, "read"]);
});
