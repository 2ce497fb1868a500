// What a read or write of a group needs of HTTP, so that one function serves it as a request and as part of a batch.
import type { FastifyReply } from "fastify";
import type { Grant } from "../../auth/grant.ts";
import { jsonBytes } from "./json-bytes.ts";
import type { UserBudgets } from "./user-budgets.ts";

export interface Exchange {
  readonly grant: Grant;
  /** The size of the request's body. */
  readonly bytes: number;
  /** Takes the size of the response so far, and throws if the caller may not have that much. */
  readonly meter: ((bytes: number) => void) | undefined;
  /** Sets a header of the response. */
  header(name: string, value: string): void;
  /** Builds the response, at once or when the connection has room for it. */
  whenRoom<Result>(build: () => Result, signal?: AbortSignal): Result | Promise<Awaited<Result>>;
}

/** The exchange of a request that came alone. */
export function exchangeOf(reply: FastifyReply, budgets: UserBudgets | undefined): Exchange {
  const { grant, headers, body } = reply.request;
  return {
    grant,
    bytes: Number(headers["content-length"] ?? jsonBytes(body)),
    meter: budgets?.meter(reply),
    header: (name, value) => void reply.header(name, value),
    whenRoom: (build) => build(),
  };
}
