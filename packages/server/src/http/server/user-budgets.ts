// Holds the requests of a user to the account's connections, and to a part of the heap.
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { ReplicationError, type User } from "@coppice/replication";
import type { Accounts } from "@coppice/replication/internal";
import { type GroupId, encodeGroupId, parseGroupId } from "@coppice/storage";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { Grant } from "../../auth/grant.ts";
import { jsonBytes } from "./json-bytes.ts";
import { BytePool, tooMuchAtOnce } from "./byte-pool.ts";
import { rateLimited } from "./rate-limited.ts";

/** Parsed JSON takes up to twenty times its length, and is copied into the state. */
const BODIES_PART = 1 / 256;
const RESPONSES_PART = 1 / 16;
const DOCUMENTS_PART = 1 / 8;
/** Smaller bodies and results never wait behind large ones. */
const SMALL_BYTES = 512;
const WAIT_MS = 30_000;
const LOOK_MS = 2;
const RETRY_MS = 5000;

export class UserBudgets {
  readonly #accounts: Accounts;
  readonly #bodies: BytePool;
  readonly #responses: BytePool;
  /** For the documents that the connections of automerge-repo have asked for, whether they exist or not. */
  readonly documents: BytePool;
  /** The last request of each user that waits to load a group. */
  readonly #loads = new Map<string, Promise<void>>();
  readonly #open = new WeakMap<Socket, Set<() => void>>();

  /** Add it after the guard. */
  constructor(app: FastifyInstance, accounts: Accounts, bodyBytesMax: number) {
    this.#accounts = accounts;
    this.#bodies = new BytePool(BODIES_PART * accounts.heapBytesMax);
    this.#responses = new BytePool(Math.floor(RESPONSES_PART * accounts.heapBytesMax));
    this.documents = new BytePool(DOCUMENTS_PART * accounts.heapBytesMax);
    app.addHook("onRequest", (request, reply, done) => {
      const user = (request.grant as Grant | undefined)?.user;
      if (user === undefined) return done();
      const { "content-length": length, "transfer-encoding": encoding } = request.headers;
      const bytes = encoding === undefined ? Number(length ?? 0) : bodyBytesMax;
      // oxlint-disable-next-line promise/no-callback-in-promise -- an async hook would slow the requests of tokens too
      this.#admit(user, reply, bytes).then(() => done(), done);
    });
    app.addHook("preParsing", (request, _reply, body, done) => {
      const user = (request.grant as Grant | undefined)?.user;
      // Before the parser's listener.
      if (user !== undefined) body.once("end", () => accounts.work(user));
      done();
    });
  }

  async #admit(user: User, reply: FastifyReply, bytes: number): Promise<void> {
    const account = this.#accounts.ledger.of(user.id);
    if (account.connections >= this.#accounts.connectionsMax(user))
      throw rateLimited(`this account has ${account.connections} connections, its budget`, RETRY_MS);
    account.connections++;
    this.#atEnd(reply, () => account.connections--);
    if (bytes > SMALL_BYTES) {
      // The body is not read meanwhile, so TCP slows the sender.
      await this.#bodies.take(user.id, bytes, WAIT_MS);
      this.#atEnd(reply, () => this.#bodies.give(user.id, bytes));
    }
    const group = loadedBy(reply.request);
    if (group !== undefined) await this.mayLoad(user, group);
  }

  /** Charges the time of the running callback. */
  work(user: User | undefined): void {
    if (user !== undefined) this.#accounts.work(user);
  }

  /** Waits until there is memory to load a group. Only the oldest request of a user asks. Rejects with `RATE_LIMITED`. */
  async mayLoad(user: User, group: GroupId): Promise<void> {
    const may = (): boolean => this.#accounts.mayLoad(user, encodeGroupId(group));
    if (may()) return;
    const [former, endAt] = [this.#loads.get(user.id), performance.now() + WAIT_MS];
    const wait = async (): Promise<void> => {
      await former?.catch(() => {});
      while (!may()) {
        if (performance.now() > endAt)
          throw rateLimited("this account has too much data in the server's memory", RETRY_MS);
        await sleep(LOOK_MS);
      }
    };
    const waiting = wait();
    this.#loads.set(user.id, waiting);
    await waiting.finally(() => this.#loads.get(user.id) === waiting && this.#loads.delete(user.id));
    this.#accounts.work(user);
  }

  /**
   * Returns a function that takes the size of a response so far. It throws `LIMIT_EXCEEDED` if that is too large by itself,
   * and `RATE_LIMITED` if it is with the user's unread responses.
   */
  meter(reply: FastifyReply): ((bytes: number) => void) | undefined {
    const user = reply.request.grant.user?.id;
    if (user === undefined) return undefined;
    const pool = this.#responses;
    let taken = 0;
    return (bytes) => {
      if (bytes <= Math.max(taken, SMALL_BYTES)) return;
      this.checkSize(bytes);
      if (!pool.tryTake(user, bytes - taken)) throw tooMuchAtOnce();
      // Later in this tick, when `taken` is complete.
      if (taken === 0) queueMicrotask(() => this.#atEnd(reply, () => pool.give(user, taken)));
      taken = bytes;
    };
  }

  /** Throws `LIMIT_EXCEEDED` for a response that could exhaust the heap. */
  checkSize(bytes: number): void {
    const { bytesMax } = this.#responses;
    if (bytes > bytesMax)
      throw new ReplicationError(
        "LIMIT_EXCEEDED",
        `the response would exceed ${bytesMax} bytes; ask for less at a time`,
      );
  }

  /** Counts a value that is sent in a response. Throws as a {@link meter}. */
  sent(reply: FastifyReply, json: unknown): void {
    this.meter(reply)?.(jsonBytes(json));
  }

  /** Counts a response of bytes, which are outside the heap. Throws `RATE_LIMITED`. */
  sentBytes(reply: FastifyReply, bytes: number): void {
    const user = reply.request.grant.user?.id;
    if (user === undefined || bytes <= SMALL_BYTES) return;
    if (!this.#responses.tryTake(user, bytes)) throw tooMuchAtOnce();
    this.#atEnd(reply, () => this.#responses.give(user, bytes));
  }

  /** A pipelined request is not told when its connection ends. */
  #atEnd({ raw, request }: FastifyReply, fn: () => unknown): void {
    const { socket } = request.raw;
    if (socket.destroyed || raw.writableFinished) return void fn();
    const open = this.#open.get(socket) ?? new Set();
    if (!this.#open.has(socket)) socket.once("close", () => open.forEach((each) => each()));
    const end = (): void => void (open.delete(end) && fn());
    this.#open.set(socket, open.add(end));
    raw.once("close", end);
  }
}

/** The guard has checked the id. A deletion must remain possible. */
function loadedBy({ method, params }: FastifyRequest): GroupId | undefined {
  const { id } = params as { readonly id?: string };
  return id === undefined || method === "DELETE" ? undefined : parseGroupId(id);
}
