// The options of `createNode`: their types, defaults and checks.
import type { AnyCrdtType } from "@coppice/crdt";
import {
  type BaseGroupStorage,
  type GroupId,
  type GroupStorage,
  type StorageBackend,
  domainOf,
  encodeGroupId,
} from "@coppice/storage";
import type { SharedJournal } from "@coppice/storage/fleet";
import type { Durability, Publish } from "../core/lifecycle/commit-pipeline.ts";
import { DEFAULT_LIMITS, type Limits } from "../core/limits.ts";
import type { Feed } from "./feed.ts";
import { type Logger, silentLogger, checkLogger } from "../basics/logger.ts";
import { type OptionNames, checkInterval, checkNames, checkStrings, invalid } from "../basics/option-checks.ts";
import type { PeerId, Transport } from "../transport.ts";
import type { BaseNode } from "./base-node.ts";
import type { FindKeys, MergeGroup } from "./driver.ts";
import type { NodeHooks, Role, TabCalls } from "./role.ts";
import {
  type Notice,
  type Policies,
  type ResolvedNodeOptions,
  type ResolvedPolicy,
  isType,
  policyOf,
} from "./settings.ts";
import type { NodeStorage } from "./node-storage.ts";
import { noticeListener } from "./default-notices.ts";
import { selectionOf } from "../core/directory/selections.ts";
import { type Access, type CredentialSource, checkAccess, checkCredentials } from "../clients/access/access-options.ts";

/**
 * `string` for `string`, and `never` for a literal. It lets a node take policies from a variable, where a word such as `at-once`
 * has the type `string`. The node checks those when it starts, and a misspelled literal still does not compile.
 */
export type Widened<Word> = Word extends string ? (string extends Word ? Word : never) : never;

/** The settings of one domain, which override the node's options of the same names. The compiler infers `Word`; see {@link Widened}. */
export interface DomainPolicy<Word extends string = never> {
  /** When events are stored. Default: inherited. */
  readonly durability?: Durability | Word;
  /** When events are sent to peers. Default: inherited. */
  readonly publish?: Publish | Word;
  /** How often a changed group gets a snapshot, in milliseconds, or `false`. Default: inherited. */
  readonly snapshotIntervalMs?: number | false;
  /**
   * Removes each key of a map, and each row of a table, this many milliseconds after its last write; `false` for never. Only for
   * members and servers outside browsers. Default: inherited, and otherwise never.
   */
  readonly expireAfterMs?: number | false;
  /** How long replaced content is kept for `Node.history`, in milliseconds. Default: inherited; 0 with `expireAfterMs`. */
  readonly historyMs?: number;
}

/** Overrides a domain's policy for one group and all groups below its id. */
export interface GroupPolicy<Word extends string = never> extends DomainPolicy<Word> {
  /** The id of the group, which also covers all groups below it. */
  readonly group: GroupId;
  /**
   * How often the open group is compared with a random peer, in milliseconds, in addition to the node's comparisons.
   */
  readonly syncIntervalMs?: number;
}

/** How `createNode` or `createClient` assembles its node. */
export interface NodeKind<Made extends BaseNode = BaseNode> {
  /** Starts a node that has the store and the transport itself. */
  start(options: StartOptions, signal: AbortSignal | undefined, findKeys?: FindKeys): Promise<Made>;
  /** Of a kind that makes members. */
  readonly mergeGroup?: MergeGroup;
  /** Makes the node of a tab. */
  ofTab(storage: BaseGroupStorage, createRole: (hooks: NodeHooks) => Role & TabCalls): Made;
}

/** The options of a node, after a storage URI was resolved. */
export type StartOptions = NodeOptions & { readonly storage: StorageBackend | GroupStorage };

/** What `sharedTabs` returns. Pass it as the option `tabs` of a node. */
export interface Tabs {
  start<Made extends BaseNode>(
    kind: NodeKind<Made>,
    options: NodeOptions,
    signal: AbortSignal | undefined,
  ): Promise<Made>;
  /** Closes the nodes of all tabs that share a storage. New tabs wait until the returned function is called. */
  closeAll?(storage: StorageBackend, signal: AbortSignal): Promise<() => void>;
}

