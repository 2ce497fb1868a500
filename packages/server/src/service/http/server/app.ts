import { X509Certificate, createPrivateKey } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { finished } from "node:stream";
import { Server as TlsServer, createSecureContext } from "node:tls";
import { type FastifyInstance, type FastifyReply, type FastifyRequest, errorCodes, fastify } from "fastify";
import { ServerError } from "../../../basics/error.ts";
import { jsonTrouble, parseExactJson } from "@coppice/crdt";
import { QUEUE_MS_MAX } from "./byte-pool.ts";
import { NOT_CACHED } from "./caching.ts";
import { limitConnections } from "./connections.ts";
import { knownMethods } from "./known-methods.ts";
import type { HttpLimits } from "./limits.ts";
import { avoidanceFor, toProblem } from "./problem.ts";
import type { Problem } from "../../../library/http-contract/bodies.ts";
import { pathAdvice } from "./proxies.ts";
import { schemaController } from "./schema-compilers.ts";
import type { TlsOptions } from "./tls-options.ts";

export interface AppOptions {
  readonly limits: HttpLimits;
  readonly tls: TlsOptions | undefined;
  /** Gets errors that are defects. */
  readonly onError: ((error: unknown) => void) | undefined;
}

const HEADERS_TIMEOUT_MS = 10_000;
/** A body that has waited for room still has 30 s to arrive. Otherwise the sender would get 408 for the server's delay. */
const REQUEST_TIMEOUT_MS = QUEUE_MS_MAX + 30_000;
/** How late a timeout may be noticed. */
const TIMEOUT_CHECK_MS = 2000;
const TLS_VERSION_MIN = "TLSv1.2";
const ROOMS_PATH = "/v1/yjs/";

/** When the certificate that a server presents ends; a TLS server does not tell. */
const certificateEnds = new WeakMap<object, Date>();

/** An application without routes that answers every failure as a problem. Throws `INVALID_OPTIONS` for a bad certificate. */
export function createApp({ limits, tls, onError }: AppOptions): FastifyInstance {
  const server = {
    maxHeaderSize: limits.headerBytesMax,
    headersTimeout: HEADERS_TIMEOUT_MS,
    connectionsCheckingInterval: TIMEOUT_CHECK_MS,
  };
  const options = {
    bodyLimit: limits.bodyBytesMax,
    forceCloseConnections: "idle" as const,
    requestTimeout: REQUEST_TIMEOUT_MS,
    // So that the id itself is refused as too long, and not the route as unknown.
    routerOptions: { maxParamLength: limits.headerBytesMax },
    rewriteUrl: ({ url = "" }: IncomingMessage) => encodeRoom(url),
    schemaController,
    // The default answers to a failed connection or request would bypass the problem format.
    frameworkErrors: (error: unknown, _request: unknown, reply: unknown) =>
      sendProblem(error, reply as FastifyReply, onError),
    clientErrorHandler: refuseConnection,
  };
  const app = tls === undefined ? fastify({ ...options, http: server }) : createTlsApp(options, server, tls);
  if (tls !== undefined) certificateEnds.set(app.server, new Date(new X509Certificate(tls.cert).validTo));
  app.server.maxConnections = limits.connectionsMax;
  limitConnections(app.server, limits.connectionsPerAddressMax);
  app.removeContentTypeParser("text/plain");
  readJson(app);
  app.setErrorHandler((error, request, reply) => sendProblem(withSizes(error, request), reply, onError));
  const methodsOf = knownMethods(app);
  app.setNotFoundHandler(({ method, url }, reply) => {
    const [path = ""] = url.split("?", 1);
    const methods = methodsOf(path).join(", ");
    if (methods !== "") void reply.header("allow", methods);
    sendProblem(methods === "" ? noRoute(method, path) : noMethod(method, path, methods), reply, onError);
  });
  return app;
}

/** The provider of y-websocket appends a room such as `team/plan` to its URL unencoded, and a route's parameter ends at a slash. */
function encodeRoom(url: string): string {
  if (!url.startsWith(ROOMS_PATH)) return url;
  return ROOMS_PATH + url.slice(ROOMS_PATH.length).replace(/^[^?]*/, (room) => room.replaceAll("/", "%2F"));
}

/**
 * Reads bodies strictly: what is not UTF-8 would otherwise be stored with other characters in its place, and long integers
 * as other ones. A key `__proto__` is one as any other: `JSON.parse` defines it, and nothing here assigns the keys of a body.
 */
function readJson(app: FastifyInstance): void {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  app.removeContentTypeParser("application/json");
  app.addContentTypeParser<Buffer>("application/json", { parseAs: "buffer" }, (request, body, done) => {
    let json: unknown;
    try {
      json = (request.routeOptions.config.parse ?? parseExactJson)(decoder.decode(body));
    } catch (cause) {
      return done(new ServerError("INVALID_REQUEST", `the body ${unreadable(body, cause)}`, { cause }));
    }
    done(null, json);
  });
}

function unreadable({ length }: Buffer, cause: unknown): string {
  if (length === 0) return "is empty, and declared as JSON";
  return cause instanceof TypeError ? "is not UTF-8" : jsonTrouble(cause);
}

/** Fastify's refusal of a large body has neither the limit nor the size. A body in chunks declares no size. */
function withSizes(error: unknown, { headers, routeOptions }: FastifyRequest): unknown {
  if (!(error instanceof errorCodes.FST_ERR_CTP_BODY_TOO_LARGE)) return error;
  const size = headers["content-length"] === undefined ? "" : ` of ${headers["content-length"]} bytes`;
  const limit = `this server's limit of ${routeOptions.bodyLimit} bytes (--http-body-bytes-max)`;
  return new ServerError("BODY_TOO_LARGE", `the body${size} is over ${limit}: send less at a time`);
}

