import { gCounter } from "@coppice/crdt";
import { expect, test } from "vitest";
import type { Access } from "../../clients/access/access-options.ts";
import { Application } from "../client/clients.test-support.ts";

const SOON = { interval: 5 };

test.for([
  ["a", "b"],
  ["b", "a"],
] as const)("a withdrawal on %s counts on %s, although its recheck arrives first", async ([here, there]) => {
  await using app = new Application();
  const identify: Access["identify"] = (id) => ({ id, rules: bans.value() === 0 ? { read: ["note"] } : {} });
  const writer = await app.server({}, here);
  const server = await app.server({ access: { identify } }, there, [here]);
  const bans = await server.open("bans", gCounter);
  const note = await (await app.client("bob", {}, [there])).open("note", gCounter);
  await expect.poll(() => note.access, SOON).toBe("read");
  app.network.partition(here, there);
  await Promise.all([server.disconnect(writer.id), writer.disconnect(server.id)]);
  await (await writer.open("bans", gCounter)).mutate((count) => count.increment(1));
  writer.recheckAccess({ user: "bob" });
  app.network.heal();
  await server.connect(`memory:/${here}`);
  await expect.poll(() => note.access, SOON).toBe("none");
});
