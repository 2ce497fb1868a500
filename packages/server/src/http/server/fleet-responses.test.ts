// A response shows no write that was made after its token was revoked through another server of a fleet.
import { lwwMap } from "@coppice/crdt";
import { ReplicationError } from "@coppice/replication";
import { type Fleet, NodeInternals } from "@coppice/replication/internal";
import { memoryFleet } from "@coppice/storage/fleet";
import { expect, test } from "vitest";
import { serve } from "../gateway.test-support.ts";
import type { View } from "../groups/views.ts";
import type { Problem } from "./problem.ts";

const SET = { operations: [{ op: "set", args: ["own", 1] }] };
const REQUESTS = {
  "a value": ["GET", "/v1/groups/doc/value"],
  "the value after operations": ["POST", "/v1/groups/doc/operations", { ...SET, value: true }],
  "a view": ["POST", "/v1/views/show", {}],
  "the refusal of a view": ["POST", "/v1/views/refuse", {}],
  "a list of groups": ["GET", "/v1/groups?prefix=secret/"],
  "an export": ["GET", "/v1/export"],
} as const;
const CASES = Object.keys(REQUESTS).flatMap((name) =>
  [true, false].map((isRevoked) => [name as keyof typeof REQUESTS, isRevoked] as const),
);

/** `b` polls only when somebody waits. */
async function start() {
  const database = memoryFleet();
  const show = (): string => JSON.stringify(doc.value());
  const views: View[] = [
    { name: "show", kind: "scalar", scope: "global", handler: show },
    {
      name: "refuse",
      kind: "scalar",
      scope: "global",
      handler: () => Promise.reject(new ReplicationError("WRITE_REFUSED", show())),
    },
  ];
  const a = await serve({}, { fleet: database.journal() });
  const b = await serve({ views }, { fleet: database.journal(), fleetPollMs: 5000 });
  const doc = await b.node.open("doc", lwwMap());
  await doc.mutate((map) => map.set("note", "early"));
  const { id, token } = (await a.call("POST", "/v1/tokens", { body: { scope: "write" } })).body as Token;
  await b.node.sync();
  const fleet = new NodeInternals(b.node).fleet as Fleet;
  const writeSecret = async (isRevoked: boolean): Promise<void> => {
    if (isRevoked) await a.call("DELETE", `/v1/tokens/${id}`);
    await doc.mutate((map) => map.set("note", "secret"));
    await (await a.node.open(["secret", "a"], lwwMap())).mutate((map) => map.set("note", 1));
    // A group with a current snapshot is listed without a look-up, which would poll.
    await a.call("POST", "/v1/snapshots", { body: {} });
  };
  return { b, token, fleet, writeSecret };
}

interface Token {
  readonly id: string;
  readonly token: string;
}

test.for(CASES)("%s, after a write that follows the request's poll; revoked: %s", async ([name, isRevoked]) => {
  const { b, token, fleet, writeSecret } = await start();
  const [method, path, body] = REQUESTS[name];
  // An export polls twice.
  let polls = name === "an export" ? 2 : 1;
  const late = async (wait: Promise<void>): Promise<void> => {
    await wait;
    if (--polls === 0) await writeSecret(isRevoked);
  };
  const [find, round] = [fleet.find.bind(fleet), fleet.round.bind(fleet)];
  fleet.find = (...args) => late(find(...args));
  fleet.round = (...args) => late(round(...args));
  const answer = await b.call(method, path, { token, body }).catch(() => undefined);
  expect(JSON.stringify(answer?.body ?? "").includes("secret")).toBe(!isRevoked);
  if (!isRevoked || name === "an export") return;
  expect([answer?.status, answer?.headers["etag"]]).toEqual([401, undefined]);
  expect((answer?.body as Problem | undefined)?.applied).toBe(path.endsWith("operations") ? true : undefined);
});

test("a write that returns nothing of its group needs no second poll", async () => {
  const { b, token, fleet } = await start();
  fleet.applyRevocations = () => Promise.resolve(false);
  const post = (body: unknown) => b.call("POST", "/v1/groups/doc/operations", { token, body });
  expect((await post(SET)).status).toBe(200);
  expect((await post({ ...SET, value: true })).body).toMatchObject({ code: "STORAGE_FAILED", applied: true });
});