/** Options of `createNode`. */
export interface NodeOptions<Word extends string = never> {
  /**
   * The CRDT types that this node can read, in addition to those passed to `open`. Groups of other types are stored and
   * forwarded unchanged. Default: none.
   */
  readonly types?: readonly AnyCrdtType[];
  /**
   * The storage: a backend, a group storage, or, after an import of `coppice/registry`, a URI such as `level:./data` or
   * an options object. Damage is reported as the notice `STORAGE_DAMAGED`, unless a group storage has
   * its own `onDamage`. Required with `clients`, with a transport other than that of `createMemoryNetwork`, and for a gateway;
   * `memoryStorage()` keeps nothing on a disk. Any other node defaults to that. The value `undefined` is an error.
   */
  readonly storage?: NodeStorage;
  /**
   * Makes this node one of any number of servers that keep their groups in one database: `postgresFleet(url)`. The node opens
   * and closes it. Cannot be combined with `storage`, `transport`, `credential`, `tabs`, `rosters`, `replicate`, durability
   * `snapshot` or publish `at-once`. Default: the node is not in a fleet.
   */
  readonly fleet?: SharedJournal;
  /** How often a server of a fleet asks the database for changes while it has groups or clients, in milliseconds. Default 20. */
  readonly fleetPollMs?: number;
  /** Results of `changeFeed` in `coppice/feeds`, which receive each stored change at least once. Not for clients or browsers. Default: none. */
  readonly feeds?: readonly Feed[];
  /**
   * In a browser, `sharedTabs()` from `coppice/tabs` shares the storage among tabs. By default, a second tab gets
   * `LOCKED`.
   */
  readonly tabs?: Tabs;
  /** The transport to peers. Default: none. */
  readonly transport?: Transport;
  /** Authenticates and authorizes the application's users. Default: no users. */
  readonly access?: Access;
  /**
   * A second transport, whose connections are clients with the permissions from `access`, and never members. Default:
   * none.
   */
  readonly clients?: Transport;
  /**
   * Makes this node a client of the server that `transport` connects to, and makes `"opened"` the default of
   * `replicate`. A function is called again after four fifths of the credential's lifetime, and after a refusal.
   * Default: none.
   */
  readonly credential?: CredentialSource;
  /**
   * The id of a client's account, or another stable name of it. It is required with a credential and a lasting storage. The storage
   * then opens for no other `user`, and the client refuses a login as another account than the first. Only a hash is stored, and it
   * is not sent. Default: none.
   */
  readonly user?: string | undefined;
  /**
   * When events are stored: `snapshot`, only with the next snapshot; `log`, in the journal before they are sent;
   * `sync`, in the journal on stable storage. Default: `sync`, but `log` for a domain with `inMemory`, and `snapshot` on a storage in memory.
   */
  readonly durability?: Durability;
  /**
   * When journalled events are sent to peers: `after-commit`, or `at-once` for lower latency. Acknowledgements wait for
   * the journal in both cases. With `at-once`, peers may return a write after a crash that this node never stored.
   * Default `after-commit`.
   */
  readonly publish?: Publish;
  /** The domains (first elements of group ids) to replicate. Default: all. */
  readonly domains?: readonly string[];
  /**
   * Replicates only some groups: `"opened"` for those that are open or pinned, or a list of ids to replicate in
   * addition, each with all groups below it. Groups with unsent local writes are replicated too. A closed group stays
   * on disk, and catches up when it is opened again. Default: `"opened"` with a `credential`, and otherwise all groups
   * of `domains`.
   */
  readonly replicate?: "opened" | readonly GroupId[];
  /** Settings for single domains. Default: none. */
  readonly policies?: Readonly<Record<string, DomainPolicy<Word>>>;
  /** Settings for single groups. For each setting, the policy with the longest matching id applies. Default: none. */
  readonly groupPolicies?: readonly GroupPolicy<Word>[];
  /** Whether to dial the peers of the last run again, if they are still admitted. Default true. */
  readonly redialKnownPeers?: boolean;
  /**
   * Whether to dial admitted members that peers advertise, while this node has fewer than 8 connections, or fewer than
   * 3 for one of its domains. Default true.
   */
  readonly peerExchange?: boolean;
  /**
   * For each domain, the ids of all nodes that write in it, including this one. A roster must be the same on every node.
   * `collect` requires one. In a domain without one, `majority` and `all` count the cluster's voters. Default: none.
   */
  readonly rosters?: Readonly<Record<string, readonly PeerId[]>>;
  /**
   * Whether to collect the rows that clients leave in removed counters, while this node is the only member. Set it only if
   * no older copy of this node's storage will ever run: removed increments could count again. Default false.
   */
  readonly collectClientRows?: boolean;
  /**
   * Declares that this server has no other members, although it has a `transport`. Its clients may then rebase every write that it
   * lacks. It has no effect once another member has linked. Default false.
   */
  readonly soleMember?: boolean;
  /**
   * Makes this a short-lived member (*preview*). `close` delivers its writes and leaves the cluster. After a crash, the other members
   * forget it within about a minute. It never counts towards a quorum or another member's drain. Default false.
   */
  readonly ephemeral?: boolean;
  /** How often all groups are compared with a random peer, in milliseconds. Default 5 000. */
  readonly syncIntervalMs?: number;
  /**
   * How often a changed group gets a snapshot, in milliseconds, or `false` for only when needed. A group whose journal
   * is below an eighth of its snapshot waits until it has stayed loaded for an hour after a change, or until its oldest
   * change is a week old. Default 60 000.
   */
  readonly snapshotIntervalMs?: number | false;
  /**
   * How long a member keeps replaced content for `Node.history`, in milliseconds (*preview*). Default: seven days, but 0 for a storage
   * in memory and with `expireAfterMs`.
   */
  readonly historyMs?: number;
  /** How long a group without handles stays in memory, in milliseconds. Default 60 000. */
  readonly idleGraceMs?: number;
  /** @internal See `IdleLimits`. */
  readonly servedBytesMax?: number;
  /** @internal A member replays no journal that nobody asks for until this has resolved. */
  readonly replaysAfter?: Promise<unknown> | undefined;
  /** How often peers exchange heartbeats, in milliseconds. Default 1 000. */
  readonly heartbeatMs?: number;
  /** Overrides of {@link Limits}. Default: `DEFAULT_LIMITS`. */
  readonly limits?: Partial<Limits>;
  /** Receives notices and connection events, and at `debug` also loads, the start and the stop. Default: no logging. */
  readonly logger?: Logger;
  /**
   * Called with each notice. Its exceptions are logged. Default: unless there is a `logger`, a console warning for this
   * node's writes that are refused, set aside or held back, and for a failed login, storage or decryption.
   */
  readonly onNotice?: (notice: Notice) => void;
  /** The wall clock, in Unix milliseconds. Default `Date.now`. */
  readonly now?: () => number;
}

