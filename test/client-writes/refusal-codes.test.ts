// What a page learns about writes that its server does not take, with a storage of its own and in a tab that follows another.
import {
  type Access,
  type BaseNode,
  type GroupId,
  type NodeOptions,
  checkValue,
  createClient,
  createMemoryNetwork,
  createNode,
  lwwRegister,
  memoryStorage,
  saveState,
} from "coppice";
import { attachmentTypes, openAttachments } from "coppice/attachments";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { describe, expect, onTestFinished, test } from "vitest";
import { browserGlobals, replaceGlobals } from "./browser.ts";

type ServerOptions = Pick<NodeOptions, "limits"> & { access?: Partial<Access> };

const text = lwwRegister<string>();
const SOON = { timeout: 20_000 };

async function write(node: BaseNode, id: GroupId, value = "x"): Promise<void> {
  const replica = await node.open(id, text);
  await replica.mutate((register) => register.set(value));
}

const codesOf = async (node: BaseNode) =>
  (await node.listSetAside()).flatMap(({ writes = [] }) => writes.map(({ code }) => code));

describe.each(["client", "tab"])("a %s", { tags: "deep" }, (kind) => {
  /** The client starts offline. */
  async function setUp(options: ServerOptions, user: object = {}) {
    onTestFinished(replaceGlobals(browserGlobals()));
    const [network, disk] = [createMemoryNetwork(), new SimulatedDisk()];
    const common = { types: attachmentTypes, onNotice() {} };
    const identify = (id: string) => ({ id, rules: { delete: [["own"]], read: [["public"]] }, ...user });
    const access = { identify, ...options.access };
    const server = await createNode({
      storage: memoryStorage(),
      ...common,
      ...options,
      access,
      clients: network.transport("server"),
    });
    onTestFinished(() => server.close());
    const start = async (): Promise<BaseNode> => {
      const transport = () => network.transport("device");
      const link = kind === "tab" ? { tabs: sharedTabs({ transport }) } : { transport: transport() };
      const node = await createClient({
        ...common,
        ...link,
        storage: disk.backend(),
        user: "a",
        credential: "a",
        heartbeatMs: 200,
      });
      onTestFinished(() => node.close());
      return node;
    };
    if (kind === "tab") await start();
    const node = await start();
    const state = (below?: GroupId) => saveState(node, below).getSnapshot();
    return { node, state, connect: () => node.connect("memory:/server") };
  }

  test("gets a code with each write that is set aside", async () => {
    const checks = [checkValue(["own", "checked"], text, () => "no")];
    const options = { access: { checks }, limits: { userGroupBytesMax: 5000 } };
    const { node, connect } = await setUp(options, { budget: { bytesMax: 20_000 } });
    await write(node, ["own", "checked"]);
    await write(node, ["own", "large"], "x".repeat(10_000));
    await write(node, ["own", "larger"], "x".repeat(30_000));
    await write(node, ["public", "a"]);
    await connect();
    await expect.poll(() => codesOf(node), SOON).toEqual(["check", "too-large", "budget", "forbidden"]);
  });

  test.for([
    ["the budget", "own"],
    ["the level read", "public"],
    ["the level none", "secret"],
  ] as const)("counts a file once that %s refuses", async ([, domain]) => {
    const { node, state, connect } = await setUp({}, { budget: { bytesMax: 300_000 } });
    using files = await openAttachments(node, [domain, "photos"]);
    const put = () => files.put(new Blob([new Uint8Array(1_000_000)]));
    const [{ id }] = [await put(), await put()];
    await connect();
    await expect.poll(() => state(), SOON).toMatchObject({ status: "set aside", setAside: 2 });
    expect((await node.listSetAside()).length).toBeGreaterThan(5);
    for (const below of [[id], [id, 2]]) expect(state([domain, "photos", ...below]).setAside).toBe(1);
  });

  test("counts the states of other ids one by one, also if they look like parts", async () => {
    const { node, state, connect } = await setUp({});
    const id = crypto.randomUUID();
    for (const last of [0, 1, "manifest"]) await write(node, ["public", id, last]);
    await write(node, ["public", "other", "index"]);
    await connect();
    await expect.poll(() => state(), SOON).toMatchObject({ status: "set aside", setAside: 4 });
  });

  test("has an obstacle for a group above clientSelectionsMax", async () => {
    const { node, state, connect } = await setUp({ limits: { clientSelectionsMax: 1 } });
    for (const name of ["a", "b"]) await write(node, ["own", name]);
    await connect();
    const waiting = { obstacleCode: "not-served", obstacle: expect.stringContaining("clientSelectionsMax") };
    await expect.poll(() => state(["own", "b"]), SOON).toMatchObject(waiting);
    expect(state(["own", "a"])).not.toHaveProperty("obstacleCode");
    await node.disconnect(node.peers()[0]?.id ?? "");
    await expect.poll(() => state(), SOON).not.toHaveProperty("obstacle");
  });

  test("has an obstacle while decide throws", async () => {
    let isDown = true;
    const decide = (_user: unknown, groups: readonly GroupId[]) => {
      if (isDown) throw new Error("the database is down");
      return groups.map(() => "write" as const);
    };
    const { node, state, connect } = await setUp({ access: { decide } });
    await write(node, ["decided", "a"]);
    await connect();
    await expect.poll(() => state(), SOON).toMatchObject({ status: "saved here", obstacleCode: "undecided" });
    isDown = false;
    await expect
      .poll(() => state(), SOON)
      .toEqual({ status: "saved on the server", isOnline: true, hasUnsent: false, setAside: 0 });
  });
});
