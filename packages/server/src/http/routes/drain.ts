import { formatGroupId } from "@coppice/storage";
import { type Node, ReplicationError } from "@coppice/replication";
import type { FastifyInstance } from "fastify";
import type { DrainedBody } from "../api.ts";
import { type RouteContext, withDeadline } from "../groups/context.ts";
import type { Readiness } from "../server/readiness.ts";
import { exactObject, partialObject } from "../server/schemas.ts";

const WAIT_MS_DEFAULT = 30_000;
const LOOK_AGAIN_MS = 50;

interface DrainRequest {
  readonly timeoutMs?: number;
}

const requestSchema = partialObject({
  timeoutMs: { type: "integer", minimum: 1, description: `Longest wait, by default ${WAIT_MS_DEFAULT}` },
});

const drainedSchema = exactObject({
  peers: { type: "integer", description: "How many peers have everything that this node has" },
});

/** What goes before a stop that nobody is to notice. */
export function drainRoutes(app: FastifyInstance, context: RouteContext, readiness: Readiness): void {
  const { node } = context;
  const writes = countWrites(app);
  app.post<{ Body: DrainRequest }>(
    "/v1/drain",
    {
      config: { needs: { scope: "admin", over: "node" } },
      schema: {
        summary: "Makes the node unready, and waits until writes have stopped and peers have them; it keeps serving",
        tags: ["node"],
        body: requestSchema,
        response: { 200: drainedSchema },
      },
    },
    async ({ body }): Promise<DrainedBody> => {
      readiness.isDraining = true;
      let left = "";
      const isDrained = (): boolean => {
        // This request is one, too.
        left = writes() > 1 ? `${writes() - 1} writes are in progress` : missingAtPeers(node);
        return left === "";
      };
      await withDeadline(context, body.timeoutMs ?? WAIT_MS_DEFAULT, async (signal) => {
        while (!isDrained()) {
          if (signal.aborted) throw new ReplicationError("TIMEOUT", `not everything has left this node: ${left}`);
          await new Promise((resolve) => setTimeout(resolve, LOOK_AGAIN_MS));
        }
        await node.sync({ signal });
      });
      return { peers: node.peers().length };
    },
  );
  app.delete(
    "/v1/drain",
    {
      config: { needs: { scope: "admin", over: "node" } },
      schema: { summary: "Makes the node ready again", tags: ["node"], response: { 204: { type: "null" } } },
    },
    async (_request, reply) => {
      readiness.isDraining = false;
      return reply.code(204).send();
    },
  );
}

/** How many requests that may change something are under way. */
function countWrites(app: FastifyInstance): () => number {
  let count = 0;
  app.addHook("onRequest", ({ method }, reply, done) => {
    if (method !== "GET" && method !== "HEAD") {
      count++;
      reply.raw.once("close", () => count--);
    }
    done();
  });
  return () => count;
}

/** What some linked peer has not got yet; the empty text for nothing. */
function missingAtPeers(node: Node): string {
  const queued = node.peers().find(({ queueBytes }) => queueBytes > 0);
  if (queued !== undefined) return `${queued.queueBytes} bytes wait to be sent to ${queued.id}`;
  const lag = node.lags().find(({ missingThere }) => missingThere > 0);
  return lag === undefined
    ? ""
    : `${lag.peer} lacks ${lag.missingThere} events of the group ${formatGroupId(lag.group)}`;
}