/** The options that `createClient` lacks. */
export type OfMembers =
  | "feeds"
  | "fleet"
  | "fleetPollMs"
  | "access"
  | "clients"
  | "domains"
  | "rosters"
  | "historyMs"
  | "collectClientRows"
  | "soleMember"
  | "ephemeral"
  | "redialKnownPeers"
  | "peerExchange";

export const COMMON_OPTIONS: OptionNames<Omit<NodeOptions, OfMembers>> = {
  types: true,
  storage: true,
  tabs: true,
  transport: true,
  credential: true,
  user: true,
  durability: true,
  publish: true,
  replicate: true,
  policies: true,
  groupPolicies: true,
  syncIntervalMs: true,
  snapshotIntervalMs: true,
  idleGraceMs: true,
  servedBytesMax: true,
  replaysAfter: true,
  heartbeatMs: true,
  limits: true,
  logger: true,
  onNotice: true,
  now: true,
};

const POLICY: OptionNames<DomainPolicy> = {
  durability: true,
  publish: true,
  snapshotIntervalMs: true,
  expireAfterMs: true,
  historyMs: true,
};
const GROUP_POLICY: OptionNames<GroupPolicy> = { group: true, ...POLICY, syncIntervalMs: true };

/** Checks the names of the options of `createNode`, and those that `createClient` lacks. Throws `INVALID_OPTIONS`. */
export function checkNodeOptions(options: NodeOptions): void {
  const names: OptionNames<NodeOptions> = {
    ...COMMON_OPTIONS,
    access: true,
    clients: true,
    domains: true,
    rosters: true,
    historyMs: true,
    collectClientRows: true,
    soleMember: true,
    ephemeral: true,
    redialKnownPeers: true,
    peerExchange: true,
    feeds: true,
    fleet: true,
    fleetPollMs: true,
  };
  checkNames("createNode", options, names);
  if (options.fleetPollMs !== undefined && options.fleet === undefined)
    throw invalid("fleetPollMs needs the option fleet");
  for (const name of ["collectClientRows", "soleMember", "ephemeral"] as const)
    if (typeof (options[name] ?? false) !== "boolean") throw invalid(`${name} must be true or false`);
  if (options.ephemeral === true && (!options.transport || (options.credential ?? options.tabs) !== undefined))
    throw invalid("ephemeral is for members: it needs a transport, and excludes credential, tabs and fleet");
  checkTransport("transport", options.transport);
  checkTransport("clients", options.clients);
  checkRole(options);
  checkAccess(options.access);
  if (options.tabs !== undefined && (options.clients ?? options.access) !== undefined)
    throw invalid("a browser node cannot serve clients: omit clients and access");
  if (options.domains !== undefined) {
    checkStrings("domains", options.domains);
    if (options.replicate !== undefined)
      throw invalid("replicate names single groups: leave domains out, or replicate");
  }
  for (const [domain, ids] of Object.entries(options.rosters ?? {})) {
    const place = `rosters[${JSON.stringify(domain)}]`;
    if (checkStrings(place, ids).length === 0) throw invalid(`${place} names nobody`);
  }
}

