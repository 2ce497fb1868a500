// A client of the HTTP API whose writes count once, whichever node restarts. It needs nothing but `fetch`.
import { backoffMs, checkNames, onAbort, warnOfNames, whenAborted, withTimeout } from "@coppice/storage/basics";
import type { OperationsBody, OperationsRequest } from "../http/api.ts";
import type { Problem } from "../http/server/problem.ts";
import { withSharedTimeout } from "../shared-timeout.ts";
import { ChangeStream } from "./change-stream.ts";
import { HttpClientError, type WriteState } from "./error.ts";
import { type Fetch, type FetchOptions, type FetchResponse, globalFetch } from "./fetch.ts";
import { describeForeignResponse } from "./foreign-response.ts";
import { LiveMap, type LiveMapEnvironment, type LiveMapOptions, type OnNode } from "./live-map.ts";
import { NodeChoice, failureCode } from "./node-choice.ts";
import { type GroupRequest, type Reply, Sender } from "./sender.ts";
import { randomUuid } from "./random-uuid.ts";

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
  /**
   * Whether concurrent calls share requests. Each keeps its own result and retries, and a lone call is sent at once. This
   * feature is a *preview*. Default false.
   */
  readonly batch?: boolean;
  /** Sends the requests. In Node.js, {@link nodeFetch} takes less CPU time. Default: the global `fetch`. */
  readonly fetch?: (url: string, options: FetchOptions) => Promise<FetchResponse>;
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

interface Call extends GroupRequest {
  /** An attempt ends after a silence of this length. */
  silenceMs: number;
  readonly state: WriteState;
  readonly onNode?: OnNode | undefined;
}

interface Answer {
  readonly body: unknown;
  readonly headers: Reply["headers"];
}

