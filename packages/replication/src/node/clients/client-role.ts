// The I/O of a node with the option `credential`: its credentials, its small files, and waiting for its server.
import { type GroupId, formatGroupId } from "@coppice/storage";
import { type CredentialSource, checkCredentials } from "../../access/access-options.ts";
import { callWithin } from "../../access/deadline.ts";
import { callBack } from "../../callbacks.ts";
import type { OutboxRecord } from "../../core/access/outbox.ts";
import type { LoginStatus } from "../../core/access/own-credentials.ts";
import type { OwnLevel } from "../../core/access/own-levels.ts";
import type { ClientRoleEnvironment } from "../../core/core-options.ts";
import type { Group } from "../../core/directory/group.ts";
import { ReplicationError, closed } from "../../error.ts";
import { unless } from "../../waiting.ts";
import type { Driver } from "../driver.ts";
import { Watchers } from "../watchers.ts";
import { ServerDialler } from "./server-dialler.ts";
import { writeLevels } from "./stored-levels.ts";
import { writeOutbox } from "./stored-outbox.ts";

/** How long `open` waits for the server's answer before it goes on with what is known here. */
export const ANSWER_MS = 2000;
const CREDENTIAL_MS = 30_000;
const LOOK_AGAIN_MS = 10;
/** Levels that change within this time are written together. */
const WRITE_AFTER_MS = 100;

/** What a client's earlier runs have stored, and the number of this start. */
export interface ClientMemory {
  readonly levels: ReadonlyMap<string, OwnLevel>;
  readonly outbox: OutboxRecord | undefined;
  readonly start: number;
}

export class ClientRole implements ClientRoleEnvironment {
  readonly levels: ReadonlyMap<string, OwnLevel>;
  readonly outbox: OutboxRecord | undefined;
  readonly dialler: ServerDialler;
  readonly loginWatchers: Watchers<(status: LoginStatus) => void> = new Watchers();
  readonly #driver: Driver;
  readonly #source: CredentialSource;
  readonly #start: number;
  #hasOutboxFailed = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #written: Promise<void> = Promise.resolve();

  constructor(driver: Driver, source: CredentialSource, { levels, outbox, start }: ClientMemory) {
    this.#driver = driver;
    this.#source = source;
    this.levels = levels;
    this.outbox = outbox;
    this.#start = start;
    this.dialler = new ServerDialler(driver);
  }

  credentials(answer: (credentials: readonly string[] | undefined) => void): void {
    void this.#fetch().then((credentials) => (this.#driver.isStopped ? undefined : answer(credentials)));
  }

  async #fetch(): Promise<readonly string[] | undefined> {
    const [source, driver] = [this.#source, this.#driver];
    // The application may call the node, which it must not do from within the core.
    await Promise.resolve();
    try {
      if (typeof source !== "function") return checkCredentials(source);
      return checkCredentials(
        await callWithin(
          CREDENTIAL_MS,
          (fn) => driver.onStop(fn),
          (signal) => source({ signal }),
        ),
      );
    } catch (error) {
      if (!driver.isStopped)
        driver.notice("CREDENTIAL_UNAVAILABLE", `the function credential failed: ${String(error)}`);
      return undefined;
    }
  }

  loginChanged(status: LoginStatus): void {
    const failed = (error: unknown): void =>
      this.#driver.notice("SUBSCRIBER_FAILED", `a watcher of the login threw: ${String(error)}`);
    queueMicrotask(() => {
      for (const watcher of this.loginWatchers) callBack(() => watcher(status), failed);
    });
  }

  unserved(domain: string): void {
    queueMicrotask(() => this.dialler.tryAnother(domain));
  }

  levelsChanged(): void {
    if (!this.#driver.isStopped) this.#timer ??= setTimeout(() => void this.saveLevels(), WRITE_AFTER_MS);
  }

  /** Writes the levels if they have changed. A failure is a notice. */
  saveLevels(): Promise<void> {
    if (this.#timer === undefined) return this.#written;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const { storage, core } = this.#driver;
    return (this.#written = this.#written
      .then(() => writeLevels(storage, core.levels.entries))
      .catch((error: unknown) => this.#driver.notice("STORAGE_FAILED", `the levels of groups: ${String(error)}`)));
  }

  saveOutbox(record: OutboxRecord, done: (isSaved: boolean) => void): void {
    const end = (isSaved: boolean, error?: unknown): void => {
      // It is retried: the same failure is reported once.
      if (!isSaved && !this.#hasOutboxFailed && !this.#driver.isStopped)
        this.#driver.notice("STORAGE_FAILED", `the record of unsent writes: ${String(error)}`);
      this.#hasOutboxFailed = !isSaved;
      done(isSaved);
    };
    void writeOutbox(this.#driver.storage, record, this.#start).then(
      () => end(true),
      (error: unknown) => end(false, error),
    );
  }

  /** Writes the small files that have changed. A failure is a notice. */
  async save(): Promise<void> {
    await this.saveLevels();
    await new Promise<void>((resolve) => this.#driver.core.serverLink?.outbox.whenSaved(() => resolve()));
  }

  /** Whether {@link require} has anything to wait for or to refuse. */
  lacks(key: string, needed: "read" | "delete"): boolean {
    const level = this.#driver.core.levels.get(key);
    return needed === "read" ? level === "none" : level !== "delete";
  }

  /** Throws `FORBIDDEN` for a level that is too low. One from an earlier link, or earlier credentials, is asked for first. */
  async require(id: GroupId, key: string, needed: "read" | "delete", signal: AbortSignal | undefined): Promise<void> {
    const { levels, serverLink } = this.#driver.core;
    const isComing = (): boolean => {
      // Only reading is worth waiting for a link: a deletion is sent later.
      if (serverLink?.credentials.status === "offline") return needed === "read" && levels.get(key) !== undefined;
      return serverLink?.credentials.isSettled === false || serverLink?.answerTo(key) === undefined;
    };
    for (
      const until = performance.now() + ANSWER_MS;
      this.lacks(key, needed) && isComing() && performance.now() < until;
    ) {
      await unless(new Promise((resolve) => setTimeout(resolve, LOOK_AGAIN_MS)), signal);
      if (this.#driver.isStopped) throw closed();
    }
    levels.check({ id, key }, needed);
  }

  /** Throws `FORBIDDEN` or `NOT_REPLICATED` when the server will not compare a group. */
  checkServed(group: Group): void {
    const { levels, serverLink } = this.#driver.core;
    levels.check(group, "read");
    if (serverLink?.credentials.status === "refused" && serverLink.credentials.isSettled) {
      throw new ReplicationError("FORBIDDEN", "the server has refused the credential of this client; log in again");
    }
    if (serverLink?.answerTo(group.key) === "unavailable" && !this.dialler.isMoving) {
      throw new ReplicationError("NOT_REPLICATED", `the server does not serve group ${formatGroupId(group.id)}`);
    }
  }
}
