// Yjs documents at `userGroupBytesMax`.
import { yjsDoc } from "@coppice/crdt/yjs";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import * as Y from "yjs";
import { Application } from "./clients.test-support.ts";

const STORED = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
const POLL = { interval: 2 };
const ID = ["page"];
const text = yjsDoc({ body: "text" });
const types = [text];

/** The limit is 10 000 bytes, and the server has `initial`. */
async function start(app: Application, initial: string) {
  const server = await app.server({ types, heartbeatMs: 10, limits: { userGroupBytesMax: 10_000 } });
  const theirs = await server.open(ID, text);
  await theirs.mutate(({ doc }) => doc.getText("body").insert(0, initial));
  app.grant("ann", ID, "write");
  const disk = new SimulatedDisk();
  const open = async () => {
    const ann = await app.client("ann", { types, heartbeatMs: 10, storage: disk.backend() });
    const own = await ann.open(ID, text);
    await own.synced();
    const edit = (change: (body: Y.Text) => void, options = {}) =>
      own.mutate(({ doc }) => change(doc.getText("body")), options);
    return { ann, own, edit };
  };
  const waits = () => expect.poll(() => app.codes(), POLL).toContain("NOT_REPLICATED");
  return { theirs, open, waits, ...(await open()) };
}

test("an edit that does not fit stays on the device, and so does the deletion that is part of it", async () => {
  await using app = new Application();
  const { theirs, ann, own, edit, waits } = await start(app, "old");
  await edit((body) => [body.delete(0, 3), body.insert(0, "x".repeat(20_000))]);
  await waits();
  expect([own.value().body.length, theirs.value().body, await ann.listSetAside()]).toEqual([20_000, "old", []]);
});

test("later edits are sent once the edit that did not fit is undone, and the editor stays bound", async () => {
  await using app = new Application();
  const { theirs, ann, own, edit, waits } = await start(app, "a");
  const body = own.read(({ doc }) => doc.getText("body"));
  const history = new Y.UndoManager(body, { captureTimeout: 0, trackedOrigins: new Set(["paste"]) });
  body.doc?.transact(() => body.insert(1, "x".repeat(20_000)), "paste");
  await waits();
  const typed = edit((each) => each.insert(each.length, "b"), STORED);
  history.undo();
  await typed;
  expect(theirs.value().body).toBe("ab");
  body.insert(2, "c");
  await expect.poll(() => theirs.value().body, POLL).toBe("abc");
  expect(await ann.listSetAside()).toEqual([]);
});

test("deleting older content makes room for the edits that wait, also after a restart", async () => {
  await using app = new Application();
  const { theirs, open, edit, waits } = await start(app, "o".repeat(9000));
  await edit((body) => body.insert(9000, "n".repeat(5000)));
  await waits();
  await app.stop("ann");
  const restarted = await open();
  await restarted.edit((body) => body.delete(0, 4500), STORED);
  await expect.poll(() => theirs.value().body, POLL).toBe("o".repeat(4500) + "n".repeat(5000));
  expect(await restarted.ann.listSetAside()).toEqual([]);
});

test("one edit can replace the whole content, and nobody sees the document empty", async () => {
  await using app = new Application();
  const { theirs, edit } = await start(app, "o".repeat(9000));
  const lengths = new Set<number>();
  theirs.subscribe(() => lengths.add(theirs.value().body.length));
  await edit((body) => [body.delete(0, 9000), body.insert(0, "n".repeat(9000))], STORED);
  expect(theirs.value().body).toBe("n".repeat(9000));
  expect(lengths).not.toContain(0);
});

test("a document above the limit accepts deletions", async () => {
  await using app = new Application();
  const { theirs, edit } = await start(app, "o".repeat(30_000));
  await edit((body) => body.delete(0, 1000), STORED);
  expect(theirs.value().body).toHaveLength(29_000);
});