interface Failure {
  readonly code: string;
  readonly detail: string;
  readonly applied: boolean | undefined;
  /** Whether another attempt may end otherwise, and how long to wait for it at least. */
  readonly isTransient: boolean;
  readonly pauseMs?: number;
  /** See `Reply`. */
  readonly isOfBatch?: boolean | undefined;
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
const NOT_SENT = new Set(["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "UND_ERR_CONNECT_TIMEOUT", "CONNECT_TIMEOUT"]);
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
  readonly #fetch: Fetch;
  readonly #sender: Sender;
  readonly #streams: ChangeStream[] = [];

  /** Use {@link createHttpClient}. */
  constructor(options: HttpClientOptions) {
    checkNames("createHttpClient", options, ["urls", "token", "timeoutMs", "batch", "fetch"]);
    const { urls, token, timeoutMs = TIMEOUT_MS_DEFAULT, batch = false, fetch = globalFetch } = options;
    if (!Array.isArray(urls) || urls.length === 0) throw new TypeError("urls must list the URL of at least one node");
    if (typeof token !== "string" && typeof token !== "function")
      throw new TypeError("token must be a string or a function");
    if (!(timeoutMs > 0 && timeoutMs <= TIMEOUT_MS_MAX))
      throw new TypeError("timeoutMs must be above 0, and at most a day");
    if (typeof batch !== "boolean") throw new TypeError("batch must be true or false");
    if (typeof fetch !== "function") throw new TypeError("fetch must be a function, such as nodeFetch");
    this.#nodes = new NodeChoice(urls.map(checkUrl), fetch);
    this.#fetch = fetch;
    this.#token = token;
    this.#timeoutMs = timeoutMs;
    this.#sender = new Sender({ fetch, batches: batch, leave: (url) => this.#nodes.leave(url) });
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
    return await this.#write(group, request, options);
  }

  async #write(
    group: string,
    request: OperationsRequest,
    options: HttpWriteOptions,
    onNode?: OnNode,
  ): Promise<HttpWriteResult> {
    const { idempotencyKey = randomUuid(), url, signal } = options;
    const call: Call = {
      group: checkGroup(group),
      headers: { "idempotency-key": idempotencyKey, ...sessionHeader(options) },
      write: JSON.stringify(request, refuseLossy),
      silenceMs: (request.timeoutMs ?? WAIT_MS_DEFAULT) + ANSWER_MS,
      state: { applied: url === undefined ? false : undefined, url: url && checkUrl(url), idempotencyKey },
      onNode,
    };
    const { body, headers } = await this.#call(call, signal);
    const sessionToken = headers.get("session-token") ?? undefined;
    return Object.assign(body as OperationsBody, {
      sessionToken,
      replayed: headers.get("idempotent-replayed") !== null,
    });
  }

  /** The value of a group. */
  async read(group: string, options: HttpReadOptions = {}): Promise<HttpReadResult> {
    // An earlier result can serve as the options.
    if (!("digest" in options || "replayed" in options))
      warnOfNames("read", options, ["key", "sessionToken", "signal"]);
    const { signal, key = [] } = options;
    const call: Call = {
      group: checkGroup(group),
      keys: [key].flat().map((each) => checkText(String(each))),
      headers: sessionHeader(options),
      silenceMs: WAIT_MS_DEFAULT + ANSWER_MS,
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
    if (stream === undefined) this.#streams.push((stream = new ChangeStream(this.#nodes, token, this.#fetch)));
    const write: LiveMapEnvironment["write"] = (request, sessionToken, onNode) =>
      this.#write(group, request, { sessionToken }, onNode);
    return new LiveMap({ stream, timeoutMs: this.#timeoutMs, write }, group, options);
  }

  async #call(call: Call, given: AbortSignal | undefined): Promise<Answer> {
    const result = await withSharedTimeout(this.#timeoutMs, late, given, (signal) => this.#repeat(call, signal));
    if (result !== undefined && "body" in result) return result;
    if (given?.aborted === true)
      throw new HttpClientError("ABORTED", "the call was aborted", call.state, { cause: given.reason });
    const { code, detail } = result ?? { code: "UNREACHABLE", detail: `no node is ready: ${this.#nodes.reasons}` };
    throw new HttpClientError(code, detail, call.state);
  }

  /** The answer, or the last failure; undefined when no node was tried. */
  async #repeat(call: Call, signal: AbortSignal): Promise<Answer | Failure | undefined> {
    const { state, onNode } = call;
    let failure: Failure | undefined;
    for (let retries = 0; !signal.aborted; retries++) {
      const url = state.url ?? (await this.#nodes.choose(signal));
      if (url !== undefined) {
        onNode?.(url);
        const result = await this.#attempt(url, call, signal);
        if ("body" in result) return result;
        failure = result;
        if (call.write !== undefined && failure.applied !== false) {
          state.url = url;
          if (state.applied !== true) state.applied = failure.applied;
        }
        if (!failure.isTransient) {
          if (failure.isOfBatch !== true) break;
          call.isAlone = true;
          continue;
        }
        this.#nodes.leave(url);
        if (failure.code === "IDEMPOTENCY_KEY_IN_USE") onNode?.(undefined);
        else if (onNode !== undefined) void this.#nodes.choose(signal).then((chosen) => chosen && onNode(chosen));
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

  async #attempt(url: string, call: Call, signal: AbortSignal): Promise<Answer | Failure> {
    const source = this.#token;
    let token: string;
    try {
      token = typeof source === "string" ? source : await askToken(() => source(url), call.silenceMs, signal);
      token = checkHeader(token);
      Object.values(call.headers).forEach(checkHeader);
    } catch (error) {
      const detail = `no token or key to send: ${String(error)}`;
      return { code: "INVALID_OPTIONS", detail, applied: false, isTransient: false };
    }
    const { reply, cancel, heardAt } = this.#sender.send(url, token, call);
    const checkSilence = (): void => {
      const leftMs = heardAt() + call.silenceMs - performance.now();
      if (leftMs > 0) return void (timer = setTimeout(checkSilence, leftMs));
      // `fetch` does not show the progress of an upload, so a slow one looks like silence.
      if (call.write !== undefined) call.silenceMs *= 2;
      cancel(late());
    };
    let timer = setTimeout(checkSilence, call.silenceMs);
    const stop = onAbort(signal, () => cancel(signal.reason));
    try {
      const response = await reply;
      const { status, headers, json, isOfBatch } = response;
      if (isOk(status) && json !== undefined && isOfBatch !== true) return { body: json, headers };
      return { ...failureOf(url, response, json ?? {}), isOfBatch };
    } catch (error) {
      const reason = failureCode(error);
      const applied = NOT_SENT.has(reason) ? false : undefined;
      return { code: "UNREACHABLE", detail: `${url} does not respond (${reason})`, applied, isTransient: true };
    } finally {
      clearTimeout(timer);
      stop();
    }
  }
}

const isOk = (status: number): boolean => status >= 200 && status < 300;

async function askToken(ask: () => string | Promise<string>, timeoutMs: number, signal: AbortSignal): Promise<string> {
  const token = await withTimeout(timeoutMs, late, [signal], (limit) => Promise.race([ask(), whenAborted(limit)]));
  if (token === undefined) throw new Error("the function timed out");
  return token;
}

/** Returns a value as a header carries it: a token from a file may end with a line break. */
function checkHeader(value: string): string {
  const trimmed = String(value).trim();
  if (/^[\t -~\x80-\xff]*$/.test(trimmed)) return trimmed;
  throw new TypeError("it has a character that a header cannot carry");
}

function sessionHeader({ sessionToken }: HttpReadOptions): Record<string, string> {
  return sessionToken === undefined ? {} : { "session-token": sessionToken };
}

function proxyFailure(url: string, { status, headers }: Reply): Failure {
  // An HTTP/1.0 proxy ends a body by closing the connection, so a truncated response of the node looks complete.
  const isTruncated = isOk(status) && headers.get("content-type")?.includes("json") === true;
  return {
    ...describeForeignResponse(url, status),
    applied: NOT_FORWARDED.has(status) ? false : undefined,
    isTransient: isTruncated || status >= 500 || status === 408 || status === 429,
    pauseMs: (Number(headers.get("retry-after")) || 0) * 1000,
  };
}

function failureOf(
  url: string,
  response: Reply,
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

function checkGroup(group: string): string {
  if (typeof group !== "string") throw new TypeError('name a group by a string, such as "counter/views"');
  return checkText(group);
}

/** Throws `URIError` for half of a surrogate pair, before anything is sent. */
function checkText(text: string): string {
  encodeURIComponent(text);
  return text;
}

function checkUrl(url: string): string {
  if (/^https?:\/\/[^?#]+$/.test(url) && URL.canParse(url)) return url.replace(/\/$/, "");
  throw new TypeError(`${url} is not the URL of a node, such as http://127.0.0.1:7475 or https://example.com/sync`);
}