/** Checks the other options and fills in defaults. Throws `ReplicationError` `INVALID_OPTIONS`. */
export function resolveOptions(options: NodeOptions): ResolvedNodeOptions {
  const { types = [], tabs, credential, user } = options;
  if (user !== undefined && (typeof user !== "string" || user === "" || credential === undefined))
    throw invalid("user must be a name, and needs a credential");
  if (tabs !== undefined && typeof tabs?.start !== "function")
    throw invalid("tabs must be sharedTabs() of coppice/tabs");
  const isClient = credential !== undefined;
  if (!Array.isArray(types)) throw invalid("types must be a list of CRDT types, such as [gCounter]");
  for (const type of types as readonly AnyCrdtType[])
    if (!isType(type)) throw invalid("types holds something that is not a CRDT type");
  const policy = checkPolicy("", options, {
    durability: undefined,
    publish: "after-commit",
    snapshotIntervalMs: 60_000,
  });
  return {
    // The options that only a member reads pass unchanged.
    ...options,
    types,
    transport: checkTransport("transport", options.transport),
    credential: !isClient || typeof credential === "function" ? credential : checkCredentials(credential),
    user,
    ...checkPolicies(options, policy),
    domains: options.domains?.slice(),
    replicate: checkReplicate(isClient ? { ...options, replicate: options.replicate ?? "opened" } : options),
    rosters: new Map(Object.entries(options.rosters ?? {}).map(([domain, ids]) => [domain, [...new Set(ids)]])),
    syncIntervalMs: checkInterval("syncIntervalMs", options.syncIntervalMs ?? 5000),
    idleGraceMs: checkInterval("idleGraceMs", options.idleGraceMs ?? 60_000),
    heartbeatMs: checkInterval("heartbeatMs", options.heartbeatMs ?? 1000),
    limits: checkLimits(options.limits ?? {}),
    logger: checkLogger(options.logger ?? silentLogger),
    onNotice: checkCallable("onNotice", noticeListener(options)),
    now: checkCallable("now", options.now ?? Date.now),
  };
}

function checkReplicate({
  replicate,
  durability,
  policies,
  groupPolicies = [],
}: NodeOptions): readonly string[] | undefined {
  if (replicate === undefined) return undefined;
  if (replicate !== "opened" && !Array.isArray(replicate)) {
    throw invalid(`replicate must be "opened" or a list of group ids, not ${JSON.stringify(replicate)}`);
  }
  // A group is let go once a peer has its writes, and only the journal says which those are.
  if (
    [{ durability }, ...Object.values(policies ?? {}), ...groupPolicies].some(
      (policy) => policy.durability === "snapshot",
    )
  ) {
    throw invalid('replicate needs a journal: use durability "log" or "sync"');
  }
  return replicate === "opened" ? [] : replicate.map(selectionOf);
}

