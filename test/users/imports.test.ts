/** A large upload into an empty Yjs document, which the server builds in steps. */
import { once } from "node:events";
import { createMemoryNetwork, createNode } from "coppice";
import { yjsDoc } from "coppice/yjs";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import * as Y from "yjs";
import { serve } from "./serve.ts";

const LETTERS = 3000;
const ID = ["d", "book"];

function book(): Y.Doc {
  const doc = new Y.Doc();
  for (let n = 0; n < LETTERS; n++) doc.getText("text").insert(0, "x");
  return doc;
}

/** `atStep` is called between the steps of a build. `lengths` are those of the text on the server, after each transaction. */
async function start(atStep: (step: number) => void = () => {}, bytesMax = 1e9) {
  const [network, type, counts] = [createMemoryNetwork(), yjsDoc(), { steps: 0, writes: 0 }];
  const decode = type.decode as { build?: (...what: [Uint8Array, number, () => void]) => Generator<void> };
  const { build } = decode;
  decode.build = function* (...what) {
    for (const _ of build?.(...what) ?? []) {
      counts.steps++;
      queueMicrotask(() => atStep(counts.steps));
      yield;
    }
    counts.writes++;
  };
  const access = { identify: (id: string) => ({ id, budget: { bytesMax }, rules: { [id]: [[]] } }) };
  const served = await serve(
    { types: [type] },
    { types: [type], clients: network.transport("server"), access, limits: { stepBytesMax: 4096 } },
  );
  const doc = (await served.node.open(ID, type)).read((view) => view.doc);
  const lengths: number[] = [];
  doc.getText("text").observe(() => lengths.push(doc.getText("text").length));

  const link = async () => {
    const node = await createNode({ transport: network.transport("ann"), credential: "write", onNotice: () => {} });
    onTestFinished(() => node.close());
    await node.connect("memory:/server");
    const replica = await node.open(ID, yjsDoc());
    await replica.synced();
    return (update: Uint8Array) => void replica.mutate((own) => Y.applyUpdate(own.doc, update));
  };
  const editor = async (level = "write") => {
    const socket = new WebSocket(`${served.url.replace("http", "ws")}/v1/yjs/d%2Fbook`, ["coppice", `bearer.${level}`]);
    onTestFinished(() => socket.terminate());
    await once(socket, "message");
    return Object.assign((update: Uint8Array) => socket.send(Uint8Array.of(0, 2, ...uint(update.length), ...update)), {
      socket,
    });
  };
  return { doc, lengths, counts, link, editor };
}

function uint(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...uint(value >> 7)];
}

test.each(["link", "editor"] as const)(
  "%s: the upload appears at once, and before the next edit",
  { tags: "deep" },
  async (route) => {
    const server = await start();
    const [send, doc] = [await server[route](), book()];
    send(Y.encodeStateAsUpdate(doc));
    doc.once("update", send);
    doc.getText("text").insert(0, "y");
    await expect.poll(() => server.lengths).toEqual([LETTERS, LETTERS + 1]);
    expect(server.counts.steps).toBeGreaterThan(40);
    expect(server.counts.writes).toBe(1);
  },
);

test.each(["link", "editor"] as const)(
  "%s: an edit of another user during the build is kept",
  { tags: "deep" },
  async (route) => {
    const server = await start((step) => {
      if (step >= 10 && server.doc.getText("text").length === 0) server.doc.getText("text").insert(0, "y");
    });
    (await server[route]())(Y.encodeStateAsUpdate(book()));
    await expect.poll(() => server.lengths).toEqual([1, LETTERS + 1]);
  },
);

test("the upload of an editor that leaves at once is kept", async () => {
  const server = await start();
  const send = await server.editor();
  send(Y.encodeStateAsUpdate(book()));
  send.socket.close();
  await expect.poll(() => server.lengths).toEqual([LETTERS]);
});

test.each([
  ["read", 1e9],
  ["write", 1000],
])("nothing is built for a user who may %s and has a budget of %d bytes", async (level, bytesMax) => {
  const server = await start(undefined, bytesMax);
  const send = await server.editor(level);
  send(Y.encodeStateAsUpdate(book()));
  // The server answers this question after it has handled the update, unless it closes the socket.
  send.socket.send(Uint8Array.of(0, 0, 1, 0));
  await Promise.race([once(send.socket, "message"), once(send.socket, "close")]);
  expect([server.counts.steps, server.lengths]).toEqual([0, []]);
});
