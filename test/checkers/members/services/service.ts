import { setTimeout as sleep } from "node:timers/promises";
import {
  type FetchOptions,
  type FetchResponse,
  type HttpClient,
  HttpClientError,
  type LiveMap,
  createHttpClient,
  nodeFetch,
} from "coppice/http-client";
import type { Report } from "../../../harness/report.ts";
import type { Write } from "../history.ts";
import { describe } from "../oracle.ts";
import { ADMIN_TOKEN, type Daemon } from "./daemon.ts";
import type { Deployment } from "./deployment.ts";
import { MAP, requestOf } from "./groups.ts";
import type { Ledger } from "./ledger.ts";

/** Shorter than some faults, so that calls are rejected and have to be resolved. */
export const CALL_TIMEOUT_MS = 5000;
const RESOLVE_PAUSE_MS = 1000;

export interface ServiceOptions {
  /** The preferred one first. */
  readonly daemons: readonly Daemon[];
  readonly isProxied: boolean;
  readonly batch: boolean;
  readonly usesNodeFetch: boolean;
  /** A removed daemon refuses the cluster's token, but not this one. */
  readonly hasLocalToken: boolean;
}

export interface ServiceEnvironment {
  readonly deployment: Deployment;
  readonly ledger: Ledger;
  readonly report: Report;
  /** How long a write may stay unresolved. */
  readonly resolveMsMax: number;
}

/** A program that uses the cluster through the HTTP client, and keeps a live map. */
export class Service {
  readonly name: string;
  readonly client: HttpClient;
  readonly map: LiveMap<string>;
  /** Where its last call went. */
  daemon: Daemon | undefined;
  /** When the newest write began that was acknowledged without having to be resolved. */
  readonly succeededMs = { write: 0, "replicated write": 0 };
  readonly #environment: ServiceEnvironment;
  /** By their URLs. */
  readonly #daemons: ReadonlyMap<string, Daemon>;
  /** What the map's subscriber saw last. */
  #toldStale: boolean;

  constructor(name: string, options: ServiceOptions, environment: ServiceEnvironment) {
    const { deployment, ledger, report } = environment;
    const { daemons, isProxied, batch, usesNodeFetch, hasLocalToken } = options;
    this.name = name;
    this.#environment = environment;
    this.#daemons = new Map(daemons.map((daemon) => [deployment.urlOf(daemon, isProxied), daemon]));
    const urls = [...this.#daemons.keys()];
    const traced = (url: string, request: FetchOptions): Promise<FetchResponse> => {
      const daemon = daemons[urls.findIndex((each) => url.startsWith(`${each}/`))] as Daemon;
      if (typeof request.body === "string") ledger.sent(writesIn(request.body), daemon.storage);
      if (!/\/v1\/(ready|watches)/.test(url)) this.daemon = daemon;
      return usesNodeFetch ? nodeFetch(url, request) : fetch(url, request as RequestInit);
    };
    const token = hasLocalToken ? ADMIN_TOKEN : deployment.clusterToken;
    this.client = createHttpClient({ urls, token, batch, fetch: traced, timeoutMs: CALL_TIMEOUT_MS });
    this.map = this.client.liveMap<string>(MAP, { order: batch ? "key" : "map" });
    this.#toldStale = this.map.mayBeStale;
    this.map.subscribe(() => (this.#toldStale = this.map.mayBeStale));
    report.note(`${name}: ${JSON.stringify({ ...options, daemons: daemons.map((daemon) => daemon.name) })}`);
  }

  /** Makes a write and records what came of it. `send` is its first call. */
  async write(
    write: Write,
    send: () => Promise<unknown> = () => this.client.write(write.group, requestOf(write)),
  ): Promise<void> {
    const { ledger, report } = this.#environment;
    const error = await this.attempt(send);
    if (!(error instanceof HttpClientError)) {
      const kind = typeof write.ack === "object" ? "replicated write" : "write";
      this.succeededMs[kind] = Math.max(this.succeededMs[kind], write.startedMs);
      report.note(`${this.name}: ${describe(write)} is acknowledged`);
      return ledger.end(write, "acknowledged");
    }
    report.note(`${this.name}: ${describe(write)} fails with ${error.code}, applied ${error.applied}`);
    if (error.applied === false) return ledger.end(write, "refused");
    ledger.end(write, (await this.#resolve(write, error)) ? "acknowledged" : "unknown");
  }

  /** Returns the result of a call, or the client's error. */
  async attempt<Result>(call: () => Promise<Result>): Promise<Result | HttpClientError> {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof HttpClientError)) throw error;
      this.#environment.report.count("rejections", error.code);
      return error;
    }
  }

  /** Repeats a write until it is acknowledged. Only an empty successor of its node may say that it cannot tell. */
  async #resolve(write: Write, { url, idempotencyKey }: HttpClientError): Promise<boolean> {
    const { report, resolveMsMax } = this.#environment;
    const repeat = () => this.client.write(write.group, requestOf(write), { url, idempotencyKey });
    for (; ; await sleep(RESOLVE_PAUSE_MS)) {
      const result = await this.attempt(repeat);
      if (!(result instanceof HttpClientError)) {
        report.count("checks", "resolved writes");
        report.note(`${this.name}: ${describe(write)} is resolved`);
        return true;
      }
      const isReplaced = write.startedMs < (this.#daemons.get(url ?? "")?.replacedMs ?? 0);
      if (result.code === "IDEMPOTENCY_KEY_LOST" && isReplaced) return false;
      if (Date.now() < write.startedMs + resolveMsMax) continue;
      report.violation("UNRESOLVED", `${this.name} still gets ${result.code} for ${describe(write)}`);
      return false;
    }
  }

  /** What must be true of the live map at any time. */
  checkMap(): void {
    const { status, error, mayBeStale } = this.map;
    const violation = (kind: string, text: string): void =>
      this.#environment.report.violation(kind, `the map of ${this.name} ${text}`);
    if (status === "closed") violation("CLOSED", `has closed itself with ${error?.code}`);
    else if (status !== "live" && mayBeStale === false) violation("STALE", `is ${status}, and denies being stale`);
    if (mayBeStale !== this.#toldStale) violation("UNTOLD", `changed mayBeStale to ${mayBeStale} without a call`);
  }
}

/** A batch of reads names marks too. */
function writesIn(body: string): string {
  return body.includes('"operations"') ? body : "";
}
