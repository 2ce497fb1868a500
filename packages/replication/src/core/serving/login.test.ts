import { encodeGroupId } from "@coppice/storage";
import { expect, test } from "vitest";
import type { Identity } from "../permissions/rights.ts";
import { Login } from "./login.ts";

const WRITER: Identity = { id: "ann", rules: { write: ["a"] } };

test.for<[string, Identity, string | undefined]>([
  ["a refusal", "refused", undefined],
  ["lower rules", { id: "ann", rules: { read: ["a"] } }, "read"],
])("a slow renewal does not undo %s that a later recheck has found", ([, identity, level]) => {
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
  login.recheck("", "");
  login.rights[0]?.ask();
  answers.pop()?.(identity);
  answers.pop()?.(WRITER);
  expect(login.levelOf(encodeGroupId("a"))).toBe(level);
  answers.pop()?.(identity);
  expect([login.serial, login.levelOf(encodeGroupId("a"))]).toEqual([2, level]);
});
