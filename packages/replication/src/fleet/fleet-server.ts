// Puts the parts of a fleet's server together.
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import { type SharedJournal, allKept } from "@coppice/storage/fleet";
import { membersOf } from "../core/member-protocol.ts";
import type { ShareRows } from "../access/shares.ts";
import type { Group } from "../core/directory/group.ts";
import { closed } from "../error.ts";
import type { Fleet, FleetStats } from "../member/fleet.ts";
import type { Driver } from "../node/driver.ts";
import type { PeerId } from "../transport.ts";
import { Claims } from "./claims.ts";
import { ClientClaims } from "./client-claims.ts";
import { Committer } from "./committer.ts";
import { type FleetCounts, type FleetEnvironment, unreachable } from "./environment.ts";
import { FleetClients } from "./fleet-clients.ts";
import type { FleetStore } from "./fleet-store.ts";
import { Follower } from "./follower.ts";
import { Notes } from "./notes.ts";
import { Rounds } from "./rounds.ts";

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
  readonly #rounds: Rounds;
  readonly #claims: Claims;
  readonly #clientClaims: ClientClaims;
  readonly #lost = new AbortController();
  readonly #ended = new AbortController();
  readonly #counts: FleetCounts = {
    polledAt: 0,
    polls: 0,
    reads: 0,
    appends: 0,
    retries: 0,
    refused: 0,
    compactions: 0,
    evictions: 0,
  };
  #closeTimer: ReturnType<typeof setTimeout> | undefined;
  #isFound = false;

  constructor(driver: Driver, store: FleetStore, pollMs: number) {
    const { core, options } = driver;
    this.id = store.id;
    this.journal = store.journal;
    this.#driver = driver;
    const environment: FleetEnvironment = {
      core,
      journal: store.journal,
      limits: options.limits,
      counts: this.#counts,
      ended: this.#ended.signal,
      lose: (cause) => this.#lose(cause),
      now: options.now,
      notice: (...what) => driver.notice(...what),
    };
    this.follower = new Follower(environment);
    this.notes = new Notes(environment, this.follower);
    this.#rounds = new Rounds(environment, this.follower, {
      pollMs,
      isBusy: () => !this.notes.isEmpty || (membersOf(core)?.clients?.linked.size ?? 0) > 0,
      begin: () => {
        this.clients.begin();
        this.#clientClaims.begin();
        void this.notes.send();
      },
      hear: (changes) => this.notes.hear(changes),
      clientPrefixes: () => this.clients.wanted(),
    });
    this.clients = new FleetClients(environment, this.#rounds, this.notes);
    this.#claims = new Claims(environment);
    this.#clientClaims = new ClientClaims(environment, this.#claims, () => driver.committed());
    this.committer = new Committer(environment, this.follower, this.#rounds, this.#claims, this.#clientClaims);
    store.writer = {
      commit: (commit) => this.committer.commit(commit),
      receipt: (name) => this.#claims.receipt(name),
      // Commits are durable by themselves; this shows that the database answers.
      sync: () => this.round().then(() => this.committer.check()),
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
    return { followed: this.follower.size, ...this.#counts };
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
      return Promise.resolve();
    }
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const round = new Promise<void>((resolve, reject) => this.#rounds.wait({ selection, isPrefix, resolve, reject }));
    const current = round.then(() => this.#claims.whenCertain());
    return abortable(current, signal);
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
    return this.#rounds.onKept(kind, fn);
  }

  // Writing

  claimClient(peer: PeerId): Promise<void> {
    return this.#clientClaims.take(peer);
  }

  releaseReceipt(name: string): void {
    this.#claims.releaseReceipt(name);
  }

  lock(name: string, signal?: AbortSignal): Promise<() => Promise<void>> {
    return this.#claims.lock(name, signal, () => this.#driver.committed());
  }

  rechecked(user: string, prefix: string): void {
    this.notes.rechecked(user, prefix);
    if (!this.notes.isEmpty) this.#rounds.wake();
  }

  /** One kept record for each sharing link. */
  get shareRows(): ShareRows {
    const { journal } = this;
    return {
      list: async () => (await allKept(journal, SHARE)).map(({ body }) => body),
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
      recheck: (user) => this.notes.recheckHere(user, ""),
    };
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

  /** Memory may hold what the journal does not, and writes cannot be taken back, so nothing more may leave this server. */
  #lose(cause: unknown): void {
    if (this.#ended.signal.aborted) return;
    const driver = this.#driver;
    const clients = membersOf(driver.core)?.clients;
    this.#ended.abort(cause);
    for (const id of clients?.linked.keys() ?? []) clients?.drop(id);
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
