import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Node, createNode, gCounter, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";
import { SignJWT, exportJWK, generateKeyPair } from "jose";
import { onTestFinished } from "vitest";
import { type FleetDatabase, startFleetDatabase } from "../support/fleet-database.ts";
import { startProxy } from "../support/reverse-proxy.ts";
import { Daemon, temporaryDirectory } from "./daemon.test-support.ts";
import { unusedPort } from "../support/ports.ts";

export const TOKEN: string = "f0".repeat(32);
export const INCREMENT = { type: "gcounter", operations: [{ op: "increment" }] } as const;

/** Removed at the end of the test. */
export async function fleetDatabase(): Promise<FleetDatabase> {
  const database = await startFleetDatabase();
  onTestFinished(() => database.remove());
  return database;
}

export function startServer(address: string, ...flags: string[]): Promise<Daemon> {
  return Daemon.startWith({ COPPICE_TOKEN: TOKEN }, "--fleet", address, ...flags);
}

/** nginx, which takes another of these ports for each request; and the flags that servers behind it need. */
export async function startBalancer(ports: readonly number[]): Promise<{ url: string; flags: string[] }> {
  const port = await unusedPort();
  const nodes = ports.map((one) => `http://127.0.0.1:${one}`);
  const edit = (text: string): string =>
    text.replace("ip_hash;", "").replaceAll(/(server 127[\d.:]+);/g, "$1 max_fails=0;");
  const proxy = await startProxy("nginx", { port, nodes, edit });
  onTestFinished(() => proxy.stop());
  return { url: proxy.url, flags: ["--allow-host", `127.0.0.1:${port}`] };
}

/** The flags that let users write below `shared/`, and what signs a user's credential. */
export async function users(): Promise<{ flags: string[]; sign: (user: string) => Promise<string> }> {
  const { publicKey, privateKey } = await generateKeyPair("EdDSA");
  const file = join(await temporaryDirectory(), "keys.json");
  await writeFile(file, JSON.stringify({ keys: [await exportJWK(publicKey)] }));
  return {
    flags: ["--access-keys", file, "--access-audience", "test", "--access-write", "shared/", "notes/"],
    sign: (sub) =>
      new SignJWT({ sub, aud: "test" }).setProtectedHeader({ alg: "EdDSA" }).setExpirationTime("1h").sign(privateKey),
  };
}

export async function startClient(url: string, credential: string): Promise<Node> {
  const transport = webSocketTransport([`${url}/v1/link`]);
  const node = await createNode({
    types: [gCounter],
    storage: memoryStorage(),
    transport,
    credential,
    onNotice: () => {},
  });
  onTestFinished(() => node.close());
  return node;
}

export interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Readonly<Record<string, unknown>>;
}

/** `request` is a method and a path. Sends the admin token unless the headers have a cookie or another token. */
export async function call(
  { ready }: Daemon,
  request: string,
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const [method = "", path = ""] = request.split(" ");
  const response = await fetch(`${ready.url}${path}`, {
    method,
    headers: {
      ...(headers["cookie"] === undefined && { authorization: `Bearer ${TOKEN}` }),
      ...(body !== undefined && { "content-type": "application/json" }),
      ...headers,
    },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  const parsed = text.startsWith("{") ? (JSON.parse(text) as Answer["body"]) : { text };
  return { status: response.status, headers: response.headers, body: parsed };
}
