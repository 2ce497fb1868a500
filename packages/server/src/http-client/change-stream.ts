// One connection for the watches of many groups. A browser allows only six connections to a host over HTTP/1.1.
import { abortable, backoffMs, pause } from "@coppice/storage/basics";
import type { WatchBody } from "../http/api.ts";
import { HttpClientError } from "./error.ts";
import { readEvents } from "./event-stream.ts";
import { type Fetch, chunksOf } from "./fetch.ts";
import { describeForeignResponse, parseObject } from "./foreign-response.ts";
import type { NodeChoice } from "./node-choice.ts";

/** The server sends something every 15 seconds. */
const SILENCE_MS = 40_000;
/** Keeps the URL and the headers within the limits of proxies and of the node. */
const QUERY_LENGTH_MAX = 4000;
const TOKENS_MAX = 16;
/** Connecting again does not cure these. */
const FINAL =
  /^(UNAUTHORIZED|FORBIDDEN|NOT_FOUND|UNKNOWN_TYPE|GROUP_DEGRADED|NO_KEY|LIMIT_EXCEEDED|INVALID_.*|.*_NOT_ALLOWED)$/;

export interface Subscriber {
  readonly group: string;
  /** The digest that it has, or the empty string. */
  digest: string;
  /** Called for each connection. Returns at most `room` session tokens that the watch must wait for. */
  connecting(room: number): Iterable<string>;
  receive(event: string, body: WatchBody): void;
  /** After a final error, it must remove itself. */
  fail(error: HttpClientError, isFinal: boolean): void;
}

export function watchError(code: string, detail: string): HttpClientError {
  return new HttpClientError(code, detail, { applied: false, url: undefined, idempotencyKey: undefined });
}

/** Connects again whenever its groups change, which costs little because each watch resumes from its digest. */
export class ChangeStream {
  readonly #nodes: NodeChoice;
  readonly #fetch: Fetch;
  readonly #token: (url: string) => Promise<string>;
  readonly #subscribers = new Set<Subscriber>();
  #connection: AbortController | undefined;
  #retries = 0;

  constructor(nodes: NodeChoice, token: (url: string) => Promise<string>, fetch: Fetch) {
    this.#fetch = fetch;
    this.#nodes = nodes;
    this.#token = token;
  }

  get hasRoom(): boolean {
    return this.#query().length < QUERY_LENGTH_MAX;
  }

  add(subscriber: Subscriber): void {
    this.#subscribers.add(subscriber);
    this.restart();
  }

  remove(subscriber: Subscriber): void {
    if (this.#subscribers.delete(subscriber)) this.restart();
  }

  restart(pauseMs: number = 0): void {
    this.#connection?.abort();
    if (this.#subscribers.size > 0) void this.#connect(pauseMs, (this.#connection = new AbortController()).signal);
  }

  #query(): string {
    const digests = new Map<string, string>();
    // Two maps of one group share a watch. If they differ, a digest that no group has brings the whole value.
    for (const { group, digest } of this.#subscribers)
      digests.set(group, (digests.get(group) ?? digest) === digest ? digest : "1");
    return [...digests]
      .map(([group, digest]) => `&group=${encodeURIComponent(group)}&after=${digest.padStart(16, "0")}`)
      .join("");
  }

  async #connect(pauseMs: number, signal: AbortSignal): Promise<void> {
    await pause(pauseMs, signal);
    if (signal.aborted) return;
    const url = await this.#nodes.choose(signal);
    let timer: ReturnType<typeof setTimeout> | undefined;
    const lost = ({ code = "UNREACHABLE", detail = `${url} does not respond` }: WatchBody = {}): void => {
      if (signal.aborted) return;
      if (url !== undefined) this.#nodes.leave(url);
      this.restart(backoffMs(this.#retries++, 100, 5000));
      for (const subscriber of Array.from(this.#subscribers))
        subscriber.fail(watchError(code, detail), FINAL.test(code));
    };
    const heard = (): void => {
      clearTimeout(timer);
      timer = setTimeout(lost, SILENCE_MS);
    };
    if (url === undefined) return lost({ detail: `no node is ready: ${this.#nodes.reasons}` });
    heard();
    lost(await this.#read(url, signal, heard).catch((error: unknown) => ({ detail: `${url}: ${String(error)}` })));
    clearTimeout(timer);
  }

  /** Resolves with the problem that has ended the connection. */
  async #read(url: string, signal: AbortSignal, heard: () => void): Promise<WatchBody | undefined> {
    const headers: Record<string, string> = {
      authorization: `Bearer ${await abortable(this.#token(url), signal)}`.trim(),
    };
    const waiting = new Set(this.#subscribers);
    const tokens: string[] = [];
    for (const subscriber of waiting) tokens.push(...subscriber.connecting(TOKENS_MAX - tokens.length));
    if (tokens.length > 0) headers["session-token"] = tokens.join(", ");
    // Browsers make a request wait while their cache holds an unfinished response for the same URL.
    const request = { headers, signal, redirect: "error", cache: "no-store" } as const;
    const response = await this.#fetch.call(undefined, `${url}/v1/watches?changes=true${this.#query()}`, request);
    if (!response.ok || response.body === null)
      return { ...describeForeignResponse(url, response.status), ...parseObject(await response.text()) };
    for await (const { event, data } of readEvents(chunksOf(response, heard))) {
      if (signal.aborted) break;
      const body = JSON.parse(data) as WatchBody;
      const { id, code = "", detail = "" } = body;
      const named = [...this.#subscribers].filter(({ group }) => group === id);
      if (event === "error" && (id === undefined || !FINAL.test(code))) return body;
      for (const subscriber of named) {
        if (event === "error") subscriber.fail(watchError(code, detail), true);
        else subscriber.receive(event, body);
        if (event === "ready" && waiting.delete(subscriber) && waiting.size === 0) this.#retries = 0;
      }
    }
    return undefined;
  }
}
