import { gCounter } from "@coppice/crdt";
import { createMemoryNetwork, createNode } from "@coppice/replication";
import { expect, test } from "vitest";
import { READ_TOKEN, serve } from "../gateway.test-support.ts";

test("an administrator lists, reads and removes the states that were set aside", async () => {
  const network = createMemoryNetwork();
  const { node, call } = await serve({}, { transport: network.transport("a") });
  await using peer = await createNode({ transport: network.transport("b") });
  for (const each of [node, peer]) await (await each.open(["n", "a"], gCounter)).mutate((n) => n.increment(7));
  await peer.delete(["n", "a"]);
  await peer.connect("memory:/a");
  await expect.poll(() => node.superseded()).toHaveLength(1);
  expect((await call("GET", "/v1/superseded")).body).toMatchObject({ states: [{ id: "n/a", epoch: 1, events: 1 }] });

  const path = "/v1/superseded/state?group=n%2Fa&epoch=1";
  expect(await call("GET", path, { token: READ_TOKEN })).toMatchObject({ status: 403 });
  expect((await call("GET", path)).body).toMatchObject({ value: 7 });
  expect([(await call("DELETE", path)).status, (await call("DELETE", path)).status]).toEqual([204, 404]);
});