function checkPolicies(
  { policies: ofDomains, groupPolicies: ofGroups = [] }: NodeOptions,
  policy: ResolvedPolicy,
): Policies {
  const [policies, groupPolicies] = [new Map<string, ResolvedPolicy>(), new Map<string, ResolvedPolicy>()];
  const all = { policy, policies, groupPolicies };
  for (const [domain, own] of Object.entries(ofDomains ?? {})) {
    const place = `policies[${JSON.stringify(domain)}]`;
    checkNames(place, own, POLICY);
    policies.set(domain, checkPolicy(`${place}.`, own, policy));
  }
  if (!Array.isArray(ofGroups))
    throw invalid('groupPolicies must be a list, such as [{ group: "a", durability: "sync" }]');
  const named = (ofGroups as readonly GroupPolicy[]).map((own, index) => {
    const place = `groupPolicies[${index}]`;
    checkNames(place, own, GROUP_POLICY);
    if (own.group === undefined) throw invalid(`${place} must name its group`);
    return { own, place, key: encodeGroupId(own.group) };
  });
  // The shorter ids first: those below them inherit.
  for (const { own, place, key } of named.sort((a, b) => a.key.length - b.key.length)) {
    const above = policyOf(all, domainOf(own.group), key);
    const { syncIntervalMs = above.syncIntervalMs } = own;
    if (syncIntervalMs !== undefined) checkInterval(`${place}.syncIntervalMs`, syncIntervalMs);
    groupPolicies.set(selectionOf(own.group), { ...checkPolicy(`${place}.`, own, above), syncIntervalMs });
  }
  return all;
}

function checkPolicy(place: string, own: DomainPolicy, fallback: ResolvedPolicy): ResolvedPolicy {
  const { durability = fallback.durability, snapshotIntervalMs = fallback.snapshotIntervalMs } = own;
  if (durability !== undefined && !["snapshot", "log", "sync"].includes(durability)) {
    throw invalid(`${place}durability must be "snapshot", "log" or "sync", not ${JSON.stringify(durability)}`);
  }
  const { publish = fallback.publish } = own;
  if (!["after-commit", "at-once"].includes(publish)) {
    throw invalid(`${place}publish must be "after-commit" or "at-once", not ${JSON.stringify(publish)}`);
  }
  const isOff = snapshotIntervalMs === false || snapshotIntervalMs === undefined;
  const intervalMs = isOff ? undefined : checkInterval(`${place}snapshotIntervalMs`, snapshotIntervalMs);
  const { expireAfterMs = fallback.expireAfterMs ?? false } = own;
  if (expireAfterMs !== false && !(Number.isFinite(expireAfterMs) && expireAfterMs >= 1))
    throw invalid(`${place}expireAfterMs must be a positive number of milliseconds, or false`);
  // An expired key is meant to be gone, so a wider setting does not keep it.
  const beginsExpiry = expireAfterMs !== false && fallback.expireAfterMs === undefined;
  const { historyMs = beginsExpiry ? undefined : fallback.historyMs } = own;
  if (historyMs !== undefined && !(Number.isFinite(historyMs) && historyMs >= 0))
    throw invalid(`${place}historyMs must be a number of milliseconds, or 0 for no history`);
  return { durability, publish, snapshotIntervalMs: intervalMs, expireAfterMs: expireAfterMs || undefined, historyMs };
}

/** Whether any policy has `expireAfterMs`. The options need not be checked yet. */
export function hasExpiry({ policies, groupPolicies }: NodeOptions): boolean {
  const all = [...Object.values(policies ?? {}), ...Object.values(groupPolicies ?? [])];
  return all.some((policy?: DomainPolicy) => Boolean(policy?.expireAfterMs));
}

function checkLimits(own: Partial<Limits>): Limits {
  checkNames("limits", own, DEFAULT_LIMITS);
  const given = Object.entries(own).filter(([, value]) => value !== undefined);
  for (const [name, value] of given) {
    if (!Number.isSafeInteger(value) || value < 1) throw invalid(`limits.${name} must be a positive integer`);
  }
  return { ...DEFAULT_LIMITS, ...Object.fromEntries(given) };
}

function checkCallable<Fn extends (...args: never[]) => unknown>(name: string, value: Fn): Fn {
  if (typeof value === "function") return value;
  throw invalid(`${name} must be a function, not ${JSON.stringify(value)}`);
}

function checkRole(options: NodeOptions): void {
  const { credential, clients, transport } = options;
  if (clients !== undefined && clients === transport)
    throw invalid("clients must be another transport than that of members");
  if (credential === undefined) return;
  const stray = (["clients", "access", "domains", "rosters"] as const).find((name) => options[name] !== undefined);
  if (stray !== undefined)
    throw invalid(`credential makes a node a client, and ${stray} is for members: leave one out`);
}

function checkTransport(name: string, transport: Transport | undefined): Transport | undefined {
  if (transport === undefined || typeof transport?.start === "function") return transport;
  throw invalid(`${name} must be a transport, such as libp2pTransport() or createMemoryNetwork().transport(name)`);
}