function noRoute(method: string, path: string): ServerError {
  return new ServerError("NOT_FOUND", `no such route: ${method} ${path}${pathAdvice(path)}`);
}

function noMethod(method: string, path: string, methods: string): ServerError {
  return new ServerError("METHOD_NOT_ALLOWED", `${method} is not allowed on ${path}; allowed: ${methods}`);
}

function createTlsApp(options: object, server: object, tls: TlsOptions): FastifyInstance {
  try {
    const https = { ...server, ...checkedTls(tls) };
    // Fastify has a type of its own for each kind of server; nothing here depends on which it is.
    return fastify({ ...options, https }) as unknown as FastifyInstance;
  } catch (cause) {
    throw unusable(cause);
  }
}

/**
 * Connections from now on get another certificate. Returns when that ends. Throws `INVALID_OPTIONS` for one that cannot be
 * used or has ended, and for a server without TLS: then nothing changes.
 */
export function replaceCertificate({ server }: FastifyInstance, tls: TlsOptions): Date {
  if (!(server instanceof TlsServer))
    throw new ServerError("INVALID_OPTIONS", "the server has no certificate to renew");
  try {
    const options = checkedTls(tls);
    const endsAt = new Date(new X509Certificate(tls.cert).validTo);
    if (endsAt.getTime() <= Date.now()) throw new Error(`it expired at ${endsAt.toISOString()}`);
    server.setSecureContext(options);
    certificateEnds.set(server, endsAt);
    return endsAt;
  } catch (cause) {
    throw unusable(cause);
  }
}

/** When the certificate that new connections get ends; undefined without TLS. */
export function certificateEnd({ server }: FastifyInstance): Date | undefined {
  return certificateEnds.get(server);
}

/** What a server is to be given: it takes an empty text for none, and what it was given counts even where it throws. */
function checkedTls({ cert, key }: TlsOptions): TlsOptions & { readonly minVersion: typeof TLS_VERSION_MIN } {
  const certificate = read("the certificate", () => new X509Certificate(cert));
  const privateKey = read("the key", () => createPrivateKey(key));
  if (!certificate.checkPrivateKey(privateKey)) throw new Error("they do not belong together");
  const options = { cert, key, minVersion: TLS_VERSION_MIN } as const;
  createSecureContext(options);
  return options;
}

function read<Parsed>(name: string, parse: () => Parsed): Parsed {
  try {
    return parse();
  } catch (cause) {
    throw new Error(`${name} is not in PEM form (${String((cause as NodeJS.ErrnoException).code)})`, { cause });
  }
}

function unusable(cause: unknown): ServerError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new ServerError("INVALID_OPTIONS", `the certificate and its key cannot be used: ${reason}`, { cause });
}

function sendProblem(error: unknown, reply: FastifyReply, onError: AppOptions["onError"]): void {
  const problem = toProblem(error);
  const avoidance = avoidanceFor(error);
  if (avoidance !== undefined) void reply.header("node-avoid", avoidance);
  if (problem.code === "INTERNAL") onError?.(error);
  if (problem.code === "VIEW_FAILED" && error instanceof Error) onError?.(error.cause);
  // Fastify closes the connection of a body that it refuses: then a client that is still sending sees that and no answer.
  // Node reads on, in the time that a request has. One that was to become a WebSocket ends here.
  const send = (): void => void reply.send(describeProblem(reply, problem));
  if (reply.raw.getHeader("connection") === "close") {
    // `webSocketUpgrades` requires this connection to end, so the answer waits until the client has sent its body.
    finished(reply.request.raw.resume(), send);
    return;
  }
  if (reply.request.ws) void reply.header("connection", "close");
  else void reply.removeHeader("connection");
  send();
}

/** Sets the status and the headers of a problem, and returns its body. */
export function describeProblem(reply: FastifyReply, problem: Problem): string {
  if (problem.status === 401) void reply.header("www-authenticate", "Bearer");
  if (problem.retryAfterSeconds !== undefined) void reply.header("retry-after", String(problem.retryAfterSeconds));
  // Malformed URLs are refused before the guard runs, and a route may fail after it has allowed revalidation.
  void reply.headers(NOT_CACHED);
  void reply.code(problem.status).type("application/problem+json; charset=utf-8");
  return JSON.stringify(problem);
}

const REFUSALS: ReadonlyMap<string, readonly [status: number, phrase: string, detail: string]> = new Map([
  [
    "HPE_HEADER_OVERFLOW",
    [
      431,
      "Request Header Fields Too Large",
      "the request's headers, including cookies, exceed --http-header-bytes-max",
    ],
  ],
  ["ERR_HTTP_REQUEST_TIMEOUT", [408, "Request Timeout", "the request timed out"]],
]);

/** What is no HTTP, has too large a head, or takes too long to arrive never becomes a request. */
function refuseConnection(error: Error & { readonly code?: string }, socket: Socket): void {
  if (!socket.writable || error.code === "ECONNRESET") {
    socket.destroy();
    return;
  }
  const [status, phrase, detail] = REFUSALS.get(error.code ?? "") ?? [
    400,
    "Bad Request",
    "this is not an HTTP request",
  ];
  const body = JSON.stringify({ ...toProblem(new ServerError("INVALID_REQUEST", detail)), status });
  const head = [
    `HTTP/1.1 ${status} ${phrase}`,
    "content-type: application/problem+json",
    `content-length: ${Buffer.byteLength(body)}`,
    `cache-control: ${NOT_CACHED["cache-control"]}`,
    "connection: close",
  ];
  socket.end(`${head.join("\r\n")}\r\n\r\n${body}`);
}
