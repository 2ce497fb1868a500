import type { FastifyInstance } from "fastify";
import type { RouteContext } from "../groups/context.ts";
import { exactObject } from "../server/schemas.ts";

const LISTED_MAX = 100;
const count = { type: "integer" } as const;
const usageSchema = exactObject({
  user: { type: "string" },
  bytes: count,
  groups: count,
  connections: count,
  watchers: count,
  keptBytes: count,
});

/** What the users have of their budgets. */
export function accountRoutes(app: FastifyInstance, { userWrites }: RouteContext): void {
  app.get<{ Querystring: { readonly user?: string } }>(
    "/v1/accounts",
    {
      config: { needs: { scope: "admin", over: "node" } },
      schema: {
        summary: `The usage of one user, or of the ${LISTED_MAX} with the most bytes`,
        tags: ["node"],
        querystring: { type: "object", additionalProperties: false, properties: { user: { type: "string" } } },
        response: { 200: exactObject({ accounts: { type: "array", items: usageSchema } }) },
      },
    },
    ({ query }) => ({ accounts: userWrites.accounts?.usage(query.user, LISTED_MAX) ?? [] }),
  );
}
