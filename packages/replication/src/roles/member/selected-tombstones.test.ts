import { gCounter } from "@coppice/crdt";
import { expect, onTestFinished, test } from "vitest";
import { type NodeOptions, createMemoryNetwork, createNode } from "../../index.ts";

const ID = ["lists", "gone"];

/** A server that has deleted a group, and a phone that selects groups and has never had it. */
async function afterDeletion() {
  const network = createMemoryNetwork();
  const start = async (name: string, options: NodeOptions = {}) => {
    const common = { types: [gCounter], syncIntervalMs: 100, peerExchange: false, onNotice() {} };
    const node = await createNode({ ...common, transport: network.transport(name), ...options });
    onTestFinished(() => node.close());
    return node;
  };
  const server = await start("server");
  await (await server.open(ID, gCounter)).mutate((counter) => counter.increment());
  await server.delete(ID);
  return { start, phone: await start("phone", { replicate: "opened" }) };
}

test("a member that opened a group offline learns that it is deleted", async () => {
  const { phone } = await afterDeletion();
  await phone.open(ID, gCounter);
  await phone.connect("memory:/server");
  await expect.poll(() => phone.group(ID)?.phase).toBe("deleted");
});

test("a member that has pinned a prefix carries a deletion from one peer to another", async () => {
  const { start, phone } = await afterDeletion();
  const other = await start("other");
  await phone.pin(["lists"]);
  await Promise.all([phone.connect("memory:/other"), phone.connect("memory:/server")]);
  await expect.poll(() => other.group(ID)?.phase).toBe("deleted");
  expect(other.peers().map(({ id }) => id)).toEqual(["phone"]);
});
