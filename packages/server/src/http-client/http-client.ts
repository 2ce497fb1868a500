// A client of the HTTP API whose writes count once, whichever node restarts. It needs nothing but `fetch`.
import { backoffMs, checkNames, warnOfNames, whenAborted, withTimeout } from "@coppice/storage/basics";
import type { OperationsBody, OperationsRequest } from "../http/api.ts";
import type { Problem } from "../http/server/problem.ts";
import { ChangeStream } from "./change-stream.ts";
import { HttpClientError, type WriteState } from "./error.ts";
import { describeForeignResponse, parseObject } from "./foreign-response.ts";
import { LiveMap, type LiveMapEnvironment, type LiveMapOptions } from "./live-map.ts";
import { NodeChoice, failureCode } from "./node-choice.ts";

export interface HttpClientOptions {
  /**
   * The URL of each node, the preferred one first. In a cluster, do not use a load balancer's URL, because a retry must
   * reach the same node. For a fleet, use the load balancer's URL.
   */
  readonly urls: readonly string[];
  /** A token that all nodes accept, or a function that returns the token for a URL. */
  readonly token: string | ((url: string) => string | Promise<string>);
  /** The timeout of a call including its retries, in milliseconds. Make it longer than a restart. Default 60 000. */
  readonly timeoutMs?: number;
}

export interface HttpReadOptions {
  /** A key of a map, or a path of keys. Only that part of the value is read, and is null if absent. */
  readonly key?: string | readonly string[];
  /** The session token of an earlier result, so that no node returns older data. */
  readonly sessionToken?: string | undefined;
  /** Aborts the call, which then rejects with the code `ABORTED`. */
  readonly signal?: AbortSignal;
}

export interface HttpWriteOptions {
  /** The session token of an earlier result, so that no node applies the write to older data. */
  readonly sessionToken?: string | undefined;
  /** The key of an `HttpClientError`, to resolve that write together with `url`. Default: a new key. */
  readonly idempotencyKey?: string | undefined;
  /** The node of an `HttpClientError`, to resolve that write. Default: any node. */
  readonly url?: string | undefined;
  /** Aborts the call, which then rejects with the code `ABORTED`. */
  readonly signal?: AbortSignal;
}

export interface HttpWriteResult extends OperationsBody {
  readonly sessionToken: string | undefined;
  /** Whether an earlier attempt had applied it. */
  readonly replayed: boolean;
}

export interface HttpReadResult {
  readonly value: unknown;
  readonly digest: string;
  readonly sessionToken: string | undefined;
}

interface Call {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Of a write. */
  readonly body?: string;
  readonly attemptMs: number;
  readonly state: WriteState;
}

interface Answer {
  readonly body: unknown;
  readonly headers: Headers;
}

interface Failure {
  readonly code: string;
  readonly detail: string;
  readonly applied: boolean | undefined;
  /** Whether another attempt may end otherwise, and how long to wait for it at least. */
  readonly isTransient: boolean;
  readonly pauseMs?: number;
}

