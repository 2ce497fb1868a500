import { lwwMap } from "@coppice/crdt";
import { expect, test } from "vitest";
import { Application } from "../../roles/client/clients.test-support.ts";
import { checkEntries } from "./checks.ts";

const STORED = { ack: { replicas: 1 } } as const;

test.each([
  ["sets aside what the checking member lacked", true],
  ["keeps nothing that was checked", false],
])("a deletion %s", async (_, isBehind) => {
  await using app = new Application();
  const type = lwwMap();
  const checks = [checkEntries(["m"], type, ({ user, key }) => (key === user.id ? undefined : "not yours"))];
  const options = { types: [type], access: { identify: (id: string) => ({ id, rules: { delete: [[]] } }), checks } };
  const [a, b] = [await app.server(options, "a"), await app.server(options, "b")];
  const [ann, bob] = [await app.client("ann", {}, ["a"]), await app.client("bob", {}, ["b"])];
  await (await bob.open(["m"], type)).mutate((map) => map.set("bob", 1), STORED);
  if (isBehind) await (await ann.open(["m"], type)).mutate((map) => map.set("ann", 1), STORED);
  else await a.connect("memory:/b");
  await expect.poll(() => a.group(["m"])?.events, { interval: 2 }).toBe(1);
  await bob.delete(["m"]);
  await expect.poll(() => b.group(["m"])?.phase, { interval: 2 }).toBe("deleted");
  await a.connect("memory:/b");
  await expect.poll(() => a.group(["m"])?.phase, { interval: 2 }).toBe("deleted");
  expect([(await a.listSetAside()).length, (await b.listSetAside()).length]).toEqual([Number(isBehind), 0]);
});
