// A daemon below /sync/ of real nginx and Caddy, with the configurations from `packaging`.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createClient, createNode, gCounter, memoryStorage } from "coppice";
import { startGateway, webSocketClients } from "coppice/http";
import { createHttpClient } from "coppice/http-client";
import { webSocketTransport } from "coppice/websocket";
import { describe, expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { WebsocketProvider } from "y-websocket";
import * as Y from "yjs";
import { findChromium, launchBrowser, newDevice } from "../browser/chromium.ts";
import { type ProxyName, type ProxyOptions, isInstalled, startProxy } from "../support/reverse-proxy.ts";
import { Daemon, coppice, temporaryDirectory } from "./daemon.test-support.ts";
import { unusedPort } from "../support/ports.ts";

type Variant = Pick<ProxyOptions, "tls" | "edit">;

const INCREMENT = { type: "gcounter", operations: [{ op: "increment" }], value: true };
const TOKEN = "t".repeat(43);
const chromium = findChromium();

async function proxyUrl(name: ProxyName, options: ProxyOptions): Promise<string> {
  const proxy = await startProxy(name, options);
  onTestFinished(() => proxy.stop());
  return proxy.url;
}

async function daemonBehind(name: ProxyName, variant: Variant = {}) {
  const port = await unusedPort();
  const { ready } = await Daemon.start(await temporaryDirectory(), "--allow-host", `127.0.0.1:${port}`);
  const { url: direct = "", tokenFile = "" } = ready;
  const url = await proxyUrl(name, { port, nodes: [direct], ...variant });
  return { url, direct, tokenFile, token: readFileSync(tokenFile, "utf8").trim() };
}

async function serve(proxyPort: number) {
  const [clients, types] = [webSocketClients(), [gCounter]];
  const identify = (id: string) => ({ id, rules: { write: ["count"] } });
  const node = await createNode({ types, storage: memoryStorage(), clients, access: { identify } });
  onTestFinished(() => node.close());
  const tokens = new Map([[TOKEN, "admin" as const]]);
  const gateway = await startGateway({ node, types, clients, tokens, allowHosts: [`127.0.0.1:${proxyPort}`] });
  onTestFinished(() => gateway.close());
  return { node, gateway };
}

async function gatewayBehind(name: ProxyName, variant: Variant = {}) {
  const port = await unusedPort();
  const { node, gateway } = await serve(port);
  return { node, url: await proxyUrl(name, { port, nodes: [gateway.url], ...variant }) };
}

async function certificate(): Promise<{ cert: string; key: string }> {
  const folder = await temporaryDirectory();
  const [cert, key] = [join(folder, "cert.pem"), join(folder, "key.pem")];
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test".split(" ");
  const names = ["-addext", "subjectAltName=IP:127.0.0.1"];
  execFileSync("openssl", [...request, ...names, "-out", cert, "-keyout", key], { stdio: "pipe" });
  return { cert, key };
}

function post(url: string, token: string, body: object, headers: Record<string, string> = {}): Promise<Response> {
  const all = { authorization: `Bearer ${token}`, "content-type": "application/json", ...headers };
  return fetch(url, { method: "POST", headers: all, body: JSON.stringify(body) });
}

for (const name of ["nginx", "caddy"] as const) {
  describe.skipIf(!isInstalled(name))(name, () => {
    test("ids, ETags and editors' rooms arrive intact", async () => {
      const { url, direct, token } = await daemonBehind(name);
      const client = createHttpClient({ urls: [url], token });
      const directClient = createHttpClient({ urls: [direct], token });
      for (const id of ["a/b/value", "a/", "a%2Fb", "a/%2E%2E/b", "a/:7", "a%20b/ü+;&=%3F%23%25\\"]) {
        await client.write(id, INCREMENT);
        expect([id, (await directClient.read(id)).value]).toEqual([id, 1]);
      }

      // Large enough for Caddy to compress it.
      const set = (letter: string) => ({ type: "lww", operations: [{ op: "set", args: [letter.repeat(2000)] }] });
      await client.write("text", set("a"));
      const read = await fetch(`${url}/v1/groups/text/value`, { headers: { authorization: `Bearer ${token}` } });
      const condition = { "if-match": read.headers.get("etag") ?? "" };
      const write = async () => (await post(`${url}/v1/groups/text/operations`, token, set("b"), condition)).status;
      expect([await write(), await write()]).toEqual([200, 412]);

      const doc = new Y.Doc();
      const provider = new WebsocketProvider(`${url.replace("http", "ws")}/v1/yjs`, "team/plan", doc, {
        WebSocketPolyfill: WebSocket as unknown as typeof globalThis.WebSocket,
        protocols: ["coppice", `bearer.${token}`],
        disableBc: true,
      });
      onTestFinished(() => (provider.destroy(), doc.destroy()));
      doc.getText("body").insert(0, "Hello");
      await expect.poll(async () => (await directClient.read("team/plan")).value).toEqual({ body: "Hello" });

      // This is no valid id. A proxy that merges slashes would open the document above.
      const socket = new WebSocket(`${url.replace("http", "ws")}/v1/yjs/team//plan`, ["coppice", `bearer.${token}`]);
      onTestFinished(() => socket.terminate());
      const outcome = await new Promise((resolve) => {
        socket.on("message", () => resolve("opened"));
        socket.on("error", ({ message }) => resolve(message));
        socket.on("close", (code) => resolve(String(code)));
      });
      expect(outcome).toContain("400");
    });

    test("a client links, and a body above the node's limit is refused", async () => {
      const { node, url } = await gatewayBehind(name);
      const transport = webSocketTransport([`${url}/v1/link`]);
      await using client = await createClient({ transport, storage: memoryStorage(), credential: "ann" });
      await (await client.open("count", gCounter)).mutate((count) => count.increment(3), { ack: { replicas: 1 } });
      expect((await node.open("count", gCounter)).value()).toBe(3);
      const large = { operations: [{ op: "increment", args: ["x".repeat(2 << 20)] }] };
      await expect(createHttpClient({ urls: [url], token: TOKEN }).write("count", large)).rejects.toMatchObject({
        code: "BODY_TOO_LARGE",
        message: expect.stringContaining("--http-body-bytes-max"),
      });
    });

    test("a client stays with one of three nodes, and moves to another when that stops", async () => {
      const port = await unusedPort();
      const members = await Promise.all([1, 2, 3].map(() => serve(port)));
      const url = await proxyUrl(name, { port, nodes: members.map(({ gateway }) => gateway.url) });
      // The nodes are not linked, so the value shows whether the node has changed.
      const write = async () => await (await post(`${url}/v1/groups/count/operations`, TOKEN, INCREMENT)).json();
      expect([await write(), await write()]).toMatchObject([{ value: 1 }, { value: 2 }]);
      await members.find(({ node }) => node.group("count") !== undefined)?.gateway.close();
      // Caddy 2.6 cannot resend a body, so it must notice the failure first.
      await expect.poll(async () => (await fetch(`${url}/v1/ready`)).status).toBe(200);
      expect([await write(), await write()]).toMatchObject([{ value: 1 }, { value: 2 }]);
    });

    test.skipIf(chromium === undefined)("commands and the dashboard work over TLS", async () => {
      const tls = await certificate();
      const { url, tokenFile } = await daemonBehind(name, { tls });
      const run = (...args: string[]) =>
        coppice([...args, "--url", url, "--token-file", tokenFile], { NODE_EXTRA_CA_CERTS: tls.cert });
      expect(await run("add", "counter/views", "5", "--type", "gcounter")).toMatchObject({ status: 0, err: "" });

      const browser = await launchBrowser(chromium ?? "");
      onTestFinished(() => browser.close());
      const context = await newDevice(browser, { ignoreHTTPSErrors: true });
      context.setDefaultTimeout(60_000);
      const page = await context.newPage();
      await page.goto((await run("dashboard")).out.trim());
      await page.locator(".groups tbody a").click();
      await expect.poll(() => page.locator(".json").textContent()).toBe("5");
      await run("add", "counter/views", "1");
      await expect.poll(() => page.locator(".json").textContent()).toBe("6");
      expect(await context.cookies()).toMatchObject([{ path: "/sync/", secure: true, httpOnly: true }]);
      // Without the final slash, the proxy redirects.
      await page.goto(url);
      await page.click("#sign-out");
      await page.waitForSelector("#token");
      expect(await context.cookies()).toEqual([]);
    });
  });
}

describe.skipIf(!isInstalled("nginx"))("nginx with its defaults", () => {
  const edit = (text: string): string =>
    text.replace(
      /proxy_pass http:.*?access_log [^;]*;/s,
      "proxy_pass http://coppice/; proxy_set_header Host $http_host;",
    );

  test("a session over many groups fits the header buffer", async () => {
    const { url } = await gatewayBehind("nginx", { edit });
    let session = "";
    for (let index = 0; index < 60; index++) {
      const path = `${url}/v1/groups/${String(index).padEnd(60, "-")}/operations`;
      const response = await post(path, TOKEN, INCREMENT, { "session-token": session });
      expect(await response.json()).toMatchObject({ value: 1 });
      session = response.headers.get("session-token") ?? "";
    }
    expect(session.length).toBeGreaterThan(2900);
  });

  test("errors name the setting to change", async () => {
    const client = createHttpClient({ urls: [(await gatewayBehind("nginx", { edit })).url], token: TOKEN });
    await expect(client.write("counter/views", INCREMENT)).rejects.toThrow("proxy_pass");
    const large = { operations: [{ op: "increment", args: ["x".repeat(2 << 20)] }] };
    await expect(client.write("count", large)).rejects.toMatchObject({
      code: "BODY_TOO_LARGE",
      applied: false,
      message: expect.stringContaining("client_max_body_size"),
    });
  });
});
