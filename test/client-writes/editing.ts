// A server and one device whose editor is bound to a Yjs document, with or without tabs.
import {
  type BaseNode,
  type Level,
  type Limits,
  type Notice,
  createClient,
  createMemoryNetwork,
  createNode,
  memoryStorage,
  saveState,
} from "coppice";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";
import type { yjsDoc } from "coppice/yjs";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { browserGlobals, replaceGlobals } from "./browser.ts";

export type Page = ReturnType<typeof yjsDoc<{ body: "text" }>>;
export const ID = ["pages", "p"];
export const STORED = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;

export const until: typeof expect.poll = (read) => expect.poll(read, { interval: 5 });

export interface Setting {
  readonly type: Page;
  readonly hasTabs: boolean;
  readonly limits?: Partial<Limits>;
  readonly level?: Level;
}

/** The server's document begins as "start", and the device has it. */
export async function startEditing({ type, hasTabs, limits = {}, level = "write" }: Setting) {
  const restoreGlobals = replaceGlobals(browserGlobals());
  const [directory, nodes] = [mkdtempSync(join(tmpdir(), "coppice-editing-")), [] as BaseNode[]];
  onTestFinished(async () => {
    for (const node of nodes.reverse()) await node.close();
    restoreGlobals();
    rmSync(directory, { recursive: true, force: true });
  });
  const network = createMemoryNetwork({ redialMs: [10, 20] });
  const [levels, login, notices] = [new Map([["ann", level]]), { user: "ann" }, [] as Notice[]];
  const common = { types: [type], heartbeatMs: 200, policies: { pages: { publish: "at-once" } } } as const;
  const server = await createNode({
    storage: memoryStorage(),
    ...common,
    limits,
    onNotice: () => {},
    clients: network.transport("server"),
    access: { identify: (id) => ({ id }), decide: ({ id }, groups) => groups.map(() => levels.get(id) ?? "write") },
  });
  nodes.push(server);
  const stored = await server.open(ID, type);
  await stored.mutate(({ doc }) => doc.getText("body").insert(0, "start"));
  const bind = async (client: BaseNode) => {
    const page = await client.open(ID, type);
    return { client, page, body: page.read(({ doc }) => doc.getText("body")), state: saveState(client).getSnapshot };
  };
  /** Another tab, or the device after a restart. */
  const load = async () => {
    const transport = () => network.transport("device");
    const client = await createClient({
      ...common,
      storage: levelStorage(directory),
      user: login.user,
      credential: login.user,
      onNotice: (notice) => void notices.push(notice),
      ...(hasTabs ? { tabs: sharedTabs({ transport }) } : { transport: transport() }),
    });
    nodes.push(client);
    return await bind(client);
  };
  const connect = (client: BaseNode) => client.connect("memory:/server");
  const first = await load();
  await connect(first.client);
  await until(() => [first.body.toJSON(), first.page.access]).toEqual(["start", level]);
  return {
    ...first,
    server,
    stored,
    login,
    load,
    bind,
    connect,
    codes: () => notices.map(({ code }) => code),
    async disconnect() {
      await first.client.disconnect(server.id);
      await until(() => first.state().isOnline).toBe(false);
    },
    grant(next: Level) {
      levels.set("ann", next);
      server.recheckAccess();
    },
  };
}
