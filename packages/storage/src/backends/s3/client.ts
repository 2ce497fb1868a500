// Signed requests to an S3-compatible server, and what to do about each kind of failure.
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { AwsV4Signer } from "aws4fetch";
import { concat } from "uint8arrays/concat";
import { StorageError } from "../../error.ts";
import { type Answer, AnswerCheck, type Operation, bareTag, errorCode } from "./answers.ts";
import type { Condition, ObjectStore, StoredObject } from "./object-store.ts";
import type { Credentials, S3Place } from "./options.ts";

/** Waits between tries grow from the first to the second, in milliseconds. */
const RETRY_MS = [50, 5000] as const;
/** A body may take longer: as long as a link of 100 KB/s needs for it. */
const BYTES_PER_MS = 100;
/** A request without an answer is given up after a part of the whole time, so that there is another try. */
const TRIES = 3;

/** Codes that Amazon sends with status 400: credentials that are out of date, and uploads that were damaged on their way. */
const STALE_CREDENTIALS: ReadonlySet<string> = new Set(["ExpiredToken", "InvalidToken", "TokenRefreshRequired"]);
const BAD_TRANSFERS: ReadonlySet<string> = new Set([
  "RequestTimeout",
  "IncompleteBody",
  "BadDigest",
  "XAmzContentSHA256Mismatch",
]);
const BUSY: ReadonlySet<number> = new Set([408, 409, 429]);
const TOO_LARGE = 413;
const NOT_IMPLEMENTED = 501;

interface Call {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly name: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** Statuses other than 200 to 299 that are returned to the caller, if they come from the store. */
  readonly expected?: readonly number[];
  readonly signal?: AbortSignal | undefined;
}

/** The objects of one bucket below a prefix, over the protocol of Amazon S3. */
export class S3Client implements ObjectStore {
  readonly #place: S3Place;
  readonly #check = new AnswerCheck();
  #credentials: Credentials | undefined;
  /** How far the server's clock is ahead of ours: requests are signed by its time. */
  #skewMs = 0;
  /** Some servers want a tag in a condition without its quotes. */
  #takesBareTags = false;

  constructor(place: S3Place) {
    this.#place = place;
  }

