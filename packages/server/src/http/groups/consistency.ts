/** Requests that wait first: for what a session has written or seen on any node, or for what other members know. */
import { ReplicationError, extendSessionToken, mergeSessionTokens, sessionTokenConcerns } from "@coppice/replication";
import { type GroupId, parseGroupId } from "@coppice/storage";
import type { GroupStatus } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import type { Grant } from "../../auth/grant.ts";
import { ServerError } from "../../error.ts";
import type { Exchange } from "../server/exchange.ts";
import { type HttpLimits, LIMITS } from "../server/limits.ts";
import { type RouteContext, findGroup, withDeadline } from "./context.ts";

/** The header of requests and answers that carries a session token; several are separated by commas. */
export const SESSION_HEADER = "session-token";
const DROPPED_HEADER = "session-token-dropped";

/** Headers of requests that may carry a session. */
export interface SessionHeaders {
  readonly "session-token"?: string;
}

export interface ReadQuery {
  readonly consistency?: string | number;
  readonly timeoutMs?: string | number;
}

export const sessionHeadersSchema = {
  type: "object",
  properties: {
    "session-token": {
      type: "string",
      description: "A `Session-Token` from an earlier response: nothing older is read or changed",
    },
  },
} as const;

export const readQueryProperties = {
  consistency: {
    type: "string",
    anyOf: [{ enum: ["local", "majority", "all"] }, { pattern: "^[1-9][0-9]{0,3}$" }],
    description: "Ask this many connected peers first, or a `majority` or `all` of the roster; by default `local`",
  },
  timeoutMs: { type: "string", pattern: "^[0-9]{1,9}$", description: "The timeout in milliseconds, by default 10 000" },
} as const;

const WAIT_MS_DEFAULT = 10_000;
const GRACE_MS = 1000;

/** What a request must see of its group before it reads or writes. */
export class Consistency {
  readonly #context: RouteContext;
  readonly #token: string;
  readonly #from: number | "majority" | "all" | undefined;
  #timeoutMs: number;

  /** Throws `INVALID_TOKEN`. */
  constructor(context: RouteContext, headers: SessionHeaders, { consistency = "local", timeoutMs }: ReadQuery = {}) {
    this.#context = context;
    this.#token = tokenOf(headers);
    this.#timeoutMs = Math.min(Number(timeoutMs ?? WAIT_MS_DEFAULT), context.waitMsMax);
    if (consistency === "majority" || consistency === "all") this.#from = consistency;
    else this.#from = consistency === "local" ? undefined : Number(consistency);
  }

  /** What the wait has left of the request's timeout. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /**
   * Call it before anything is concluded from the group, also that it is unknown or deleted. Fails with `TIMEOUT`,
   * `NO_MEMBERSHIP` or `CLOSED`, and if the grant has ended meanwhile.
   */
  async reach(id: GroupId, grant: Grant): Promise<void> {
    const [context, from, timeoutMs] = [this.#context, this.#from, this.#timeoutMs];
    const sessionToken = this.#token !== "" && sessionTokenConcerns(this.#token, id) ? this.#token : undefined;
    if (sessionToken === undefined && from === undefined) return;
    const endAt = performance.now() + timeoutMs;
    // The timeout of the wait itself comes first: its error says what is missing.
    await withDeadline(context, timeoutMs + GRACE_MS, (signal) =>
      new NodeInternals(context.node).catchUp(id, { sessionToken, from, timeoutMs, signal }),
    );
    this.#timeoutMs = Math.max(1, Math.ceil(endAt - performance.now()));
    grant.checkValid();
  }

  /**
   * Call it before a request relies on the absence of a group, or of something in it. A member that is catching up asks its peers, and
   * may fail with `TIMEOUT`. One that lacks its data fails with `NOT_READY`, unless a peer that has it answers.
   */
  async confirmAbsence(id: GroupId, grant: Grant): Promise<void> {
    const context = this.#context;
    const { absentGroups: absent, completeness } = new NodeInternals(context.node);
    if (absent === undefined) return completeness.check();
    if (!completeness.lacksData && !(absent.isBehind && absent.isInDoubt(id))) return;
    await withDeadline(context, this.#timeoutMs, (signal) => absent.fetch(id, signal));
    grant.checkValid();
  }

  /** {@link reach}, and then {@link findGroup}. */
  async find(text: string, grant: Grant): Promise<GroupStatus> {
    const id = parseGroupId(text);
    await this.reach(id, grant);
    await this.confirmAbsence(id, grant);
    return findGroup(this.#context, text);
  }

  /** Adds to the answer what the session has seen by now. */
  answer(reply: Pick<Exchange, "header">, token: () => string): void {
    answerSession(reply, this.#context.limits, this.#token, token);
  }
}

/** The one token of a request; the empty text when it has none. Throws `INVALID_TOKEN`. */
function tokenOf(headers: SessionHeaders): string {
  const text = headers[SESSION_HEADER];
  if (text === undefined || text === "") return "";
  const tokens = text.split(",").map((part) => part.trim());
  if (tokens.length > TOKENS_MAX) throw new ServerError("INVALID_REQUEST", `at most ${TOKENS_MAX} session tokens`);
  const merged = mergeSessionTokens(...tokens);
  // Merging sorts the groups, and a single token lists them by their last use.
  return tokens.length === 1 ? text.trim() : merged;
}

const TOKENS_MAX = 16;

/**
 * Responds with one token for `sent` and `token`, and with the number of groups that did not fit into it. The length is
 * limited because a proxy replaces a response whose headers overflow its buffer with 502, after the write was applied.
 */
function answerSession(reply: Pick<Exchange, "header">, limits: HttpLimits, sent: string, token: () => string): void {
  const { sessionTokenBytesMax = LIMITS.sessionTokenBytesMax.fallback } = limits;
  try {
    const { token: extended, dropped } = extendSessionToken(sent, token(), sessionTokenBytesMax);
    if (extended !== undefined) reply.header(SESSION_HEADER, extended);
    if (dropped > 0) reply.header(DROPPED_HEADER, String(dropped));
  } catch (error) {
    // The group has too many concurrent writers for any token.
    if (!(error instanceof ReplicationError) || error.code !== "LIMIT_EXCEEDED") throw error;
    reply.header(DROPPED_HEADER, "1");
  }
}
