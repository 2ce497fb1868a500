// Divides groups among backends by their domain.
/// <reference lib="esnext.disposable" preserve="true" />
import type { LossRecord } from "./loss-record.ts";
import "../dispose-symbols.ts";
import { isStorageBackend, type Space, type StorageBackend } from "../backend.ts";
import { checkCommitNames, checkFunctions, checkOptions } from "../check-options.ts";
import { StorageError } from "../error.ts";
import { domainOf, encodeGroupId, type GroupId } from "../group-id.ts";
import type {
  CatalogueRow,
  Damage,
  GroupCommit,
  GroupContents,
  GroupHistory,
  GroupStorage,
  MomentOptions,
  NodeRecord,
  ScannedSnapshot,
  StoredGroup,
  GroupNote,
  SetAsideState,
} from "./storage-types.ts";
import { checkStoreOptions, durabilityOf, type GroupStoreOptions } from "./group-store-options.ts";
import { createGroupStore } from "./group-store.ts";
import type { Archive, ArchiveEnvironment } from "./history/archive.ts";
import { Lifecycle } from "../lifecycle.ts";
import { memoryStorage } from "../backends/memory.ts";
import { mergePages } from "./merge-pages.ts";
import { type DomainsUser, NodePlacement } from "./node-placement.ts";
import { Placement } from "./placement.ts";
import {
  AUTO_SAVE_MS,
  checkAutoSave,
  writeBehind,
  WriteBehindBackend,
  type WriteBehindOptions,
} from "../backends/write-behind.ts";

export interface DomainOptions {
  /** Where the domain's groups are stored. */
  readonly adapter: StorageBackend;
  /** Whether to keep the domain in memory and save it periodically. Default false. */
  readonly inMemory?: boolean;
  /** Only with `inMemory`: how long a commit waits to be saved at most, or "never". Default 5000. */
  readonly autoSaveMs?: number | "never";
  /** Whether the domain may start empty although the node has stored its groups elsewhere. Deletes nothing. Default false. */
  readonly fresh?: boolean;
}

/** {@link DomainOptions} with every default filled in. */
export interface DomainConfig {
  readonly adapter: StorageBackend;
  readonly inMemory: boolean;
  readonly autoSaveMs: number | "never";
  /** Whether the domain was configured, or has the default. */
  readonly configured: boolean;
}

export interface DomainsOptions extends GroupStoreOptions {
  /** For domains that are not configured, and for the node's own record and secrets. Required wherever a node requires `storage`. Default: memory. */
  readonly adapter?: StorageBackend;
  /** For domains with `inMemory`: see {@link WriteBehindOptions}. */
  readonly onError?: (error: Error) => void;
  /** The timer for periodic saves, as in {@link WriteBehindOptions}. */
  readonly schedule?: WriteBehindOptions["schedule"];
}

interface Route {
  /** The adapter, or what keeps it in memory. */
  readonly backend: StorageBackend;
  readonly store: GroupStorage;
  readonly opening: Promise<void>;
  /** Set from when it is being closed on: the next use waits for that, and makes another. */
  closing: Promise<void> | undefined;
}

/** Returns a storage that routes each domain to its own backend. Throws `INVALID_OPTIONS` or `INVALID_ADAPTER`. */
export function createDomains(options: DomainsOptions = {}): Domains {
  return new Domains(options);
}

/**
 * Routes each group to the storage of its domain: the first element of its id (see {@link domainOf}).
 *
 * `configureDomain`, `domainConfig`, `adapter`, `resetDomain` and `clear` concern configuration only and never touch
 * data; the first, and the last two, fail with `IN_USE` for a domain that is open under another configuration. An
 * adapter opens with the router, or when its domain is first used; domains may share one. A commit is atomic for the
 * groups of one adapter.
 */
