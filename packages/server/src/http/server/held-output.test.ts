// A stream or socket gets no write that was made after its right was revoked through another server of a fleet.
import { once } from "node:events";
import { get } from "node:http";
import { builtinTypes, lwwMap } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import type { Access } from "@coppice/replication";
import { webSocketClients } from "@coppice/replication/http";
import { nextTurn } from "@coppice/storage/basics";
import { memoryFleet } from "@coppice/storage/fleet";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { type Served, serve } from "../gateway.test-support.ts";

const SOON = { interval: 2 };
const NOTE = yjsDoc({ note: "text" });
const types = [...builtinTypes, NOTE];
const ROUTES = ["/v1/groups/doc/watch", "/v1/watch", "/v1/yjs/doc"];
const CASES = ROUTES.flatMap((route) =>
  ["a token", "a sharing link", "a rule in a group", "nothing"].map((kind) => [route, kind] as const),
);

/** Collects what arrives, and then "ended". */
async function listen({ gateway }: Served, route: string, credential: string): Promise<() => string> {
  const headers = { authorization: `Bearer ${credential}` };
  let text = "";
  const add = (data: unknown): void => void (text += String(data));
  if (route.endsWith("doc/watch")) {
    const request = get(gateway.url + route, { headers }, (stream) =>
      stream.on("data", add).on("close", () => add("ended")),
    );
    onTestFinished(() => void request.on("error", add).destroy());
  } else {
    const socket = new WebSocket(gateway.url.replace("http", "ws") + route, { headers });
    onTestFinished(() => socket.terminate());
    await once(
      socket.on("message", add).on("close", () => add("ended")),
      "open",
    );
    socket.send(route === "/v1/watch" ? JSON.stringify({ watch: "doc" }) : Uint8Array.of(0, 0, 1, 0));
  }
  return () => text;
}

test.for(CASES)("%s: the revocation of %s precedes the next write, despite a slow poll", async ([route, kind]) => {
  const database = memoryFleet();
  const fleet = database.journal();
  const poll = fleet.poll.bind(fleet);
  let [slow, resume] = [Promise.resolve(), (): void => {}];
  fleet.poll = async (...args) => (await slow, await poll(...args));
  onTestFinished(() => resume());
  const access: Access = {
    dependsOn: [["bans"]],
    identify: (id) => (id === "ann" ? { id, rules: { read: id in bans.value() ? [] : ["doc"] } } : undefined),
  };
  const [ofA, ofB] = [webSocketClients(), webSocketClients()];
  const a = await serve({ types, clients: ofA }, { types, clients: ofA, access, fleet: database.journal() });
  const b = await serve({ types, clients: ofB }, { types, clients: ofB, access, fleet });
  const [bans, doc] = [await b.node.open(["bans"], lwwMap()), await b.node.open("doc", NOTE)];
  bans.subscribe(() => b.node.recheckAccess());
  const write = (text: string): Promise<void> => doc.mutate((each) => each.doc.getText("note").insert(0, text));
  await write("early");
  const share = await a.node.share("doc", "read", { addresses: [a.gateway.url] });
  const token = (await a.call("POST", "/v1/tokens", { body: { scope: "read" } })).body as { id: string; token: string };
  const secret = /share_\w+/.exec(share.link)?.[0] ?? "";
  const received = await listen(b, route, { "a token": token.token, "a sharing link": secret }[kind] ?? "ann");
  await expect.poll(received, SOON).toContain("early");

  slow = new Promise((resolve) => (resume = resolve));
  if (kind === "a token") await a.call("DELETE", `/v1/tokens/${token.id}`);
  if (kind === "a sharing link") await a.node.unshare(share.id);
  if (kind === "a rule in a group") await (await a.node.open(["bans"], lwwMap())).mutate((map) => map.set("ann", true));
  await write("secret");
  for (let turns = 0; turns < 20; turns++) await nextTurn();
  resume();
  await expect.poll(received, SOON).toMatch(/secret|ended|FORBIDDEN/);
  expect(received().includes("secret")).toBe(kind === "nothing");
});
