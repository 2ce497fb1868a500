// Compressed and resumed downloads in real browsers, through nginx where it is installed.
import { once } from "node:events";
import { type AddressInfo, type Socket, connect, createServer } from "node:net";
import { createNode, memoryStorage } from "coppice";
import { startGateway, webSocketClients } from "coppice/http";
import { yjsDoc } from "coppice/yjs";
import { expect, it, onTestFinished } from "vitest";
import { isInstalled, startProxy } from "../support/reverse-proxy.ts";
import { describeInEngines } from "./engines.ts";
import { PageServer, bundlePage } from "./page-server.ts";
import { unusedPort } from "../support/ports.ts";

const TOKEN = "t".repeat(43);
const TEXT = Array.from({ length: 60_000 }, (_, line) => `this is line ${line} of the note\n`).join("");

/** A TCP proxy that counts the bytes to the browser, and ends a connection after `cutAfter` of them. */
async function countingProxy() {
  const line = { port: 0, target: 0, bytes: 0, cuts: 0, cutAfter: Infinity };
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    const far = connect(line.target, "127.0.0.1");
    let left = line.cutAfter;
    for (const socket of [near, far]) sockets.push(socket.on("error", () => {}));
    near.pipe(far);
    far.on("data", (chunk: Buffer) => {
      near.write(chunk.subarray(0, left));
      line.bytes += Math.min(chunk.length, left);
      if ((left -= chunk.length) > 0) return;
      line.cuts++;
      far.destroy();
      // The page decompresses asynchronously, and a browser drops the messages that it has not delivered at a failure.
      setTimeout(() => near.destroy(), 500);
    });
  });
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  line.port = (server.address() as AddressInfo).port;
  return line;
}

async function serve(origin: string) {
  const [type, clients, line] = [yjsDoc(), webSocketClients(), await countingProxy()];
  const access = { identify: (id: string) => ({ id, rules: { write: ["note"] } }) };
  const node = await createNode({ types: [type], storage: memoryStorage(), clients, access });
  onTestFinished(() => node.close());
  const port = isInstalled("nginx") ? await unusedPort() : undefined;
  const tokens = new Map([[TOKEN, "admin" as const]]);
  const allowHosts = [`127.0.0.1:${line.port}`];
  const gateway = await startGateway({ node, types: [type], clients, tokens, allowHosts, allowOrigins: [origin] });
  onTestFinished(() => gateway.close());
  const nginx = port === undefined ? undefined : await startProxy("nginx", { port, nodes: [gateway.url] });
  onTestFinished(() => nginx?.stop());
  const target = new URL(nginx?.url ?? gateway.url);
  line.target = Number(target.port);
  const text = (await node.open("note", type)).read(({ doc }) => doc.getText("body"));
  text.insert(0, TEXT);
  return { line, text, url: `ws://127.0.0.1:${line.port}${nginx === undefined ? "" : target.pathname}` };
}

describeInEngines("compression", (engine) => {
  it("a client and an editor open a large document and edit it", async () => {
    const [files, device] = [new PageServer(await bundlePage("compression-page.ts")), await engine.start()];
    onTestFinished(() => device.remove().then(() => files.close()));
    const address = await files.listen();
    const { line, text, url } = await serve(new URL(address).origin);
    const tab = await device.open(`${address}#${url},${TOKEN}`);
    await expect.poll(() => tab.evaluate("globalThis.editor !== undefined")).toBe(true);
    const lengthOf = (name: string) => expect.poll(() => tab.evaluate(`${name}.length`));

    // The download needs several links.
    line.cutAfter = 60_000;
    await tab.evaluate("client().then((text) => ((globalThis.a = text), true))");
    await lengthOf("a").toBe(TEXT.length);
    expect(line.cuts).toBeGreaterThan(0);

    [line.bytes, line.cutAfter] = [0, Infinity];
    await tab.evaluate("client().then((text) => ((globalThis.c = text), true))");
    await lengthOf("c").toBe(TEXT.length);
    expect(line.bytes).toBeLessThan(TEXT.length / 3);

    line.bytes = 0;
    await tab.evaluate("((globalThis.b = editor()), true)");
    await lengthOf("b").toBe(TEXT.length);
    // The gateway declines compression for every browser that names itself as Safari does.
    expect(line.bytes < TEXT.length / 3).toBe(engine.name !== "WebKit");

    await tab.evaluate("(b.insert(0, 'b'.repeat(5000)), b.insert(0, 'b'), a.insert(0, 'a'.repeat(5000)), true)");
    for (const name of ["a", "b"]) await lengthOf(name).toBe(TEXT.length + 10_001);
    expect([await tab.evaluate("a.toString()"), await tab.evaluate("b.toString()")]).toEqual([
      text.toJSON(),
      text.toJSON(),
    ]);
    expect(device.errors).toEqual([]);
  });
});