export class Domains implements GroupStorage {
  readonly #options: DomainsOptions;
  readonly #fallback: DomainConfig;
  readonly #configs = new Map<string, DomainConfig>();
  readonly #routes = new Map<StorageBackend, Route>();
  #damageListener: ((damage: Damage) => void) | undefined;
  #createArchive: ((environment: ArchiveEnvironment) => Archive) | undefined;
  readonly #lifecycle = new Lifecycle();
  /** Set while a node runs on it. */
  #node: NodePlacement | undefined;
  /** @internal For the other packages of this project. */
  readonly placement: Placement;

  constructor(options: DomainsOptions) {
    checkStoreOptions("createDomains", options, ["adapter", "onError", "schedule"]);
    const { adapter = memoryStorage(), onError, schedule } = options;
    checkFunctions({ onError, schedule });
    this.#options = options;
    this.#fallback = { ...configOf({ adapter }), configured: false };
    this.placement = new Placement({
      home: adapter,
      configured: () => this.configured,
      configOf: (domain) => this.domainConfig(domain),
      open: async (wanted) => {
        await this.#route(this.#configOf(wanted));
        return this.#routes.get(wanted)?.backend ?? wanted;
      },
    });
  }

  /**
   * Sets where a domain's groups are stored. A running node lists them in the background; its `open`, `delete` and `sync` wait for
   * that. Throws `INVALID_OPTIONS`, `INVALID_ADAPTER` or `IN_USE`.
   */
  configureDomain(domain: string, options: DomainOptions): void {
    checkDomain(domain);
    const config = configOf(options);
    for (const other of [...this.#configs.values(), this.#fallback]) {
      if (other.adapter === config.adapter && !sameMode(other, config) && other !== this.#configs.get(domain)) {
        throw new StorageError("INVALID_OPTIONS", "domains that share an adapter must keep it in the same way");
      }
    }
    this.#change(domain, config, options.fresh === true);
  }

  /** The options of a domain, with defaults; those of the default when it is not configured. */
  domainConfig(domain: string): DomainConfig {
    checkDomain(domain);
    return this.#configs.get(domain) ?? this.#fallback;
  }

  /** @internal For the other packages of this project. */
  get configured(): readonly string[] {
    return [...this.#configs.keys()];
  }

  /** @internal For the other packages of this project. */
  get losesSecrets(): boolean {
    const isDurable = ({ adapter }: DomainConfig): boolean => adapter.capabilities.durable;
    return !isDurable(this.domainConfig("")) && this.#used().some(isDurable);
  }

  /** @internal Whether the default adapter is in memory only because none was given. */
  get lacksAdapter(): boolean {
    return this.#options.adapter === undefined;
  }

  /** @internal Called by a node that starts on this storage. */
  attach(user: DomainsUser): NodePlacement {
    return (this.#node = new NodePlacement(this.placement, user, this.configured));
  }

  /** Returns the backend of a domain. */
  adapter(domain: string): StorageBackend {
    return this.domainConfig(domain).adapter;
  }

  /** Forgets a domain's configuration. Throws `IN_USE`. */
  resetDomain(domain: string): void {
    checkDomain(domain);
    this.#change(domain, undefined, true);
  }

  /** Forgets the configuration of every domain, or of none when one is `IN_USE`. */
  clear(): void {
    for (const domain of this.#configs.keys()) this.#checkIdle(domain, this.#fallback);
    for (const domain of this.#configs.keys()) this.resetDomain(domain);
  }

  /** Saves what a domain with `inMemory` has not saved yet. Safe when the domain is not open. */
  async flushDomain(domain: string): Promise<void> {
    const route = this.#routes.get(this.adapter(domain));
    if (route?.backend instanceof WriteBehindBackend) await route.backend.flush();
  }

  /** Resolves once a domain's writes are on stable storage. It has no effect on a closed domain. */
  async syncDomain(domain: string): Promise<void> {
    const route = this.#routes.get(this.adapter(domain));
    if (route !== undefined) await this.#syncRoute(route);
  }

  /** Syncs and closes a domain's adapter, and with it the domains that share it. Its next use opens it again. */
  async closeDomain(domain: string): Promise<void> {
    await this.#closeRoute(this.adapter(domain));
  }

  durability(id: GroupId): { readonly durable: boolean; readonly sync: boolean; readonly buffered?: boolean } {
    const { adapter, inMemory } = this.domainConfig(domainOf(id));
    return inMemory ? { ...durabilityOf(adapter), buffered: true } : durabilityOf(adapter);
  }

  foundDamage(): readonly Damage[] {
    return [...this.#routes.values()].flatMap(({ store }) => store.foundDamage?.() ?? []);
  }

  /** @internal */
  lossRecords(): readonly LossRecord[] {
    return [...this.#routes.values()].flatMap(({ store }) => store.lossRecords?.() ?? []);
  }

  /** @internal */
  spaces(): readonly Space[] {
    return [...this.#routes.values()].flatMap(({ store }) => store.spaces?.() ?? []);
  }

  /** @internal */
  reportDamageTo(listener: (damage: Damage) => void): void {
    this.#damageListener = listener;
    for (const { store } of this.#routes.values()) store.reportDamageTo?.(listener);
  }

  /** @internal */
  keepHistory(create: (environment: ArchiveEnvironment) => Archive): void {
    this.#createArchive = create;
    for (const { store } of this.#routes.values()) store.keepHistory?.(create);
  }

  /** @internal */
  async archiveOf(id: GroupId): Promise<Archive | undefined> {
    return await (await this.#storeOf(id)).archiveOf?.(id);
  }

  async open(options: { signal?: AbortSignal } = {}): Promise<void> {
    checkOptions("open", options, ["signal"]);
    await this.#lifecycle.open(async () => {
      try {
        for (const config of this.#used()) await this.#open(config, options.signal);
      } catch (error) {
        await this.#closeAll();
        throw error;
      }
    });
  }

  async commit(commit: GroupCommit, options: { sync?: boolean; signal?: AbortSignal } = {}): Promise<void> {
    checkCommitNames(commit, options);
    this.#checkOpen();
    const used = this.#used();
    if (used.length === 1) await (await this.#route(used[0] as DomainConfig)).commit(commit, options);
    else await this.#commitInParts(commit, options, used);
    await this.#node?.committed(commit);
  }

  /** Gives each adapter its part. */
  async #commitInParts(
    commit: GroupCommit,
    options: Parameters<GroupStorage["commit"]>[1],
    used: readonly DomainConfig[],
  ): Promise<void> {
    const parts = new Map<DomainConfig, { -readonly [Name in keyof GroupCommit]: GroupCommit[Name] }>();
    const config = (id: GroupId): DomainConfig => this.domainConfig(domainOf(id));
    const partOf = (id: GroupId): { -readonly [Name in keyof GroupCommit]: GroupCommit[Name] } => {
      const home = used.find(({ adapter }) => adapter === config(id).adapter) ?? config(id);
      const part = parts.get(home) ?? {};
      parts.set(home, part);
      return part;
    };
    for (const name of [
      "created",
      "records",
      "snapshots",
      "ends",
      "deletions",
      "superseded",
      "receipts",
      "notes",
    ] as const) {
      for (const item of commit[name] ?? []) {
        const part = partOf(item.id) as Record<string, unknown[]>;
        (part[name] ??= []).push(item);
      }
    }
    for (const name of ["repaired", "forgotten", "synced"] as const) {
      for (const id of commit[name] ?? []) {
        const part = partOf(id) as Record<string, GroupId[]>;
        (part[name] ??= []).push(id);
      }
    }
    const results = await Promise.allSettled(
      [...parts].map(async ([home, part]) => (await this.#route(home)).commit(part, options)),
    );
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async load(id: GroupId, options: { signal?: AbortSignal } = {}): Promise<StoredGroup | undefined> {
    checkOptions("load", options, ["signal"]);
    return await (await this.#storeOf(id)).load(id, options);
  }

  async history(id: GroupId): Promise<GroupHistory | undefined> {
    return await (await this.#storeOf(id)).history(id);
  }

  async row(id: GroupId): Promise<CatalogueRow | undefined> {
    return await (await this.#storeOf(id)).row(id);
  }

  async *listGroups(
    options: { prefix?: GroupId; deleted?: boolean; journalled?: boolean; signal?: AbortSignal } = {},
  ): AsyncGenerator<readonly CatalogueRow[]> {
    checkOptions("listGroups", options, ["prefix", "deleted", "journalled", "signal"]);
    this.#checkOpen();
    const sources = [];
    for (const { adapter } of this.#configsOf(options.prefix)) {
      const store = await this.#route(this.#configOf(adapter));
      sources.push(this.#own(adapter, store.listGroups(options), ({ id }) => id));
    }
    yield* mergePages(sources, ({ key }) => key);
  }

  async *loadGroups(
    options: { prefix?: GroupId; deleted?: boolean; signal?: AbortSignal } = {},
  ): AsyncGenerator<readonly StoredGroup[]> {
    checkOptions("loadGroups", options, ["prefix", "deleted", "signal"]);
    this.#checkOpen();
    const sources = [];
    for (const { adapter } of this.#configsOf(options.prefix)) {
      const store = await this.#route(this.#configOf(adapter));
      sources.push(this.#own(adapter, store.loadGroups(options), ({ row }) => row.id));
    }
    yield* mergePages(sources, ({ row }) => row.key);
  }

  /** @internal For the other packages of this project. */
  async *scanMoment(options: MomentOptions): AsyncGenerator<readonly GroupContents[]> {
    this.#checkOpen();
    const sources = [];
    for (const { adapter } of this.#configsOf(options.prefix)) {
      const pages = (await this.#route(this.#configOf(adapter))).scanMoment?.(options);
      if (pages !== undefined) sources.push(this.#own(adapter, pages, ({ group }) => group.meta.id));
    }
    yield* mergePages(sources, ({ key }) => key);
  }

  async *scanSnapshots(): AsyncGenerator<readonly ScannedSnapshot[]> {
    this.#checkOpen();
    for (const { adapter } of this.#used()) {
      const pages = (await this.#route(this.#configOf(adapter))).scanSnapshots?.();
      if (pages !== undefined) yield* this.#own(adapter, pages, ({ row }) => row.id);
    }
  }

  async *listJournalled(options: { signal?: AbortSignal } = {}): AsyncGenerator<readonly GroupId[]> {
    checkOptions("listJournalled", options, ["signal"]);
    this.#checkOpen();
    for (const { adapter } of this.#configsOf(undefined)) {
      const store = await this.#route(this.#configOf(adapter));
      yield* this.#own(adapter, store.listJournalled(options), (id) => id);
    }
  }

  async *listSetAside(options: { id?: GroupId; signal?: AbortSignal } = {}): AsyncGenerator<readonly SetAsideState[]> {
    checkOptions("listSetAside", options, ["id", "signal"]);
    this.#checkOpen();
    for (const { adapter } of this.#configsOf(options.id)) {
      const store = await this.#route(this.#configOf(adapter));
      yield* this.#own(adapter, store.listSetAside(options), ({ id }) => id);
    }
  }

  async *listNotes(options: { prefix: string; id?: GroupId }): AsyncGenerator<readonly GroupNote[]> {
    checkOptions("listNotes", options, ["prefix", "id"]);
    this.#checkOpen();
    for (const { adapter } of this.#configsOf(options.id)) {
      const store = await this.#route(this.#configOf(adapter));
      if (store.listNotes !== undefined) yield* this.#own(adapter, store.listNotes(options), ({ id }) => id);
    }
  }

  async removeSetAside(id: GroupId, epoch: number, serial?: number): Promise<boolean> {
    return await (await this.#storeOf(id)).removeSetAside(id, epoch, serial);
  }

  async readReceipt(id: GroupId, name: string): Promise<Uint8Array | undefined> {
    return await (await this.#storeOf(id)).readReceipt?.(id, name);
  }

  async readNode(): Promise<NodeRecord | undefined> {
    return await (await this.#nodeStore()).readNode();
  }

  async writeNode(record: NodeRecord): Promise<void> {
    await (await this.#nodeStore()).writeNode(record);
  }

  async readSecret(name: string): Promise<Uint8Array | undefined> {
    return await (await this.#nodeStore()).readSecret(name);
  }

  async writeSecret(name: string, bytes: Uint8Array): Promise<void> {
    await (await this.#nodeStore()).writeSecret(name, bytes);
  }

  async sync(): Promise<void> {
    this.#checkOpen();
    await Promise.all([...this.#routes.values()].map((route) => this.#syncRoute(route)));
  }

  async close(): Promise<void> {
    await this.#lifecycle.close(() => this.#closeAll());
  }

  async #closeAll(): Promise<void> {
    this.#node = undefined;
    this.#createArchive = undefined;
    const results = await Promise.allSettled([...this.#routes.keys()].map((adapter) => this.#closeRoute(adapter)));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #checkOpen(): void {
    const { status } = this.#lifecycle;
    if (status !== "open") throw new StorageError("NOT_OPEN", `the storage domains are not open (${status})`);
  }

  #change(domain: string, config: DomainConfig | undefined, isFresh: boolean): void {
    this.#checkIdle(domain, config ?? this.#fallback);
    const former = this.adapter(domain);
    if (config !== undefined) this.#node?.checkMove(domain, former, config.adapter);
    if (config === undefined) this.#configs.delete(domain);
    else this.#configs.set(domain, config);
    this.placement.setFresh(domain, isFresh);
    if (config === undefined) this.#node?.reset(domain);
    else this.#node?.configured(domain, former, config.adapter);
  }

  /** A domain must not move while its adapter is open: what was stored would seem lost. */
  #checkIdle(domain: string, next: DomainConfig): void {
    const now = this.domainConfig(domain);
    if (now.adapter === next.adapter && sameMode(now, next)) return;
    if (!now.configured || !this.#routes.has(now.adapter)) return;
    throw new StorageError("IN_USE", `domain ${JSON.stringify(domain)} is open: close it with closeDomain first`);
  }

  #configOf(adapter: StorageBackend): DomainConfig {
    return this.#used().find((config) => config.adapter === adapter) ?? this.#fallback;
  }

  /** One configuration for each adapter in use. */
  #used(): DomainConfig[] {
    const byAdapter = new Map<StorageBackend, DomainConfig>([[this.#fallback.adapter, this.#fallback]]);
    for (const config of this.#configs.values()) byAdapter.set(config.adapter, config);
    return [...byAdapter.values()];
  }

  #configsOf(prefix: GroupId | undefined): DomainConfig[] {
    const everywhere = prefix === undefined || (typeof prefix !== "string" && prefix.length === 0);
    return everywhere ? this.#used() : [this.domainConfig(domainOf(prefix))];
  }

  #storeOf(id: GroupId): Promise<GroupStorage> {
    encodeGroupId(id);
    return this.#route(this.domainConfig(domainOf(id)));
  }

  async #nodeStore(): Promise<GroupStorage> {
    return await this.#route(this.domainConfig(""));
  }

  #route(config: DomainConfig): Promise<GroupStorage> {
    this.#checkOpen();
    return this.#open(config);
  }

  /** The store on a configuration's adapter, once it is open. */
  async #open(config: DomainConfig, signal?: AbortSignal): Promise<GroupStorage> {
    let route = this.#routes.get(config.adapter);
    while (route?.closing !== undefined) {
      await route.closing.catch(() => undefined);
      route = this.#routes.get(config.adapter);
    }
    route ??= this.#makeRoute(config, signal);
    try {
      await route.opening;
    } catch (error) {
      this.#forget(config.adapter, route);
      throw error;
    }
    return route.store;
  }

  #makeRoute({ adapter, inMemory, autoSaveMs }: DomainConfig, signal: AbortSignal | undefined): Route {
    const { adapter: _, onError, schedule, ...options } = this.#options;
    const behind = { autoSaveMs, ...(onError && { onError }), ...(schedule && { schedule }) };
    const backend = inMemory ? writeBehind(adapter, behind) : adapter;
    const store = createGroupStore(backend, options);
    if (this.#damageListener !== undefined) store.reportDamageTo?.(this.#damageListener);
    if (this.#createArchive !== undefined) store.keepHistory?.(this.#createArchive);
    const route = { backend, store, opening: store.open({ ...(signal && { signal }) }), closing: undefined };
    this.#routes.set(adapter, route);
    return route;
  }

  #forget(adapter: StorageBackend, route: Route): void {
    if (this.#routes.get(adapter) === route) this.#routes.delete(adapter);
  }

  async #closeRoute(adapter: StorageBackend): Promise<void> {
    const route = this.#routes.get(adapter);
    if (route === undefined) return;
    route.closing ??= (async () => {
      await route.opening.catch(() => undefined);
      try {
        await route.store.close();
      } finally {
        this.#forget(adapter, route);
      }
    })();
    await route.closing;
  }

  /** Closing syncs, and where opening failed there is nothing to sync. */
  async #syncRoute({ store, opening, closing }: Route): Promise<void> {
    if (closing !== undefined) return await closing;
    const isOpen = await opening.then(
      () => true,
      () => false,
    );
    if (isOpen) await store.sync();
  }

  /** Leaves out what an adapter still has of domains that are stored elsewhere now. */
  async *#own<Item>(
    adapter: StorageBackend,
    pages: AsyncIterable<readonly Item[]>,
    idOf: (item: Item) => GroupId,
  ): AsyncGenerator<readonly Item[]> {
    for await (const page of pages) {
      // Decoding every id is a good part of a scan.
      const isOnly = this.#used().every((config) => config.adapter === adapter);
      const own = isOnly ? page : page.filter((item) => this.adapter(domainOf(idOf(item))) === adapter);
      if (own.length > 0) yield own;
    }
  }
}

function sameMode(a: DomainConfig, b: DomainConfig): boolean {
  return a.inMemory === b.inMemory && a.autoSaveMs === b.autoSaveMs;
}

function checkDomain(domain: string): void {
  if (typeof domain !== "string") throw new TypeError(`a domain must be a string, not ${typeof domain}`);
}

function configOf(options: DomainOptions): DomainConfig {
  checkOptions("a domain", options, ["adapter", "inMemory", "autoSaveMs", "fresh"]);
  const { adapter, inMemory = false, autoSaveMs, fresh = false } = options;
  if (!isStorageBackend(adapter)) {
    throw new StorageError(
      "INVALID_ADAPTER",
      "an adapter must be a StorageBackend, for example levelStorage(directory)",
    );
  }
  if (typeof inMemory !== "boolean") throw new StorageError("INVALID_OPTIONS", "inMemory must be true or false");
  if (typeof fresh !== "boolean") throw new StorageError("INVALID_OPTIONS", "fresh must be true or false");
  if (!inMemory) {
    if (autoSaveMs !== undefined) throw new StorageError("INVALID_OPTIONS", "autoSaveMs requires inMemory");
    return { adapter, inMemory, autoSaveMs: "never", configured: true };
  }
  checkAutoSave(autoSaveMs ?? AUTO_SAVE_MS);
  return { adapter, inMemory, autoSaveMs: autoSaveMs ?? AUTO_SAVE_MS, configured: true };
}
