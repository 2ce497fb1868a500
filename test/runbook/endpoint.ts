// Requests to one daemon. They use `node:http`, which takes a certificate, and costs less than `fetch` when all groups are read.
import { readFileSync } from "node:fs";
import http, { type IncomingMessage } from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";
import type { LogLine } from "../daemon/daemon.test-support.ts";
import { IS_LARGE } from "./size.ts";

const REQUESTS_AT_ONCE = 16;
/** Ends a wait that hangs. */
export const HANG_MS: number = IS_LARGE ? 300_000 : 120_000;

export interface Endpoint {
  readonly name: string;
  readonly url: string;
  readonly token: string;
  /** The certificates to trust. */
  readonly ca?: string;
}

export interface Answer {
  readonly status: number;
  readonly body: string;
}

export function endpointOf(name: string, { url = "", tokenFile = "" }: LogLine): Endpoint {
  return { name, url, token: readFileSync(tokenFile, "utf8").trim() };
}

/** A POST if there is a body, and otherwise a GET. */
export async function request({ url, token, ca }: Endpoint, path: string, body?: object): Promise<Answer> {
  const headers = { authorization: `Bearer ${token}`, ...(body && { "content-type": "application/json" }) };
  const options = { method: body ? "POST" : "GET", headers, ca, timeout: HANG_MS };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = (url.startsWith("https:") ? https : http).request(url + path, options, resolve);
    sent.on("error", reject).on("timeout", () => sent.destroy(new Error(`no response to ${path}`)));
    sent.end(JSON.stringify(body));
  });
  return { status: response.statusCode ?? 0, body: await text(response) };
}

export function groupPath(group: string): string {
  return `/v1/groups/${encodeURIComponent(group)}`;
}

export async function isDraining(node: Endpoint): Promise<boolean> {
  return (await request(node, "/v1/ready")).body.includes('"CLOSED"');
}

/** Makes a request for each item, several at a time. */
export async function inBulk<Item>(items: readonly Item[], send: (item: Item) => Promise<unknown>): Promise<void> {
  const queue = items.values();
  const work = async (): Promise<void> => {
    for (const item of queue) await send(item);
  };
  await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, work));
}
