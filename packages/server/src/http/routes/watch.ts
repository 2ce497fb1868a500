import type { FastifyInstance } from "fastify";
import { Consistency, type SessionHeaders, sessionHeadersSchema } from "../groups/consistency.ts";
import type { RouteContext } from "../groups/context.ts";
import { EventStream, eventText } from "../server/event-stream.ts";
import { groupIdParams, partialObject } from "../server/schemas.ts";
import { type WatchHub, type Watcher, encodedOnce } from "../groups/watch-hub.ts";

const messageOf = encodedOnce(({ event, data, id }) => eventText(event, data, id));

interface WatchRequest {
  readonly Params: { readonly id: string };
  readonly Querystring: { readonly after?: string };
  readonly Headers: SessionHeaders & { readonly "last-event-id"?: string };
}

/** Server-sent events: the value of a group, now and whenever it changes. */
export function watchRoutes(app: FastifyInstance, context: RouteContext, hub: WatchHub): void {
  app.get<WatchRequest>(
    "/v1/groups/:id/watch",
    {
      exposeHeadRoute: false,
      config: { needs: { scope: "read", over: "group" } },
      schema: {
        summary: "Server-sent events: the value now and after each change; `Last-Event-ID` resumes",
        tags: ["groups"],
        params: groupIdParams,
        headers: sessionHeadersSchema,
        querystring: partialObject({
          after: { type: "string", description: "As `Last-Event-ID`: the digest that is known already" },
        }),
        response: {
          200: { description: "A stream of `value` events and at last `deleted` or `error`", type: "string" },
        },
        produces: ["text/event-stream"],
      },
    },
    async ({ params, query, headers, grant }, reply) => {
      const after = query.after ?? headers["last-event-id"];
      const stream = new EventStream(reply, context.limits.stalledMs, context.fleet);
      const watcher: Watcher = {
        send: (event) => stream.sendEncoded(messageOf(event)),
        end: () => stream.end(),
      };
      const group = await new Consistency(context, headers).find(params.id, grant);
      const watch = await hub.watch(group, watcher, after, grant.user);
      stream.begin(grant, { drained: () => watch.resume(), closed: () => watch.stop() });
    },
  );
}
