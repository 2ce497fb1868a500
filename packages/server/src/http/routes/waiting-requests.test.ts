import { builtinTypes, lwwMap } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import type { Access } from "@coppice/replication";
import { type Fleet, NodeInternals } from "@coppice/replication/internal";
import { memoryFleet } from "@coppice/storage/fleet";
import { expect, test, vi } from "vitest";
import * as Y from "yjs";
import { serve } from "../gateway.test-support.ts";

const NOTE = yjsDoc({ note: "text" });
const OPERATIONS = JSON.stringify({ operations: [{ op: "set", args: ["title", "late"] }], value: true });

function update(): Uint8Array<ArrayBuffer> {
  const doc = new Y.Doc();
  doc.getText("note").insert(0, "late");
  return new Uint8Array(Y.encodeStateAsUpdate(doc));
}

test.for([
  ["POST", "map/operations", "lock"],
  ["POST", "map/operations", "load"],
  ["POST", "doc/document", "lock"],
  ["POST", "doc/document", "load"],
  ["DELETE", "map", "lock"],
  ["GET", "doc/document", "load"],
  ["GET", "map/presence", "load"],
] as const)("%s %s is refused if the right ends while it waits for a %s", async ([method, path, cause]) => {
  let isAllowed = true;
  const access: Access = {
    identify: (id) => (isAllowed ? { id, rules: { delete: ["map", "doc"] } } : undefined),
  };
  const types = [...builtinTypes, NOTE];
  const { node, gateway } = await serve({ types }, { types, access, fleet: memoryFleet().journal() });
  await (await node.open("map", lwwMap())).mutate((map) => map.set("title", "first"));
  await node.open("doc", NOTE);
  const digests = (): unknown[] => ["map", "doc"].map((id) => node.group(id)?.digest);
  const before = digests();

  let [resume, report] = [(): void => {}, (): void => {}];
  const paused = new Promise((resolve) => (report = () => resolve("paused")));
  const pause = (): Promise<void> => (report(), new Promise((resolve) => (resume = resolve)));
  const fleet = new NodeInternals(node).fleet as Fleet;
  const [lock, open] = [fleet.lock.bind(fleet), node.open.bind(node)];
  if (cause === "lock") vi.spyOn(fleet, "lock").mockImplementationOnce((...all) => pause().then(() => lock(...all)));
  else
    vi.spyOn(node, "open").mockImplementationOnce((...all) =>
      open(...all).then((opened) => pause().then(() => opened)),
    );
  const isDocument = path === "doc/document";
  const type = isDocument ? "application/octet-stream" : "application/json";
  const answer = fetch(`${gateway.url}/v1/groups/${path}`, {
    method,
    headers: { authorization: "Bearer ann", "if-match": "*", ...(method === "POST" && { "content-type": type }) },
    ...(method === "POST" && { body: isDocument ? update() : OPERATIONS }),
  }).then(async (response) => ({ status: response.status, text: await response.text() }));
  expect(await Promise.race([paused, answer])).toBe("paused");
  isAllowed = false;
  node.recheckAccess();
  const list = () => fetch(`${gateway.url}/v1/groups`, { method: "HEAD", headers: { authorization: "Bearer ann" } });
  await expect.poll(async () => (await list()).status).toBe(401);
  resume();

  expect((await answer).status).toBe(401);
  expect(digests()).toEqual(before);
});
