// Calls the application's `identify` and `decide`, and checks their answers.
import type { GroupId } from "@coppice/storage";
import { callBack } from "../../basics/callbacks.ts";
import { CompiledRules, type User } from "./permissions/rules.ts";
import { CREDENTIAL_BYTES_MAX, LEVELS, type Level } from "../../core/wire/messages.ts";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import type { OnStop } from "../../basics/waiting.ts";
import type { Access } from "./access-options.ts";
import { callWithin } from "./deadline.ts";
import type { Shares } from "./shares.ts";
import { permissionsFrom } from "../../core/group/subdocument-ids.ts";

const USER_ID_LENGTH_MAX = 256;
/** A database that is down fails for every client: the operator is told at most this often. */
const NOTICE_INTERVAL_MS = 10_000;
/** A shorter credential is no secret, and may be part of any word. */
const SECRET_LENGTH_MIN = 8;

/** Told whose rights may have changed: a user's id, and what the keys of the groups begin with; `""` stands for all. */
export type RecheckListener = (user: string, prefix: string) => void;

export interface AccessControlEnvironment {
  readonly onStop: OnStop;
  /** The wall clock, in Unix milliseconds. */
  now(): number;
  notice(code: string, message: string): void;
}

/**
 * The one way to a node's option `access`, for its linked clients, HTTP and editors alike. It caches nothing.
 *
 * @internal For the other packages of this project.
 */
export class AccessControl {
  /** How long an answer may be used before it is asked for again. */
  declare readonly recheckIntervalMs: number;
  /** Of a node that takes clients. */
  shares: Shares | undefined;
  readonly #access: Access | undefined;
  readonly #environment: AccessControlEnvironment;
  readonly #listeners = new Set<RecheckListener>();
  #noticedAt = Number.NEGATIVE_INFINITY;

  constructor(access: Access | undefined, environment: AccessControlEnvironment) {
    this.#access = access;
    this.#environment = environment;
    this.recheckIntervalMs = access?.recheckIntervalMs ?? 300_000;
  }

  /** The user of a credential; undefined when it is refused, too long or expired. Rejects with `ACCESS_UNAVAILABLE`. */
  async identify(credential: string, peer?: PeerId): Promise<User | undefined> {
    if (credential.length > CREDENTIAL_BYTES_MAX) return undefined;
    const call = async (signal: AbortSignal): Promise<User | undefined> => {
      // Also a revoked secret: if the application threw at it, its bearer would keep the right.
      const user =
        this.shares?.isSecret(credential) === true
          ? this.shares.identify(credential)
          : await this.#access?.identify(credential, { peer, signal });
      if (user === undefined || user === null) return undefined;
      checkUser(user);
      return (user.expiresAt ?? Number.POSITIVE_INFINITY) > this.#environment.now() ? user : undefined;
    };
    return await this.#ask("identify", call, credential);
  }

  /** A level for each of some groups that no rule of the user covers. Rejects with `ACCESS_UNAVAILABLE`. */
  async decide(user: User, groups: readonly GroupId[]): Promise<readonly Level[]> {
    // A sharing link gives its one rule, and not what the application allows all its users.
    if (this.#access?.decide === undefined || this.shares?.isBearer(user) === true) return groups.map(() => "none");
    return await this.#ask("decide", async (signal) => {
      const levels = await this.#access?.decide?.(user, groups.map(permissionsFrom), { signal });
      if (levels?.length === groups.length && [...levels].every((level) => LEVELS.includes(level))) return levels;
      throw new TypeError(`it must return a list with one of ${LEVELS.join(", ")} for each of ${groups.length} groups`);
    });
  }

  /** Calls back at each `recheckAccess` of this node or another member; returns how to stop. */
  onRecheck(listener: RecheckListener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Tells the listeners. */
  rechecked(user: string, prefix: string): void {
    for (const listener of this.#listeners) {
      callBack(
        () => listener(user, prefix),
        (error) => this.#environment.notice("SUBSCRIBER_FAILED", `a listener of rechecks threw: ${String(error)}`),
      );
    }
  }

  async #ask<Result>(name: string, call: (signal: AbortSignal) => Promise<Result>, secret = ""): Promise<Result> {
    try {
      return await callWithin(this.#access?.timeoutMs ?? 5000, this.#environment.onStop, call);
    } catch (cause) {
      const isClosed = cause instanceof ReplicationError && cause.code === "CLOSED";
      if (!isClosed && performance.now() - this.#noticedAt >= NOTICE_INTERVAL_MS) {
        this.#noticedAt = performance.now();
        // Errors of databases and parsers quote their input, and notices reach the console and the dashboard.
        const reason =
          secret.length < SECRET_LENGTH_MIN ? String(cause) : String(cause).replaceAll(secret, "[credential]");
        this.#environment.notice("ACCESS_UNAVAILABLE", `access.${name} failed: ${reason}`);
      }
      // The message may reach a client, so it leaves out what the application threw.
      throw new ReplicationError("ACCESS_UNAVAILABLE", "permissions cannot be checked now; try again", { cause });
    }
  }
}

function checkUser({ id, expiresAt, rules, budget }: User): void {
  if (typeof id !== "string" || id === "" || id.length > USER_ID_LENGTH_MAX || !id.isWellFormed()) {
    throw new TypeError(`a user's id must be a string of 1 to ${USER_ID_LENGTH_MAX} characters`);
  }
  if (expiresAt !== undefined && (typeof expiresAt !== "number" || Number.isNaN(expiresAt))) {
    throw new TypeError("a user's expiresAt must be a number of Unix milliseconds");
  }
  void new CompiledRules(rules);
  // A program may return its own data as `budget`, so other names are allowed.
  for (const name of [
    "bytesMax",
    "groupsMax",
    "connectionsMax",
    "watchersMax",
    "keptBytesMax",
    "timeShareMax",
  ] as const) {
    const max = budget?.[name] ?? 0;
    if (typeof max !== "number" || !(max >= 0))
      throw new TypeError(`a user's budget.${name} must be a number of 0 or more`);
  }
}
