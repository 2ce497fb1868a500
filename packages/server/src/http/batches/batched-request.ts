// One request of a batch. It passes the checks that the server's hooks make for a request that comes alone, and the same handler.
import { type GroupId, parseGroupId } from "@coppice/storage";
import type { FastifyReply } from "fastify";
import type { Grant } from "../../auth/grant.ts";
import type { BatchRequest, BatchResult } from "../api.ts";
import type { RouteContext } from "../groups/context.ts";
import type { IdempotencyKeys } from "../groups/idempotency.ts";
import { listRefusedWrite } from "../groups/refused-writes.ts";
import { writingJson } from "../groups/wire-json.ts";
import { VALUE_ROUTE, readValue } from "../routes/groups.ts";
import { OPERATIONS_ROUTE, writeOperations } from "../routes/operations.ts";
import type { Exchange } from "../server/exchange.ts";
import { mayShowNews, problemAfterNews } from "../server/fleet-guard.ts";
import type { BatchGuard } from "../server/guard.ts";
import { jsonBytes } from "../server/json-bytes.ts";
import type { Metrics } from "../server/metrics.ts";
import { type Problem, toProblem } from "../server/problem.ts";
import type { Readiness } from "../server/readiness.ts";
import type { OnEnd } from "../server/users.ts";
import type { ResultLines, Stage } from "./result-lines.ts";

export interface BatchContext extends RouteContext {
  readonly guard: BatchGuard;
  readonly keys: IdempotencyKeys;
  readonly metrics: Metrics;
  readonly readiness: Readiness;
  /** Gets errors that are defects. */
  readonly onError: ((error: unknown) => void) | undefined;
}

export interface BatchEnvironment {
  readonly context: BatchContext;
  readonly reply: FastifyReply;
  readonly lines: ResultLines;
  /** Throws `INVALID_REQUEST`. */
  check(request: unknown): BatchRequest;
}

type Outcome = Pick<BatchResult, "status" | "body">;

/** A waiting request takes memory, and no limit on connections bounds those of a batch. It counts as a response of this size. */
const WAITING_BYTES = 2048;

export class BatchedRequest implements Exchange {
  grant: Grant;
  bytes = 0;
  readonly #batch: BatchEnvironment;
  readonly #index: number;
  readonly #ends: Parameters<OnEnd>[0][] = [];
  readonly #onEnd: OnEnd = (fn) => void this.#ends.push(fn);
  readonly #budget: Exchange["meter"];
  #headers: Record<string, string> = {};
  #heldBytes = 0;
  #stage: Stage = "unsent";
  #method: "GET" | "POST" = "GET";
  #mayShowNews: ((status: number) => boolean) | undefined;

  constructor(batch: BatchEnvironment, index: number) {
    this.#batch = batch;
    this.#index = index;
    this.grant = batch.reply.request.grant;
    this.#budget = batch.context.budgets?.meter(batch.reply, this.#onEnd);
  }

  readonly meter = (bytes: number): void => {
    this.#budget?.(bytes);
    this.#batch.lines.hold(this.#stage, bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  };

  header(name: string, value: string): void {
    this.#headers[name] = value;
  }

  whenRoom<Result>(build: () => Result, signal?: AbortSignal): Result | Promise<Awaited<Result>> {
    // A budget bounds a user's results instead. A user who stops reading must not keep a group's turn in a fleet.
    return this.#budget === undefined ? this.#batch.lines.whenRoom(this.#stage, build, signal) : build();
  }

  /** Adds the request's line to the response. Never rejects. */
  async serve(given: unknown): Promise<void> {
    const { context } = this.#batch;
    let outcome: Outcome;
    let id: GroupId | undefined;
    try {
      const request = this.#batch.check(given);
      if (request.write !== undefined) this.#method = "POST";
      id = parseGroupId(request.group);
      const body = await this.#perform(id, request);
      outcome = body === undefined ? { status: 304 } : { status: 200, body };
    } catch (error) {
      if (id !== undefined && this.#method === "POST") listRefusedWrite(context, this.grant, id, error);
      outcome = this.#failure(error);
    }
    if (context.fleet !== undefined && this.#mayShowNews?.(outcome.status) === true) {
      const problem = await problemAfterNews(context.fleet, this.grant, () => outcome.body as Partial<Problem>);
      if (problem !== undefined) outcome = this.#refusal(problem);
    }
    try {
      this.#answer(outcome);
    } catch (error) {
      const { body } = this.#failure(error);
      this.#answer(this.#refusal({ ...body, ...(this.#method === "POST" && { applied: true }) }));
    }
  }

  async #perform(id: GroupId, { group, write, read = {}, headers = {} }: BatchRequest): Promise<Outcome["body"]> {
    const { context, reply } = this.#batch;
    const { guard, fleet, budgets } = context;
    // The batch itself has been counted.
    if (this.#index > 0) guard.count(reply.request);
    const { user } = this.grant;
    if (user === undefined) guard.authorize(this.grant, this.#method, id);
    else {
      this.meter(WAITING_BYTES);
      this.grant = await guard.admitUser(reply.request, this.#method, id, this.#onEnd);
      if (write === undefined) budgets?.opens(user, id);
    }
    if (fleet !== undefined) {
      this.#mayShowNews = mayShowNews(context.node, this.#method, id);
      await fleet.find(id);
      this.grant.checkValid();
    }
    if (write === undefined) return await readValue(context, group, read, headers, this);
    if (headers["idempotency-key"] !== undefined) context.readiness.noteKeyedWrite();
    this.bytes = jsonBytes(write);
    if (write.value === true && user === undefined) this.#stage = `unacknowledged in ${group}`;
    return await writeOperations(context, context.keys, id, write, headers, this);
  }

  #failure(error: unknown): Outcome & { readonly body: Problem } {
    const problem = toProblem(error);
    if (problem.code === "INTERNAL") this.#batch.context.onError?.(error);
    return this.#refusal(problem);
  }

  #refusal(body: Problem): Outcome & { readonly body: Problem } {
    const { etag: _etag, "session-token": _token, ...kept } = this.#headers;
    this.#headers = kept;
    if (body.retryAfterSeconds !== undefined) this.header("retry-after", String(body.retryAfterSeconds));
    return { status: body.status, body };
  }

  #answer({ status, body }: Outcome): void {
    const { context, reply, lines } = this.#batch;
    const line = writingJson(() => JSON.stringify({ index: this.#index, status, headers: this.#headers, body }));
    const route = this.#method === "POST" ? OPERATIONS_ROUTE : VALUE_ROUTE;
    if (!lines.isClosed) context.metrics.answered(this.#method, route, status, reply.elapsedTime);
    lines.hold(this.#stage, -this.#heldBytes);
    lines.hold("unsent", line.length);
    lines.add(line, () => {
      lines.hold("unsent", -line.length);
      for (const fn of this.#ends) fn(status);
    });
  }
}
