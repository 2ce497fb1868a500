/** A member whose documents would take twice its heap. `HEAP_MIB=256 HEAP_DOCUMENTS=900` makes it ten times. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "coppice";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { yjsDoc } from "coppice/yjs";
import { expect, onTestFinished, test } from "vitest";
import * as Y from "yjs";

const HEAP_MIB = Number(process.env["HEAP_MIB"] ?? 128);
/** A document takes about 3 MiB. */
const DOCUMENTS = Number(process.env["HEAP_DOCUMENTS"] ?? 80);
const LONG = { timeout: 15_000 * DOCUMENTS };
const TOKEN = "t".repeat(43);

async function start(options: { folder: string; peer?: string; hasFeed?: boolean }) {
  const script = join(import.meta.dirname, "beyond-the-heap-node.mjs");
  const child = fork(script, [JSON.stringify({ token: TOKEN, ...options })], {
    execArgv: [`--max-old-space-size=${HEAP_MIB}`],
  });
  const exited = once(child, "exit");
  const kill = async () => void (child.kill("SIGKILL"), await exited);
  onTestFinished(kill);
  const next = async () =>
    (await Promise.race([once(child, "message"), exited.then(() => expect.unreachable("the node ended"))]))[0];
  const { url, address } = await next();
  const ask = async (command: string) => (child.send(command), (await next()).result);
  const call = async (path: string, body?: Uint8Array<ArrayBuffer>): Promise<Response> => {
    const response = await fetch(`${url}/v1/${path}`, {
      headers: { authorization: `Bearer ${TOKEN}`, "content-type": "application/octet-stream" },
      ...(body && { method: "POST", body }),
    });
    // On a busy machine, the last uploads reach the longest wait for room. Only that refusal is repeated.
    if (response.status !== 429 || body === undefined) return response;
    await response.body?.cancel();
    return await call(path, body);
  };
  const reaches = async (field: string) => {
    while ((await ask("status"))[field] < DOCUMENTS) await new Promise((resolve) => setTimeout(resolve, 200));
  };
  return { address, ask, call, kill, reaches };
}

/** More at a time than fit into the heap. */
async function forEachDocument(use: (path: string) => Promise<void>) {
  let next = 0;
  const work = async () => {
    while (next < DOCUMENTS) await use(`groups/notes%2Fd${next++}`);
  };
  await Promise.all(Array.from({ length: HEAP_MIB / 2 }, work));
}

function richText(length = 2000) {
  const doc = new Y.Doc();
  const paragraphs = Array.from({ length }, (_, line) => {
    const paragraph = new Y.XmlElement("paragraph");
    paragraph.insert(0, [new Y.XmlText(`line number ${line}`)]);
    return paragraph;
  });
  doc.getXmlFragment("default").insert(0, paragraphs);
  return new Uint8Array(Y.encodeStateAsUpdate(doc));
}

test("it takes them in, recovers, serves, exports and feeds them, and brings up a member", LONG, async () => {
  const root = mkdtempSync(join(tmpdir(), "coppice-heap-"));
  onTestFinished(() => rmSync(root, { recursive: true, maxRetries: 3 }));
  const [folder, update] = [join(root, "a"), richText()];
  const killed = await start({ folder });
  await forEachDocument(async (path) => {
    expect(await (await killed.call(`${path}/document?type=yjs`, update)).text()).toContain("digest");
  });
  await killed.kill();

  const a = await start({ folder, hasFeed: true });
  expect(await a.ask("recover")).toBe(DOCUMENTS);
  await forEachDocument(async (path) => expect(await (await a.call(`${path}/value`)).text()).toContain("number 1999"));
  const backup = await a.call("export");
  expect((await backup.arrayBuffer()).byteLength).toBeGreaterThan(DOCUMENTS * 1000);
  await a.reaches("fed");
  const b = await start({ folder: join(root, "b"), peer: a.address });
  await b.reaches("held");
  for (const node of [a, b]) expect((await node.ask("status")).notices).not.toContain("MEMORY_SHORT");

  // Only a program that keeps all of them open is refused, and it can go on.
  expect(await b.ask("openAll")).toBe("MEMORY_SHORT");
  await b.ask("closeAll");
  expect(await b.ask("recover")).toBe(DOCUMENTS);
});

test("a document that is larger than the heap is refused, and the others are served", async () => {
  const folder = mkdtempSync(join(tmpdir(), "coppice-heap-"));
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 3 }));
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
  const writer = await createNode({ storage: levelStorage(join(folder, "a")), transport });
  for (const [name, lines] of Object.entries({ large: HEAP_MIB * 800, small: 2000 }))
    await (await writer.open(["notes", name], yjsDoc())).mutate(({ doc }) => Y.applyUpdate(doc, richText(lines)));
  const member = await start({ folder: join(folder, "b"), peer: writer.addresses()[0] ?? "" });
  await expect
    .poll(() => member.ask("status"))
    .toMatchObject({ held: 1, notices: expect.arrayContaining(["MEMORY_SHORT"]) });
  await Promise.all([writer.close(), member.kill()]);
  const { call } = await start({ folder: join(folder, "a") });
  expect(await (await call("groups/notes%2Flarge/value")).json()).toMatchObject({ status: 503, code: "MEMORY_SHORT" });
  expect((await call("groups/notes%2Fsmall/value")).status).toBe(200);
});