  /** Throws `INVALID_OPTIONS` where conditions are ignored: nothing would keep a second writer out. */
  async checkConditions(): Promise<void> {
    const name = "probe";
    // Always the same content, and so the same tag: other processes may probe at the same time.
    const bytes = new TextEncoder().encode(name);
    const writes = async (condition: Condition): Promise<boolean> => {
      return (await this.#conditional(name, bytes, condition)).status < 300;
    };
    let tag = (await this.call({ method: "PUT", name, body: bytes })).headers.get("etag") ?? "";
    if (!(await writes("absent")) && !(await writes({ tag: '"00000000000000000000000000000000"' }))) {
      for (let tries = 0; tries < TRIES; tries++) {
        for (const isBare of [false, true]) {
          this.#takesBareTags = isBare;
          if (await writes({ tag })) return;
        }
        // In an encrypted bucket each write makes another tag.
        tag = (await this.get(name))?.tag ?? "";
      }
    }
    const reason = "the server ignores If-Match or If-None-Match, so nothing would keep a second writer out";
    throw new StorageError("INVALID_OPTIONS", `${this.#place.name}: ${reason}. Use a server that honours them`);
  }

  async get(name: string): Promise<StoredObject | undefined> {
    const { status, headers, bytes } = await this.call({ method: "GET", name, expected: [404] });
    if (status === 404) return undefined;
    const ageMs = Date.parse(headers.get("date") ?? "") - Date.parse(headers.get("last-modified") ?? "");
    return { bytes, tag: headers.get("etag") ?? "", ageMs: Number.isNaN(ageMs) ? 0 : ageMs };
  }

  async isUnchanged(name: string, tag: string): Promise<boolean> {
    const headers = { "if-none-match": this.#takesBareTags ? bareTag(tag) : tag };
    return this.#check.confirms(tag, await this.call({ method: "GET", name, headers, expected: [304, 404] }));
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.call({ method: "PUT", name, body: bytes });
  }

  async replace(name: string, bytes: Uint8Array, condition: Condition): Promise<string | undefined> {
    const { status, headers } = await this.#conditional(name, bytes, condition);
    if (status < 300) return headers.get("etag") ?? undefined;
    await sleep(Math.random() * RETRY_MS[0]);
    return undefined;
  }

  async delete(name: string): Promise<void> {
    await this.call({ method: "DELETE", name, expected: [404] });
  }

  async *list(prefix: string): AsyncGenerator<readonly string[]> {
    for await (const page of this.listWithSizes(prefix)) yield page.map(({ name }) => name);
  }

  async *listWithSizes(prefix: string, signal?: AbortSignal): AsyncGenerator<{ name: string; bytes: number }[]> {
    const start = this.#place.prefix;
    for (let token: string | undefined; ;) {
      const query = { "list-type": "2", "encoding-type": "url", prefix: start + prefix };
      const more = token === undefined ? {} : { "continuation-token": token };
      const { bytes } = await this.call({ method: "GET", name: "", query: { ...query, ...more }, signal });
      const text = new TextDecoder().decode(bytes);
      const objects = [...text.matchAll(/<Contents>.*?<\/Contents>/gs)].map(([entry]) => ({
        name: decodeURIComponent(/<Key>([^<]*)</.exec(entry)?.[1] ?? "").slice(start.length),
        bytes: Number(/<Size>(\d+)</.exec(entry)?.[1] ?? 0),
      }));
      if (objects.length > 0) yield objects;
      token = /<NextContinuationToken>([^<]*)</.exec(text)?.[1];
      if (token === undefined || token === "") return;
    }
  }

  /** A retry may be refused for the success of the first try: so a refusal does not say that nothing was written. */
  async #conditional(name: string, body: Uint8Array, condition: Condition): Promise<Answer> {
    const headers =
      condition === "absent"
        ? { "if-none-match": "*" }
        : { "if-match": this.#takesBareTags ? bareTag(condition.tag) : condition.tag };
    return await this.call({ method: "PUT", name, body, headers, expected: [404, 412, NOT_IMPLEMENTED] });
  }

  /** Tries until the server has answered, or for `timeoutMs`. */
  async call(call: Call): Promise<Answer> {
    const until = performance.now() + this.#place.timeoutMs + (TRIES * (call.body?.length ?? 0)) / BYTES_PER_MS;
    let wait: number = RETRY_MS[0];
    let hasNewCredentials = false;
    // What got no clear answer may have been done: then no later refusal is the last word.
    let isClear = true;
    for (;;) {
      let failure: StorageError;
      let retryAfterMs = 0;
      try {
        const answer = await this.#send(call);
        const isExpected = answer.status < 300 || call.expected?.includes(answer.status) === true;
        if (isExpected && this.#check.isFromStore(operationOf(call), answer)) return answer;
        const code = errorCode(answer);
        // A proxy responds while the store restarts, and may have passed the request on. Only its size limit is permanent.
        const isFromProxy = code === "" && answer.status !== TOO_LARGE;
        failure = this.#refusal(answer.status, code);
        if (failure.code === "FULL") throw isClear ? failure : new StorageError("IO", failure.message);
        if (answer.status >= 500 || isFromProxy) isClear = false;
        if (this.#learnsTime(answer, code)) continue;
        if (isDenied(answer.status, code) && !hasNewCredentials) {
          hasNewCredentials = true;
          this.#credentials = undefined;
          continue;
        }
        if (answer.status < 500 && !isFromProxy && !BUSY.has(answer.status) && !BAD_TRANSFERS.has(code)) throw failure;
        retryAfterMs = 1000 * Number(answer.headers.get("retry-after") ?? 0) || 0;
      } catch (cause) {
        call.signal?.throwIfAborted();
        if (cause instanceof StorageError) throw cause;
        failure = new StorageError(
          "IO",
          `${this.#place.name}: ${new URL(this.#place.bucketUrl).origin} does not answer: look at the network, endpoint and region`,
          { cause },
        );
        isClear = false;
      }
      const pause = Math.max(wait * (0.5 + Math.random()), retryAfterMs);
      if (performance.now() + pause > until) throw failure;
      await sleep(pause, undefined, { signal: call.signal });
      wait = Math.min(wait * 2, RETRY_MS[1]);
    }
  }

  /** Takes the server's time when it refuses ours; false when that was done before. */
  #learnsTime({ headers }: Answer, code: string): boolean {
    const skewMs = Date.parse(headers.get("date") ?? "") - Date.now();
    if (code !== "RequestTimeTooSkewed" || Number.isNaN(skewMs) || Math.abs(skewMs - this.#skewMs) < 60_000)
      return false;
    this.#skewMs = skewMs;
    return true;
  }

  async #askCredentials(): Promise<Credentials> {
    if (this.#place.credentials === undefined) return environmentCredentials();
    try {
      const { accessKeyId, secretAccessKey, sessionToken } = await this.#place.credentials();
      if (!accessKeyId || !secretAccessKey) throw new TypeError("it gave no accessKeyId or no secretAccessKey");
      return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
    } catch (cause) {
      throw new StorageError("IO", `${this.#place.name}: the function credentials failed: ${String(cause)}`, { cause });
    }
  }

  async #send({ method, name, query = {}, headers = {}, body, signal }: Call): Promise<Answer> {
    this.#credentials ??= await this.#askCredentials();
    const url = new URL(this.#place.bucketUrl);
    url.pathname += name === "" ? "" : (this.#place.prefix + name).split("/").map(encodeURIComponent).join("/");
    for (const [key, value] of Object.entries(query)) url.searchParams.set(key, value);
    url.search = url.search.replaceAll("+", "%20");
    const signed = await new AwsV4Signer({
      ...this.#credentials,
      method,
      url: url.href,
      service: "s3",
      region: this.#place.region,
      datetime: new Date(Date.now() + this.#skewMs).toISOString().replaceAll(/[:-]|\.\d{3}/g, ""),
      // The server refuses a body that was damaged or cut short on its way.
      headers: {
        ...headers,
        "x-amz-content-sha256": createHash("sha256")
          .update(body ?? "")
          .digest("hex"),
      },
    }).sign();
    // Added after signing, because proxies rewrite them. Compression changes or removes the tag, and a cached copy may be stale.
    signed.headers.set("accept-encoding", "identity");
    if (method === "GET") signed.headers.set("cache-control", "no-cache");
    const patienceMs = this.#place.timeoutMs / TRIES + (body?.length ?? 0) / BYTES_PER_MS;
    return await exchange(
      signed.url,
      { method, headers: signed.headers, ...(body !== undefined && { body }) },
      patienceMs,
      signal,
    );
  }

  #refusal(status: number, code: string): StorageError {
    const { name } = this.#place;
    if (code === "") {
      const advice = "check the endpoint, the region, and any proxy in front of the store";
      return new StorageError("IO", `${name}: the response with status ${status} is not an S3 response: ${advice}`);
    }
    const answer = `${status} ${code}`;
    if (status === 507 || code === "QuotaExceeded") {
      const advice = "make room there; writing goes on then, and nothing acknowledged is lost";
      return new StorageError("FULL", `${name}: the quota is used up (${answer}): ${advice}`);
    }
    const advice = isDenied(status, code)
      ? ": look at AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, and what they may do"
      : code === "NoSuchBucket"
        ? ": create the bucket first"
        : (status >= 300 && status < 400) || code === "AuthorizationHeaderMalformed"
          ? ": the bucket is in another region; name that one"
          : "";
    return new StorageError("IO", `${name}: the server answers ${answer}${advice}`);
  }
}

/** One request. It fails when nothing arrives for `patienceMs`: a large answer may take as long as it needs. */
async function exchange(url: URL, request: RequestInit, patienceMs: number, signal?: AbortSignal): Promise<Answer> {
  signal?.throwIfAborted();
  const controller = new AbortController();
  const abort = (): void => controller.abort(signal?.reason);
  signal?.addEventListener("abort", abort);
  const timer = setTimeout(() => controller.abort(new Error("timed out")), patienceMs);
  try {
    const { status, headers, body } = await fetch(url, { ...request, redirect: "manual", signal: controller.signal });
    const chunks: Uint8Array[] = [];
    for await (const chunk of body ?? []) {
      timer.refresh();
      chunks.push(chunk as Uint8Array);
    }
    return { status, headers, bytes: concat(chunks) };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

function isDenied(status: number, code: string): boolean {
  return status === 401 || status === 403 || STALE_CREDENTIALS.has(code);
}

function operationOf({ method, name }: Call): Operation {
  if (method === "GET") return name === "" ? "list" : "read";
  return method === "PUT" ? "write" : method === "DELETE" ? "delete" : "multipart";
}

/** No metadata service is ever asked: credentials are given, or there are none. */
function environmentCredentials(): Credentials {
  const { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN } = process.env;
  if (!AWS_ACCESS_KEY_ID || !AWS_SECRET_ACCESS_KEY) {
    const advice = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the option credentials";
    throw new StorageError("INVALID_OPTIONS", `s3: there are no credentials: ${advice}`);
  }
  const keys = { accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY };
  return AWS_SESSION_TOKEN ? { ...keys, sessionToken: AWS_SESSION_TOKEN } : keys;
}
