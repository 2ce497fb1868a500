import { encodeGroupId } from "@coppice/storage";
import { expect, test } from "vitest";
import type { Identity } from "../permissions/rights.ts";
import { Login } from "./login.ts";

const WRITER: Identity = { id: "ann", rules: { write: ["a"] } };
const READER: Identity = { id: "ann", rules: { read: ["a"] } };

test.for<[string, number, Identity, string | undefined]>([
  ["a refusal", 0, "refused", undefined],
  ["lower rules", 0, READER, "read"],
  ["a refusal", 3, "refused", undefined],
  ["lower rules", 3, READER, "read"],
])("a slow renewal does not undo %s that a recheck has found, after %d others", ([, earlier, identity, level]) => {
  const answers: ((identity: Identity) => void)[] = [];
  const login = new Login({
    selected: new Set(),
    identify: (_credential, done) => void answers.push(done),
    decide: () => {},
    answered: () => {},
  });
  const present = (serial: number) => login.present({ kind: "credential", isReply: false, serial, credentials: ["t"] });
  present(1);
  answers.pop()?.(WRITER);
  present(2);
  for (let left = earlier; left >= 0; left--) {
    login.recheck("", "");
    login.rights[0]?.ask();
    answers.pop()?.(left > 0 ? WRITER : identity);
    answers.pop()?.(WRITER);
  }
  expect(login.levelOf(encodeGroupId("a"))).toBe(level);
  answers.pop()?.(identity);
  expect([login.serial, login.levelOf(encodeGroupId("a"))]).toEqual([2, level]);
});