const TIMEOUT_MS_DEFAULT = 60_000;
/** Nodes keep a key for so long. */
const TIMEOUT_MS_MAX = 86_400_000;
/** How long a node waits by default, and how much longer its answer may take. */
const WAIT_MS_DEFAULT = 10_000;
const ANSWER_MS = 2000;
const PAUSE_MS_FIRST = 10;
const PAUSE_MS_MAX = 500;
/** Failures before a byte of the request has left. */
const NOT_SENT = new Set(["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "UND_ERR_CONNECT_TIMEOUT"]);
const TRANSIENT = new Set([429, 503, 507]);
/** A proxy's refusals of the request itself. After any other status, even 404 for a missing error page, the node may have it. */
const NOT_FORWARDED = new Set([400, 413, 414, 429, 431]);

/** Returns a client that retries across nodes. Only its live maps need closing. Throws `TypeError` for invalid options. */
export function createHttpClient(options: HttpClientOptions): HttpClient {
  return new HttpClient(options);
}

/**
 * A request that a node has certainly not applied goes to the next node. A write that it may have applied is retried
 * there with the same idempotency key until the node responds. Calls reject with {@link HttpClientError}.
 */
export class HttpClient {
  readonly #nodes: NodeChoice;
  readonly #token: HttpClientOptions["token"];
  readonly #timeoutMs: number;
  readonly #streams: ChangeStream[] = [];

  /** Use {@link createHttpClient}. */
  constructor(options: HttpClientOptions) {
    checkNames("createHttpClient", options, ["urls", "token", "timeoutMs"]);
    const { urls, token, timeoutMs = TIMEOUT_MS_DEFAULT } = options;
    if (!Array.isArray(urls) || urls.length === 0) throw new TypeError("urls must list the URL of at least one node");
    if (typeof token !== "string" && typeof token !== "function")
      throw new TypeError("token must be a string or a function");
    if (!(timeoutMs > 0 && timeoutMs <= TIMEOUT_MS_MAX))
      throw new TypeError("timeoutMs must be above 0, and at most a day");
    this.#nodes = new NodeChoice(urls.map(checkUrl));
    this.#token = token;
    this.#timeoutMs = timeoutMs;
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "HttpClient";
  }

  /** Performs operations on a group, named as on the command line: `counter/views`. */
  async write(group: string, request: OperationsRequest, options: HttpWriteOptions = {}): Promise<HttpWriteResult> {
    // The error of an earlier attempt can serve as the options.
    if (!(options instanceof HttpClientError))
      warnOfNames("write", options, ["sessionToken", "idempotencyKey", "url", "signal"]);
    const { idempotencyKey = crypto.randomUUID(), url, signal } = options;
    const call: Call = {
      path: pathOf(group, "operations"),
      headers: { "content-type": "application/json", "idempotency-key": idempotencyKey, ...sessionHeader(options) },
      body: JSON.stringify(request, refuseLossy),
      attemptMs: (request.timeoutMs ?? WAIT_MS_DEFAULT) + ANSWER_MS,
      state: { applied: url === undefined ? false : undefined, url: url && checkUrl(url), idempotencyKey },
    };
    const { body, headers } = await this.#call(call, signal);
    const sessionToken = headers.get("session-token") ?? undefined;
    return { ...(body as OperationsBody), sessionToken, replayed: headers.has("idempotent-replayed") };
  }

  /** The value of a group. */
  async read(group: string, options: HttpReadOptions = {}): Promise<HttpReadResult> {
    // An earlier result can serve as the options.
    if (!("digest" in options || "replayed" in options))
      warnOfNames("read", options, ["key", "sessionToken", "signal"]);
    const { signal, key = [] } = options;
    const query = [key]
      .flat()
      .map((each) => `key=${encodeURIComponent(each)}`)
      .join("&");
    const call: Call = {
      path: pathOf(group, query === "" ? "value" : `value?${query}`),
      headers: sessionHeader(options),
      attemptMs: WAIT_MS_DEFAULT + ANSWER_MS,
      state: { applied: false, url: undefined, idempotencyKey: undefined },
    };
    const { body, headers } = await this.#call(call, signal);
    const { value, digest } = body as HttpReadResult;
    return { value, digest, sessionToken: headers.get("session-token") ?? undefined };
  }

  /**
   * Returns a map that follows a group until it is closed. The group need not exist yet. Throws `TypeError` for invalid
   * options. This feature is a *preview*.
   */
  liveMap<Value = unknown>(group: string, options: LiveMapOptions = {}): LiveMap<Value> {
    checkGroup(group);
    const token = async (url: string): Promise<string> =>
      typeof this.#token === "string" ? this.#token : await this.#token(url);
    let stream = this.#streams.find((each) => each.hasRoom);
    if (stream === undefined) this.#streams.push((stream = new ChangeStream(this.#nodes, token)));
    const write: LiveMapEnvironment["write"] = (request, sessionToken) => this.write(group, request, { sessionToken });
    return new LiveMap({ stream, timeoutMs: this.#timeoutMs, write }, group, options);
  }

  async #call(call: Call, given: AbortSignal | undefined): Promise<Answer> {
    const result = await withTimeout(this.#timeoutMs, late, [given], (signal) => this.#repeat(call, signal));
    if (result !== undefined && "body" in result) return result;
    if (given?.aborted === true)
      throw new HttpClientError("ABORTED", "the call was aborted", call.state, { cause: given.reason });
    const { code, detail } = result ?? { code: "UNREACHABLE", detail: `no node is ready: ${this.#nodes.reasons}` };
    throw new HttpClientError(code, detail, call.state);
  }

  /** The answer, or the last failure; undefined when no node was tried. */
  async #repeat(call: Call, signal: AbortSignal): Promise<Answer | Failure | undefined> {
    const { state } = call;
    let failure: Failure | undefined;
    for (let retries = 0; !signal.aborted; retries++) {
      const url = state.url ?? (await this.#nodes.choose(signal));
      if (url !== undefined) {
        const result = await withTimeout(call.attemptMs, late, [signal], (limit) => this.#attempt(url, call, limit));
        if ("body" in result) return result;
        failure = result;
        if (call.body !== undefined && failure.applied !== false) {
          state.url = url;
          if (state.applied !== true) state.applied = failure.applied;
        }
        if (!failure.isTransient) break;
        this.#nodes.leave(url);
      }
      await withTimeout(
        Math.max(failure?.pauseMs ?? 0, backoffMs(retries, PAUSE_MS_FIRST, PAUSE_MS_MAX)),
        late,
        [signal],
        whenAborted,
      );
    }
    return failure;
  }

  async #attempt(url: string, { path, headers: own, body }: Call, signal: AbortSignal): Promise<Answer | Failure> {
    let headers: Headers;
    try {
      const token =
        typeof this.#token === "string" ? this.#token : await Promise.race([this.#token(url), whenAborted(signal)]);
      if (token === undefined) throw new Error("the function timed out");
      headers = new Headers({ ...own, authorization: `Bearer ${token}` });
    } catch (error) {
      return {
        code: "INVALID_OPTIONS",
        detail: `no token or key to send: ${String(error)}`,
        applied: false,
        isTransient: false,
      };
    }
    try {
      const write = body !== undefined && { method: "POST", body };
      const response = await fetch(url + path, { ...write, headers, signal, redirect: "error" });
      // The node is about to stop. Earlier versions only close the connection.
      if (response.headers.has("node-draining") || response.headers.get("connection") === "close")
        this.#nodes.leave(url);
      const json = parseObject(await response.text());
      return response.ok && json !== undefined
        ? { body: json, headers: response.headers }
        : failureOf(url, response, json ?? {});
    } catch (error) {
      const reason = failureCode(error);
      const applied = NOT_SENT.has(reason) ? false : undefined;
      return { code: "UNREACHABLE", detail: `${url} does not respond (${reason})`, applied, isTransient: true };
    }
  }
}

function sessionHeader({ sessionToken }: HttpReadOptions): Record<string, string> {
  return sessionToken === undefined ? {} : { "session-token": sessionToken };
}

function proxyFailure(url: string, { status, ok, headers }: Response): Failure {
  // An HTTP/1.0 proxy ends a body by closing the connection, so a truncated response of the node looks complete.
  const isTruncated = ok && headers.get("content-type")?.includes("json") === true;
  return {
    ...describeForeignResponse(url, status),
    applied: NOT_FORWARDED.has(status) ? false : undefined,
    isTransient: isTruncated || status >= 500 || status === 408 || status === 429,
    pauseMs: (Number(headers.get("retry-after")) || 0) * 1000,
  };
}

function failureOf(
  url: string,
  response: Response,
  { code, detail, applied, retryAfterSeconds = 0 }: Partial<Problem>,
): Failure {
  if (code === undefined || detail === undefined) return proxyFailure(url, response);
  const { status } = response;
  const isTransient = TRANSIENT.has(status);
  return {
    code,
    detail,
    applied: applied ?? (status === 500 || code === "IDEMPOTENCY_KEY_IN_USE" ? undefined : false),
    isTransient,
    pauseMs: retryAfterSeconds * 1000,
  };
}

const late = (): Error => new Error("the call timed out");

/** `JSON.stringify` would send `null` for NaN, a text for a date, and `{}` for a set. */
function refuseLossy(this: Readonly<Record<string, unknown>>, key: string, value: unknown): unknown {
  const given = this[key];
  const isObject = typeof given === "object" && given !== null && !Array.isArray(given);
  const isLossy = isObject
    ? Object.prototype.toString.call(given) !== "[object Object]"
    : typeof given === "number" && !Number.isFinite(given);
  if (isLossy)
    throw new TypeError(
      `the value at ${JSON.stringify(key)} is not JSON: write it as "Values as JSON" in docs/reference/http.md says`,
    );
  return value;
}

function checkGroup(group: string): void {
  if (typeof group !== "string") throw new TypeError('name a group by a string, such as "counter/views"');
}

function pathOf(group: string, rest: string): string {
  checkGroup(group);
  return `/v1/groups/${encodeURIComponent(group)}/${rest}`;
}

function checkUrl(url: string): string {
  if (/^https?:\/\/[^?#]+$/.test(url) && URL.canParse(url)) return url.replace(/\/$/, "");
  throw new TypeError(`${url} is not the URL of a node, such as http://127.0.0.1:7475 or https://example.com/sync`);
}
