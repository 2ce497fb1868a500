// Puts the parts of a fleet's server together.
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import { CredentialRecords, type SharedJournal } from "@coppice/storage/fleet";
import type { ShareRows } from "../../clients/access/shares.ts";
import type { Group } from "../../core/directory/group.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Issued } from "../../core/group/incarnation.ts";
import type { GroupRef } from "../../core/wire/messages.ts";
import { ReplicationError, closed } from "../../error.ts";
import type { Fleet, FleetStats } from "../member/fleet.ts";
import type { Driver } from "../../node/driver.ts";
import type { PeerId } from "../../transport.ts";
import type { Client } from "../../clients/serving/client.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import { CheckedTurns, TURN_MS } from "./checked-turns.ts";
import { Claims } from "./claims.ts";
import { ClientClaims } from "./client-claims.ts";
import { Committer } from "./committer.ts";
import { type FleetCounts, type FleetEnvironment, unreachable } from "./environment.ts";
import { Eras } from "./eras.ts";
import { FleetClients } from "./fleet-clients.ts";
import type { FleetStore } from "./fleet-store.ts";
import { Follower } from "./follower.ts";
import { GroupReader } from "./group-reader.ts";
import { Health } from "./health.ts";
import { Notes } from "./notes.ts";
import { PacedLoads } from "./paced-loads.ts";
import { Polls } from "./polls.ts";
import { RevocationWaits } from "./revocation-waits.ts";
import { Rounds } from "./rounds.ts";
import { Ties } from "./ties.ts";

/** How long `close` waits for a database that does not answer. */
const CLOSE_MS = 10_000;
const SHARE = "share";

