// What a request to a server of a fleet waits for after its token was checked, and which routes a fleet refuses.
import { callbackify } from "node:util";
import { type Node, ReplicationError } from "@coppice/replication";
import { type GroupId, parseGroupId } from "@coppice/storage";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { Grant } from "../../auth/grant.ts";
import { ServerError } from "../../error.ts";
import type { FleetServer } from "./fleet-server.ts";
import { RECONNECT } from "./sockets.ts";

/** By the path of a POST. */
const REFUSED: ReadonlyMap<string, string> = new Map([
  ["/v1/peers", "its servers share a database and have no peers"],
  ["/v1/verifications", 'there are no peers to compare with; run "coppice check --fleet"'],
  ["/v1/recoveries", 'no server loads all groups; run "coppice check --fleet"'],
  ["/v1/garbage", "collection needs a roster, and a fleet has none"],
  ["/v1/sessions", "a session of views would exist at one server only"],
  ["/v1/reloads", "it would reach one server only; restart the servers in turn"],
]);

/** Add it after the guard. Its hook runs once the body has arrived, since a group stays current only for a moment. */
export function addFleetGuard(app: FastifyInstance, fleet: FleetServer, node: Node): void {
  const hasChanged = new WeakMap<FastifyRequest, () => boolean>();
  // A balancer leaves open connections alone, also those of a server that is not ready.
  fleet.onInterrupted(() => app.websocketServer.clients.forEach((socket) => socket.close(RECONNECT, "STORAGE_FAILED")));
  app.addHook("preValidation", async (request) => {
    if (request.ws && (await fleet.staysStalled()))
      throw new ServerError("NOT_READY", "this server cannot use its database; connect to another");
    if ((request.grant as Grant | undefined) === undefined) return;
    const group = groupOf(request);
    if (group !== undefined && request.method === "GET") {
      const digest = node.group(group)?.digest;
      hasChanged.set(request, () => node.group(group)?.digest !== digest);
    }
    await (group === undefined ? fleet.tryToCatchUp() : fleet.find(group));
    request.grant.checkValid();
    const { method, routeOptions } = request;
    if (request.is404 && /^\/v1\/members(?:[/?]|$)/.test(request.url))
      throw new ServerError("NOT_FOUND", "a fleet has no member list: its servers share a database and have no peers");
    const reason = method === "POST" ? REFUSED.get(routeOptions.url ?? "") : undefined;
    if (reason === undefined) return;
    throw new ServerError("INVALID_REQUEST", `a fleet has no POST ${routeOptions.url}: ${reason}`);
  });
  // A write that has arrived during the request may follow a revocation that the request's poll was too early for.
  app.addHook("onSend", (request, { statusCode }, _payload, done) => {
    if (statusCode !== 200 || hasChanged.get(request)?.() !== true) done();
    else callbackify(checkAgain)(fleet, request.grant, done);
  });
}

async function checkAgain(fleet: FleetServer, grant: Grant): Promise<void> {
  if (!(await fleet.applyRevocations()))
    throw new ReplicationError("STORAGE_FAILED", "this server cannot learn of revocations; try again");
  grant.checkValid();
}

/** The group that the path or the body names. The route itself reports an invalid id. */
function groupOf({ params, body, routeOptions }: FastifyRequest): GroupId | undefined {
  const isSnapshot = routeOptions.url === "/v1/snapshots";
  const text = isSnapshot ? (body as { group?: unknown } | null)?.group : (params as { id?: unknown }).id;
  try {
    return typeof text === "string" ? parseGroupId(text) : undefined;
  } catch {
    return undefined;
  }
}
