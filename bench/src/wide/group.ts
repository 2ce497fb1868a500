// A group of one shape and size on a member, with all that is started for it.
import * as coppice from "coppice";
import { type Gateway, TokenStore, startGateway, webSocketClients } from "coppice/http";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../replication/figure.ts";
import { type Shape, apply } from "./shapes.ts";

export const ID: coppice.GroupId = ["wide", "a"];
export const ID_TEXT = "wide/a";

export type Handle = coppice.Replica<unknown, unknown>;

export interface Group {
  readonly shape: Shape;
  readonly size: number;
  readonly node: coppice.Node;
  readonly replica: Handle;
  readonly gateway: Gateway;
  readonly token: string;
  /** Makes the next small change. */
  change(replica: Handle, options?: coppice.MutateOptions): unknown;
  /** Starts a second member, and waits until it has the group. */
  member(stack: AsyncDisposableStack): Promise<{ readonly node: coppice.Node; readonly replica: Handle }>;
}

/** The limits on one user would throttle the loops. */
const SERVING = {
  access: { identify: (id: string) => ({ id, rules: { write: [["wide"]] }, budget: { timeShareMax: 1 } }) },
  limits: { clientEventsPerSecondMax: 1_000_000 },
};

export async function startGroup(stack: AsyncDisposableStack, shape: Shape, size: number): Promise<Group> {
  const { type } = shape;
  const types = shape.isDeclared ? [type] : coppice.builtinTypes;
  const [storage, network, clients] = [coppice.memoryStorage(), coppice.createMemoryNetwork(), webSocketClients()];
  for (let index = 0; shape.hasManyWriters && index < size; index++) {
    await using writer = await coppice.createNode({ types, storage });
    await (await writer.open(ID, type)).mutate((mutator) => apply(mutator, shape.add(index)));
  }
  const node = stack.use(
    await coppice.createNode({ types, storage, transport: network.transport("a"), clients, ...SERVING }),
  );
  const replica: Handle = await node.open(ID, type);
  for (let index = 0; !shape.hasManyWriters && index < size; index++)
    replica.mutate((mutator) => apply(mutator, shape.add(index)));
  await node.snapshot(ID);
  const folder = stack.adopt(await mkdtemp(join(tmpdir(), "coppice-wide-")), (path) => rm(path, { recursive: true }));
  const tokens = await TokenStore.open(folder);
  const gateway = stack.adopt(await startGateway({ node, types, clients, tokens }), (started) => started.close());
  let [count, members] = [0, 0];
  return {
    shape,
    size,
    node,
    replica,
    gateway,
    token: (await readFile(join(folder, "token"), "utf8")).trim(),
    change: (handle, options) => handle.mutate((mutator) => apply(mutator, shape.change(count++, size)), options),
    async member(scope) {
      const transport = network.transport(`b${members++}`);
      const other = scope.use(await coppice.createNode({ types, storage: coppice.memoryStorage(), transport }));
      await other.connect("memory:/a");
      const copy: Handle = await other.open(ID, type);
      await until("the second member has the group", () => copy.digest() === replica.digest());
      return { node: other, replica: copy };
    },
  };
}