export class FleetServer implements Fleet {
  readonly id: string;
  readonly journal: SharedJournal;
  readonly clients: FleetClients;
  readonly follower: Follower;
  readonly committer: Committer;
  readonly notes: Notes;
  readonly #driver: Driver;
  readonly #polls: Polls;
  readonly #rounds: Rounds;
  readonly #revocations: RevocationWaits;
  readonly #claims: Claims;
  readonly #clientClaims: ClientClaims;
  readonly #lost = new AbortController();
  readonly #ended = new AbortController();
  readonly #health = new Health(this.#ended.signal, () => this.#healthChanged());
  readonly #eras: Eras;
  readonly #ties: Ties;
  readonly #turns: CheckedTurns = new CheckedTurns({
    lock: (keys, undo) => this.#claims.lock(keys, undefined, () => this.#driver.committed(), TURN_MS, undo),
    // A group that cannot be read refuses its writers by itself.
    find: (key) =>
      this.lookUp(key, false, undefined).catch((error: unknown) => {
        if (this.follower.failureOf(key) === undefined) throw error;
      }),
    committed: () => this.#driver.committed(),
  });
  readonly #interruptions = new Set<() => void>();
  readonly #counts: FleetCounts = {
    polledAt: 0,
    polls: 0,
    reads: 0,
    appends: 0,
    retries: 0,
    refused: 0,
    compactions: 0,
    evictions: 0,
    rollbacks: 0,
  };
  #closeTimer: ReturnType<typeof setTimeout> | undefined;
  #isFound = false;

  constructor(driver: Driver, store: FleetStore, pollMs: number) {
    const { core, options } = driver;
    this.id = store.id;
    this.#eras = new Eras(store.journal, (cause) => this.#reload(cause));
    this.journal = store.journal = this.#eras.journal;
    this.#ties = new Ties(core);
    this.#driver = driver;
    const environment: FleetEnvironment = {
      core,
      journal: store.journal,
      eras: this.#eras,
      health: this.#health,
      ties: this.#ties,
      wake: () => this.#rounds.wake(),
      limits: options.limits,
      counts: this.#counts,
      ended: this.#ended.signal,
      pollForUsers: () => (this.#polls.hasListeners ? this.#polls.next() : undefined),
      pollForCommit: () => this.#pollForCommit(),
      interrupt: () => this.#interrupt(),
      lose: (cause) => this.#lose(cause),
      now: options.now,
      notice: (...what) => driver.notice(...what),
    };
    core.table.pacing = new PacedLoads((load) => core.table.admission?.admit(load), environment);
    this.#claims = new Claims(environment, (key) => this.follower.doubt(this.follower.follow(key), true));
    this.follower = new Follower(environment, new GroupReader(environment, this.#claims));
    this.notes = new Notes(environment, this.follower, (resolve) => this.#rounds.wait({ resolve }));
    this.#polls = new Polls(environment, this.follower, (changes) => this.notes.hear(changes));
    this.#rounds = new Rounds(environment, this.follower, this.#polls, {
      pollMs,
      isBusy: () => !this.notes.isEmpty || (clientsOf(core)?.linked.size ?? 0) > 0,
      begin: () => {
        this.clients.begin();
        this.#clientClaims.begin();
        this.notes.begin();
        this.#revocations.begin();
      },
      clientPrefixes: () => this.clients.wanted(),
    });
    this.#revocations = new RevocationWaits(environment, this.#polls, this.#rounds);
    this.clients = new FleetClients(environment, this.follower, this.#rounds, this.notes, (...turn) =>
      this.#clientTurn(...turn),
    );
    this.#clientClaims = new ClientClaims(environment, this.#claims, () => driver.committed());
    this.committer = new Committer(
      environment,
      this.follower,
      this.#rounds,
      this.notes,
      this.#claims,
      this.#clientClaims,
    );
    store.writer = {
      commit: (commit) => this.committer.commit(commit),
      receipt: (key, name) => this.#receipt(key, name),
      // Commits are durable by themselves; this shows that the database answers.
      sync: async () => {
        if (this.isStalled) this.committer.check();
        await this.round();
        this.committer.check();
      },
    };
    core.peerTable.onRelay = (message, from) => this.notes.relayed(message, from);
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get isClosing(): boolean {
    return this.#closeTimer !== undefined;
  }

  stats(): FleetStats {
    const { size, failed, loading } = this.follower;
    return {
      followed: size,
      loading,
      unavailable: failed.size,
      isStalled: this.isStalled,
      reloads: this.#eras.count,
      ...this.#counts,
    };
  }

  // Reading

  round(signal?: AbortSignal): Promise<void> {
    return this.lookUp(undefined, false, signal);
  }

  async find(id: GroupId, signal?: AbortSignal): Promise<void> {
    await this.lookUp(encodeGroupId(id), false, signal);
  }

  /** Waits for a round that brings a group, or all below a prefix, up to date. */
  lookUp(selection: string | undefined, isPrefix: boolean, signal: AbortSignal | undefined): Promise<void> {
    if (this.#isFound && selection !== undefined && this.follower.isCurrent(selection, isPrefix)) {
      this.follower.use(selection, isPrefix);
      const failure = this.follower.failureOf(selection, isPrefix);
      return failure === undefined ? Promise.resolve() : Promise.reject(failure);
    }
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const round = new Promise<void>((resolve, reject) => this.#rounds.wait({ selection, isPrefix, resolve, reject }));
    return abortable(round, signal);
  }

  found<Result>(fn: () => Result): Result {
    this.#isFound = true;
    try {
      return fn();
    } finally {
      this.#isFound = false;
    }
  }

  /** Follows the groups below a prefix until the returned function is called. */
  hold(prefix: string): () => void {
    this.#rounds.wake();
    return this.follower.hold(prefix);
  }

  load(group: Group): void {
    this.follower.load(group);
    this.#rounds.wake();
  }

  onKept(kind: string, fn: () => Promise<void> | void): () => void {
    return this.#polls.onKept(kind, fn);
  }

  applyRevocations(canWait?: boolean): Promise<boolean> {
    return this.#revocations.apply(canWait);
  }

  // Writing

  #pollForCommit(): Promise<unknown> | undefined {
    if ((clientsOf(this.#driver.core)?.linked.size ?? 0) > 0) return this.#revocations.apply();
    if (this.#revocations.hasWaiting) this.#revocations.pollNow();
    // On a quiet server, the poll would only make the append longer.
    else if (this.#rounds.isLively || !this.notes.isEmpty) this.#rounds.hasten();
    return undefined;
  }

  /** Call right before this server writes to a group. Throws `STORAGE_FAILED`. */
  checkWritable({ key, engine }: Group): void {
    this.committer.check();
    const failure = this.follower.failureOf(key);
    if (failure !== undefined) throw failure;
    if (this.#claims.hasLost(key))
      throw new ReplicationError("STORAGE_FAILED", "another server has taken over a request for this group; try again");
    if (engine !== undefined) this.#ties.writing(engine);
  }

  /** Call in the tick of these deletions. Those of the subdocuments are stored with or after that of their root, or not at all. */
  tieDeletions(root: GroupRef, subdocuments: readonly GroupRef[], wasStored = false): void {
    this.#ties.add([root, ...subdocuments].map(({ key }) => key));
    for (const each of subdocuments) this.#ties.require(each, { root, wasStored });
  }

  async claimClient(peer: PeerId): Promise<void> {
    if (this.isStalled) clientsOf(this.#driver.core)?.drop(peer);
    await this.#clientClaims.take(peer);
  }

  /** A suspect group may still hold a write whose receipt the database has lost with it. */
  async #receipt(key: string, name: string): Promise<Uint8Array | undefined> {
    const receipt = await this.#claims.receipt(key, name);
    if (receipt !== undefined || this.follower.get(key)?.isSuspect !== true) return receipt;
    try {
      await this.lookUp(key, false, undefined);
      return undefined;
    } catch (error) {
      this.releaseReceipt(name);
      throw error;
    }
  }

  refusalOf(engine: GroupEngine, events: readonly Issued[]): Error | undefined {
    return this.follower.intake.refusalOf(engine, events);
  }

  releaseReceipt(name: string): void {
    this.#claims.releaseReceipt(name);
  }

  lock(name: string, signal?: AbortSignal): Promise<() => Promise<void>> {
    return this.#claims.lock([name], signal, () => this.#driver.committed());
  }

  inTurn<Result>(key: string, write: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, failed) =>
      this.#turns.join([key], { write: () => write().then(resolve, failed), failed }),
    );
  }

  /** A client whose turn fails connects again, and its writes are checked again. */
  #clientTurn(client: Client, keys: readonly string[], write: () => void): void {
    const failed = (): void => {
      if (this.#clientClaims.clientOf(client) !== undefined) clientsOf(this.#driver.core)?.drop(client.id);
    };
    const epochs = (): string => keys.map((key) => this.#driver.core.groups.get(key)?.epoch ?? 1).join();
    // This server's own later writes may rely on a deletion, so they are rolled back with it.
    let hasDeleted = false;
    this.#turns.join(keys, {
      failed,
      write: () => {
        const before = epochs();
        write();
        hasDeleted = epochs() !== before;
      },
      undo: () => {
        this.#clientClaims.expel(client);
        return !hasDeleted;
      },
    });
  }

  rechecked(user: string, prefix: string): void {
    this.notes.rechecked(user, prefix);
  }

  /** One kept record for each sharing link. */
  get shareRows(): ShareRows {
    const { journal } = this;
    const records = new CredentialRecords(journal, SHARE);
    return {
      list: async () => (await records.list()).map(({ body }) => body),
      add: async (name, body, lifetimeMs) => {
        await journal.keep({ kind: SHARE, name, body }, { lifetimeMs, announce: true });
        await this.round();
      },
      remove: async (name) => {
        const wasThere = await journal.removeKept(SHARE, name, { announce: true });
        await this.round();
        return wasThere;
      },
      watch: (reload) => void this.onKept(SHARE, reload),
      recheck: (user) => this.#revoke(user),
    };
  }

  /** The recheck of a link waits for a round, in which the link would still get new writes. */
  #revoke(user: string): void {
    const clients = clientsOf(this.#driver.core);
    for (const [id, { login }] of clients?.linked ?? [])
      if (login.rights.some((rights) => rights.user.id === user)) clients?.drop(id);
    this.notes.recheckHere(user, "");
  }

  // Failures of the database

  get isStalled(): boolean {
    return this.#health.stall !== undefined;
  }

  require(id: GroupId): () => void {
    const key = encodeGroupId(id);
    this.follower.required.add(key);
    return () => {
      const failure = this.follower.get(key)?.failure;
      if (failure !== undefined) throw failure.error;
    };
  }

  get lacksRequired(): boolean {
    return [...this.follower.required].some((key) => this.follower.failureOf(key) !== undefined);
  }

  onInterrupted(fn: () => void): () => void {
    this.#interruptions.add(fn);
    return () => void this.#interruptions.delete(fn);
  }

  #interrupt(): void {
    const clients = clientsOf(this.#driver.core);
    for (const id of clients?.linked.keys() ?? []) clients?.drop(id);
    for (const fn of this.#interruptions) fn();
    this.#revocations.giveUp();
  }

  #healthChanged(): void {
    const { stall } = this.#health;
    if (stall === undefined) return this.#driver.notice("STORAGE_RECOVERED", "this server accepts users again");
    this.#interrupt();
    this.#driver.notice("STORAGE_FAILED", `this server has disconnected its users, and is not ready: ${stall}`);
  }

  /** Users connect again, and then send what the database lacks. */
  #reload(cause: Error): void {
    if (this.#ended.signal.aborted) return;
    this.#clientClaims.loseAll();
    this.#claims.expireAll();
    this.#interrupt();
    this.follower.doubtAll();
    this.#rounds.wake();
    this.#driver.notice("STORAGE_FAILED", `${cause.message}; this server reads its groups again, and continues`);
  }

  // The end

  closing(): void {
    const giveUp = (): void => this.#lose(unreachable(this.journal, `no answer within ${CLOSE_MS} ms of closing`));
    if (!this.#ended.signal.aborted) this.#closeTimer ??= setTimeout(giveUp, CLOSE_MS);
  }

  /** Call after the last commit. */
  async leave(): Promise<void> {
    if (!this.#ended.signal.aborted) {
      // The second call sends what has waited for the first.
      const farewell = this.notes.send().then(() => this.notes.send());
      await abortable(Promise.all([farewell, this.#claims.releaseAll()]), this.#ended.signal).catch(() => {});
    }
    clearTimeout(this.#closeTimer);
    this.#ended.abort(closed());
  }

  /** After an error that no repeat can cure. Memory may hold what the journal does not, so nothing more may leave this server. */
  #lose(cause: unknown): void {
    if (this.#ended.signal.aborted) return;
    const driver = this.#driver;
    this.#ended.abort(cause);
    this.#interrupt();
    void driver.options.clients?.stop().catch(() => {});
    driver.stopClock();
    driver.stop();
    driver.notice(
      "FLEET_LOST",
      `this server has stopped and must be started again: ${cause instanceof Error ? cause.message : String(cause)}`,
    );
    this.#lost.abort(cause);
  }
}
