// The I/O that a client's core needs: its credentials and its small files.
import type { GroupId, GroupNote } from "@coppice/storage";
import { type CredentialSource, checkCredentials } from "../../clients/access/access-options.ts";
import { callWithin } from "../../clients/access/deadline.ts";
import type { OutboxRecord } from "../../clients/protocol/writes/outbox.ts";
import { RETAINED_BATCH } from "../../clients/protocol/writes/retained-runs.ts";
import type { StorageUser } from "../../clients/protocol/writes/storage-user.ts";
import type { LoginStatus } from "../../clients/protocol/own-credentials.ts";
import type { OwnLevel } from "../../core/own-levels.ts";
import { type ClientRoleEnvironment, ServerLink } from "../../clients/protocol/link.ts";
import type { Group } from "../../core/directory/group.ts";
import { Driver, type DriverHooks } from "../../node/driver.ts";
import type { NodeParts } from "../../node/start-node.ts";
import { Watchers } from "../../basics/watchers.ts";
import { claimOf } from "./claim.ts";
import { ServerDialler } from "./server-dialler.ts";
import { writeLevels } from "./stored-levels.ts";
import { CREDENTIAL_MS } from "./own-storage.ts";
import { writeOutbox } from "./stored-outbox.ts";

/** Levels that change within this time are written together. */
const WRITE_AFTER_MS = 100;

/** What a client's earlier runs have stored. */
export interface ClientMemory {
  readonly levels: ReadonlyMap<string, OwnLevel>;
  readonly outbox: OutboxRecord | undefined;
  readonly opener: StorageUser;
}

export class ClientSession implements ClientRoleEnvironment {
  declare readonly levels: ReadonlyMap<string, OwnLevel>;
  declare readonly outbox: OutboxRecord | undefined;
  declare readonly opener: StorageUser;
  declare readonly dialler: ServerDialler;
  readonly loginWatchers: Watchers<(status: LoginStatus) => void> = new Watchers();
  declare readonly driver: Driver;
  declare readonly findKeys: (group: Group) => void;
  /** How often the server has said that it does not serve something. */
  refusals = 0;
  /** The number of this start in the node record. */
  declare start: number;
  readonly #source: CredentialSource;
  #hasOutboxFailed = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #written: Promise<void> = Promise.resolve();

  constructor(
    parts: NodeParts,
    source: CredentialSource,
    { levels, outbox, opener }: ClientMemory,
    hooks: DriverHooks,
  ) {
    this.#source = source;
    this.levels = levels;
    this.outbox = outbox;
    this.opener = opener;
    this.start = parts.starts + 1;
    this.driver = new Driver(parts, {
      ...hooks,
      isClient: true,
      createRole: (environment) => new ServerLink(environment, this, hooks.createRole?.(environment).extras),
    });
    this.findKeys = (group) => parts.findKeys?.(this.driver, group);
    this.dialler = new ServerDialler(this.driver);
  }

  credentials(answer: (credentials: readonly string[] | undefined) => void): void {
    void this.#fetch().then((credentials) => (this.driver.isStopped ? undefined : answer(credentials)));
  }

  claimOf(credentials: readonly string[]): string | undefined {
    return claimOf(this.#source, credentials);
  }

  async #fetch(): Promise<readonly string[] | undefined> {
    const [source, driver] = [this.#source, this.driver];
    // The application may call the node, which it must not do from within the core.
    await Promise.resolve();
    try {
      if (typeof source !== "function") return checkCredentials(source);
      return checkCredentials(await callWithin(CREDENTIAL_MS, driver.onStop, (signal) => source({ signal })));
    } catch (error) {
      if (!driver.isStopped)
        driver.notice("CREDENTIAL_UNAVAILABLE", `the function credential failed: ${String(error)}`);
      return undefined;
    }
  }

  loginChanged(status: LoginStatus): void {
    queueMicrotask(() => {
      for (const watcher of this.loginWatchers)
        this.driver.subscriptions.guard("a watcher of the login", () => watcher(status));
    });
  }

  unserved(domain: string): void {
    this.refusals++;
    queueMicrotask(() => this.dialler.tryAnother(domain));
  }

  levelsChanged(): void {
    if (!this.driver.isStopped) this.#timer ??= setTimeout(() => void this.saveLevels(), WRITE_AFTER_MS);
  }

  /** Writes the levels if they have changed. A failure is a notice. */
  saveLevels(): Promise<void> {
    if (this.#timer === undefined) return this.#written;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const { storage, core } = this.driver;
    return (this.#written = this.#written
      .then(() => writeLevels(storage, core.levels.entries))
      .catch((error: unknown) => this.driver.notice("STORAGE_FAILED", `the levels of groups: ${String(error)}`)));
  }

  readRetained(id: GroupId, done: (notes: readonly GroupNote[] | undefined) => void): void {
    const { driver } = this;
    void driver
      .listNotes(RETAINED_BATCH, id)
      .catch((error: unknown) => {
        if (!driver.isStopped) driver.notice("STORAGE_FAILED", `retained writes: ${String(error)}`, { group: id });
      })
      // oxlint-disable-next-line promise/no-callback-in-promise -- the core has no promises
      .then((notes) => driver.isStopped || done(notes ?? undefined));
  }

  saveOutbox(record: OutboxRecord, done: (isSaved: boolean) => void): void {
    const end = (isSaved: boolean, error?: unknown): void => {
      // It is retried: the same failure is reported once.
      if (!isSaved && !this.#hasOutboxFailed && !this.driver.isStopped)
        this.driver.notice("STORAGE_FAILED", `the record of unsent writes: ${String(error)}`);
      this.#hasOutboxFailed = !isSaved;
      done(isSaved);
    };
    void writeOutbox(this.driver.storage, record, this.start).then(
      () => end(true),
      (error: unknown) => end(false, error),
    );
  }
}
