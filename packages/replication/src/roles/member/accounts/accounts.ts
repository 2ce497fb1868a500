// Keeps the usage of each account, and holds it to its budget.
import { type IdRange, onlyRemoves, rebaserOf } from "@coppice/crdt";
import type { AccessControl } from "../../../clients/access/access-control.ts";
import { eventsOf } from "../../../core/events/run-parts.ts";
import type { Run } from "../../../core/events/run.ts";
import type { GroupEngine } from "../../../core/group/engine.ts";
import type { User } from "../../../clients/access/permissions/rules.ts";
import type { Budgets, Lack } from "../../../clients/serving/budgets.ts";
import type { Client, WaitingMessage } from "../../../clients/serving/client.ts";
import { isBuiltIn } from "../../../clients/serving/group-sizes.ts";
import type { Objection, WriteGuard, WrittenEvent } from "../../../clients/serving/write-guard.ts";
import type { Events } from "../../../core/wire/messages.ts";
import { ReplicationError } from "../../../error.ts";
import type { Driver } from "../../../node/driver.ts";
import type { PeerId } from "../../../transport.ts";
import { clientsOf } from "../../../clients/serving/protocol.ts";
import { type Account, GROUP_BYTES } from "./account.ts";
import { findRemains, growthOf, idsOfEvent, idsOfRun, idsOfUpdate, showsAuthors } from "./authored-parts.ts";
import { automergeMemory } from "./automerge-memory.ts";
import { type Room, room } from "../../../node/heap/room.ts";
import { Imports } from "./imports.ts";
import { type LargeShare, hint, largestShares } from "./largest-shares.ts";
import { Ledger } from "./ledger.ts";
import { LinkMemory, encodedBytes } from "./link-memory.ts";
import { MemoryGuard } from "./memory-guard.ts";
import { PresenceMemory } from "./presence-memory.ts";
import { TimeShares } from "./time-shares.ts";
import { UsageReviews, type UsageReviewsEnvironment } from "./usage-reviews.ts";
import { EXPANSION_MAX, deltaMemory, isAutomerge, isYjs } from "./write-memory.ts";
import { yjsMemory } from "../../../node/heap/yjs-memory.ts";
import { OVER_BUDGET, SHORT_OF_MEMORY, TOO_COMPLEX, TOO_MANY_PARTS } from "../../../clients/common/refusal-reasons.ts";

const GROUPS_MAX = 250_000;
const CONNECTIONS_MAX = 5000;
/** Usage is saved within a second once it has changed by this part of the budget. */
const UNSAVED_PART = 1 / 256;
/** A recount that takes over a few milliseconds is not repeated for this many times as long. */
const RECOUNT_REST = 20;
const RECOUNT_FREE_MS = 5;
/** A change of Automerge counts with its size, or with its memory divided by this. Typed text gives about the same. */
const MEMORY_PER_BYTE = 128;
/** A decoded state vector of Yjs takes this multiple of its size. */
const VECTOR_EXPANSION = 16;
/** By default, results of up to the first size may be kept up to the second, however small `bytesMax` is. Each keyed write has one. */
const SMALL_RESULT_BYTES = 1024;
const SMALL_RESULTS_BYTES = 16 * 1024 * 1024;
/** The ranges of an authorship are sifted once so many have been added, and one more for each so many bytes of the group. */
const SIFT_RANGES = 256;
const SIFT_BYTES_PER_RANGE = 1024;
/** An authorship with more ranges is dropped. */
const RANGES_MAX = 65_536;
const NOTICE_MS = 10_000;
const NO_MEMORY: Lack = {
  isMemoryShort: true,
  cause: "unavailable",
  reason: `${SHORT_OF_MEMORY}; delete data or try again later`,
};

const TOO_MANY: Objection = { cause: "unavailable", reason: TOO_MANY_PARTS };

const MEMORY_OF = {
  yjs: yjsMemory,
  "yjs-vector": ({ length }: Uint8Array): number => VECTOR_EXPANSION * length,
  automerge: automergeMemory,
};

export type DocumentBytes = "yjs" | "yjs-vector" | "automerge";

export interface AccountsEnvironment {
  readonly access: AccessControl;
  readonly guard: WriteGuard;
  readonly fleet: UsageReviewsEnvironment["fleet"];
}

interface Usage extends Pick<Account, "bytes" | "groups" | "connections" | "watchers"> {
  readonly user: string;
  readonly keptBytes: number;
  readonly largest: readonly LargeShare[];
}

/** A user's share of a group grows with each write, and a review reduces it to what is left of them; see {@link weight} for Automerge. */
export class Accounts implements Budgets {
  readonly ledger: Ledger;
  readonly memory: MemoryGuard;
  readonly room: Room = room;
  readonly heapBytesMax: number = room.heap.bytesMax;
  readonly #driver: Driver;
  readonly #environment: AccountsEnvironment;
  readonly #linkMemory = new LinkMemory((client) => this.#clientOf(client.id) === client);
  readonly #presence = new PresenceMemory();
  readonly #waitingBytes = new Map<string, number>();
  readonly #time = new TimeShares(() => clientsOf(this.#driver.core)?.proceedHeld());
  readonly #reviews: UsageReviews;
  /** These rest separately, so that a report of usage does not keep a write from its review. */
  readonly #reports: UsageReviews;
  readonly #links = new Map<PeerId, Set<Account>>();
  readonly #imports: Imports;
  #noticedAt = -Infinity;

  constructor(driver: Driver, environment: AccountsEnvironment) {
    this.#driver = driver;
    this.#environment = environment;
    this.#imports = new Imports(driver, () => this);
    this.memory = new MemoryGuard(driver.core);
    this.ledger = new Ledger(driver, environment.fleet?.journal, (account, key) => this.#recount(account, key, false));
    const recount = (account: Account, key: string): number => this.#measure(account, key);
    this.#reviews = new UsageReviews(driver, { ledger: this.ledger, fleet: environment.fleet, recount });
    this.#reports = new UsageReviews(driver, { ledger: this.ledger, fleet: environment.fleet, recount });
  }

  #bytesMax({ budget }: User): number {
    return budget?.bytesMax ?? this.#driver.options.limits.userBytesMax;
  }

  /** Whether a write is charged by what it adds, which takes time to find out, and not by its size. */
  #isMeasured(user: User, account: Account, key: string, bytes: number): boolean {
    // An update of a row copies its other fields. A review cannot take that back, since a writer could pass new data off as a copy.
    const part = this.#driver.core.groups.get(key)?.typeName === "rowmap" ? 1 / 32 : 1 / 2;
    return account.bytes + bytes > part * this.#bytesMax(user) || 2 * account.groups >= groupsMax(user);
  }

  #fits(memoryBytes: number): boolean {
    return memoryBytes <= room.atOnceBytesMax;
  }

  /** Whether any write of so many bytes fits, so that its content need not be examined. Not for Automerge. */
  #isHarmless(bytes: number): boolean {
    return this.#fits(EXPANSION_MAX * bytes) && room.isAmple(EXPANSION_MAX * bytes);
  }

  isTight(user: User, key: string, bytes: number): boolean {
    const account = this.ledger.of(user.id);
    return (
      isAutomerge(this.#driver.core.groups.get(key)?.typeName) ||
      this.#isMeasured(user, account, key, bytes) ||
      !this.#isHarmless(bytes)
    );
  }

  admission(user: User, engine: GroupEngine): (event: WrittenEvent) => Objection | undefined {
    let measure: ReturnType<typeof growthOf> | undefined;
    let [total, encoded, decoded] = [0, 0, 0];
    return (event) => {
      const [{ delta }, { type, key }] = [event, engine];
      const isSmall = this.#isHarmless((encoded += delta.length)) && !isAutomerge(type.name);
      const own = isSmall ? 0 : deltaMemory(type, delta);
      if (!this.#fits(own)) return tooComplex(isBuiltIn(type));
      // Nothing is wrong with this event. It is sent again once the earlier ones are applied.
      if (!this.#fits((decoded += own))) return TOO_MANY;
      const isFull = !this.memory.fits(this.ledger.of(user.id), key, decoded);
      // A deletion in Yjs splits items, and so may take memory.
      if (isFull && isYjs(type)) return NO_MEMORY;
      if (rebaserOf(type)?.onlyDeletes?.(delta) === true) return undefined;
      // Measuring would take the memory.
      if (isFull) return onlyRemoves(engine.state, delta, event) ? undefined : NO_MEMORY;
      if (this.#isMeasured(user, this.ledger.of(user.id), key, total + delta.length))
        measure ??= growthOf(engine, this.ledger.of(user.id).authorshipOf(key));
      const added = measure?.(event) ?? delta.length;
      total += added;
      return (added > 0 && total > 0) || engine.isEmpty ? this.judge(user, engine, total) : undefined;
    };
  }

  judgeTogether(runs: readonly (readonly [GroupEngine, Run])[]): Lack | undefined {
    for (const [{ key }] of runs) this.memory.spare(key);
    const isSmall = this.#isHarmless(runs.reduce((sum, [, { bytes }]) => sum + bytes.length, 0));
    if (isSmall && !runs.some(([{ typeName }]) => isAutomerge(typeName))) return undefined;
    let decoded = 0;
    for (const [{ type }, run] of runs) for (const { delta } of eventsOf(run)) decoded += deltaMemory(type, delta);
    if (!this.#fits(decoded)) return tooComplex(runs.every(([{ type }]) => isBuiltIn(type)));
    return room.fits(decoded) ? undefined : NO_MEMORY;
  }

  /** The objection to a write that would have to wait for memory. */
  judgeWait(user: User): Objection | undefined {
    return this.memory.isFilledBy(this.ledger.of(user.id)) ? NO_MEMORY : undefined;
  }

  /** The objection to decoding a message of an editor, or the body of a request. */
  judgeDecoding(format: DocumentBytes, bytes: Uint8Array): Objection | undefined {
    return this.#judgeBytes(format, bytes, (memoryBytes) => room.fits(memoryBytes));
  }

  #judgeBytes(format: DocumentBytes, bytes: Uint8Array, hasRoom: (memoryBytes: number) => boolean): Lack | undefined {
    if (format === "yjs" && this.#isHarmless(bytes.length)) return undefined;
    const memoryBytes = MEMORY_OF[format](bytes);
    if (!this.#fits(memoryBytes)) return tooComplex(false);
    return hasRoom(memoryBytes) ? undefined : NO_MEMORY;
  }

  /** The objection to the memory that an update of a document from HTTP or an editor takes. */
  judgeUpdate(user: User, { type, key }: GroupEngine, update: Uint8Array): Objection | undefined {
    // An editor that has nothing to add sends two zeros.
    if (update.length <= 2) return undefined;
    const hasRoom = (memoryBytes: number): boolean => this.memory.fits(this.ledger.of(user.id), key, memoryBytes);
    return this.#judgeBytes(isYjs(type) ? "yjs" : "automerge", update, hasRoom);
  }

  buildsAhead(user: User, message: Events, write: () => void): boolean {
    return this.#imports.buildEvents(user, message, write);
  }

  /** Whether there is room for an update of Yjs that is built before it is judged. */
  mayBuild(user: User, key: string, update: Uint8Array): boolean {
    const account = this.ledger.of(user.id);
    if (account.bytes + update.length > this.#bytesMax(user)) return false;
    return this.#judgeBytes("yjs", update, (memoryBytes) => this.memory.fits(account, key, memoryBytes)) === undefined;
  }

  /** Counts an update that waits in a document for others, until the result is called. Undefined if there is no room. */
  holdWaiting(user: User, engine: GroupEngine, update: Uint8Array): (() => void) | undefined {
    const [{ length }, ids] = [update, idsOfUpdate(engine, update)];
    const bytes = GROUP_BYTES + MEMORY_OF[isYjs(engine.type) ? "yjs" : "automerge"](update);
    const held = this.#waitingBytes.get(user.id) ?? 0;
    // The library decodes them again when it merges them.
    if (held > 0 && 2 * (held + bytes) > room.shareBytes) return undefined;
    this.#waitingBytes.set(user.id, held + bytes);
    return () => {
      const left = (this.#waitingBytes.get(user.id) ?? 0) - bytes;
      if (left > 0) this.#waitingBytes.set(user.id, left);
      else this.#waitingBytes.delete(user.id);
      // Yjs applies it as a part of the update that it has waited for, whose author pays only for that.
      if (!isYjs(engine.type)) return;
      this.charge(user, engine, length);
      this.#attribute(user, engine, ids);
    };
  }

  mayBePresent(user: User, name: string, bytes: number): boolean {
    return this.#presence.admits(user.id, name, bytes, performance.now());
  }

  mayCreate(user: User): boolean {
    const account = this.ledger.of(user.id);
    if (this.memory.hasManyRecords(account)) return false;
    account.created++;
    return true;
  }

  /** The objection to making a group so much larger. */
  judge(user: User, engine: GroupEngine, bytes: number): Objection | undefined {
    const account = this.ledger.of(user.id);
    if (!this.memory.fits(account, engine.key, Math.max(0, bytes))) return NO_MEMORY;
    const lack = (): string | undefined => {
      if (account.bytes + bytes > this.#bytesMax(user)) return `${this.#bytesMax(user)} bytes`;
      return account.groups >= groupsMax(user) && !account.shares.has(engine.key)
        ? `${groupsMax(user)} groups`
        : undefined;
    };
    if (lack() === undefined) return undefined;
    const startedAt = performance.now();
    if (startedAt >= account.recountAt) {
      for (const key of account.shares.keys()) this.#recount(account, key, true);
      account.recountAt = startedAt + RECOUNT_REST * (performance.now() - startedAt - RECOUNT_FREE_MS);
    }
    this.ledger.touch(account, true);
    if (lack() === undefined) return undefined;
    // The write is larger than its route has expected. The review serves the next attempt.
    if (!this.#reviews.isRecent(account)) void this.review(user, bytes, () => [engine.key]);
    const reason = `${OVER_BUDGET} of ${lack()}; delete data to make room${hint(account, this.#driver.core.groups)}`;
    // A write that waited would hold up the deletions behind it. Only built-in types can set it aside.
    if (isBuiltIn(engine.type)) return { cause: "invalid", reason };
    const bytesMax = Math.floor(engine.bytes + this.#bytesMax(user) - account.bytes);
    return {
      cause: "unavailable",
      reason,
      bytesMax: bytesMax > 0 && bytesMax < engine.bytes + bytes ? bytesMax : undefined,
    };
  }

  review(user: User, bytes: number, keysOf: () => readonly string[]): Promise<void> | undefined {
    const account = this.ledger.of(user.id);
    const lacksBytes = account.bytes + bytes > this.#bytesMax(user);
    if (!lacksBytes && account.groups < groupsMax(user)) return undefined;
    const mayBeRefused = keysOf().some((key) => lacksBytes || !account.shares.has(key));
    return mayBeRefused ? this.#reviews.review(account, lacksBytes) : undefined;
  }

  /** Recounts a share by what is left of the account's writes, and by the exact size of its group. Returns the number of bytes that were encoded for that. */
  #measure(account: Account, key: string): number {
    const engine = this.#driver.core.groups.get(key)?.engine;
    if (engine?.hasUnknownType === true) return 0;
    let encoded = 0;
    if (engine !== undefined) this.#environment.guard.sizes.measure(engine, (bytes) => (encoded = bytes));
    const [share = 0, authorship] = [account.shares.get(key), account.authorships.get(key)];
    if (engine !== undefined && authorship !== undefined && showsAuthors(engine)) {
      const { bytesMin, bytesMax, keys } = findRemains(engine, authorship);
      account.add(key, Math.max(GROUP_BYTES + bytesMin, Math.min(share, GROUP_BYTES + bytesMax)) - share);
      account.largestKeys.set(key, keys);
      encoded = engine.bytes;
    }
    this.#recount(account, key, true);
    return encoded;
  }

  /** Overwrites and other people's deletions may have made a group smaller than a share of it. */
  #recount(account: Account, key: string, isExact: boolean): void {
    const share = account.shares.get(key);
    if (share === undefined || key.startsWith(" ")) return;
    const { groups } = this.#driver.core;
    const phase = groups.view(key)?.phase;
    if (phase === "deleted" || (phase === undefined && this.#environment.fleet === undefined))
      return account.add(key, -share);
    const engine = phase === "active" ? groups.get(key)?.engine : undefined;
    if (engine === undefined) return;
    // The size lacks writes over HTTP and from editors until they are taken for a commit, which may wait for an earlier one.
    if (GROUP_BYTES + engine.bytes < share) engine.putBack(engine.takeFresh());
    const isMeasured = isExact && engine.bytes < 4 * share;
    let size = engine.bytes;
    if (!isAutomerge(engine.typeName)) size = isMeasured ? this.#environment.guard.sizes.measure(engine) : size;
    else if (isMeasured || GROUP_BYTES + size < share) {
      // The saved document follows a version byte.
      const saved = engine.snapshot()?.body.subarray(1);
      size = saved === undefined ? share : weight(engine.typeName, saved, automergeMemory);
    }
    account.add(key, Math.min(0, GROUP_BYTES + size - share));
  }

  chargeRun(user: User, engine: GroupEngine, run: Run): void {
    if (engine.vector.covers(run.actor, run.lastSeq)) return;
    if (!isAutomerge(engine.typeName)) {
      this.charge(user, engine, run.bytes.length, () => eventsOf(run));
      return this.#attribute(user, engine, idsOfRun(engine, run));
    }
    let bytes = 0;
    for (const { actor, seq, delta } of eventsOf(run))
      if (!engine.vector.covers(actor, seq))
        bytes += weight(engine.typeName, delta, () => deltaMemory(engine.type, delta));
    this.charge(user, engine, bytes);
  }

  /** Call before an update of a document is applied, and the result if it has changed the document. */
  chargeUpdate(user: User, engine: GroupEngine, update: Uint8Array): () => void {
    const ids = idsOfUpdate(engine, update);
    return () => {
      this.charge(user, engine, weight(engine.typeName, update, automergeMemory));
      this.#attribute(user, engine, ids);
    };
  }

  /** The open event is the user's, who has been charged for it. */
  attributeOpen(user: User, engine: GroupEngine): void {
    if (engine.openEvent !== undefined) this.#attribute(user, engine, idsOfEvent(engine, engine.openEvent));
  }

  #attribute(user: User, engine: GroupEngine, ids: readonly IdRange[]): void {
    const account = this.ledger.of(user.id);
    const authorship = account.authorships.get(engine.key);
    if (authorship === undefined) return;
    if (authorship.count > 2 * authorship.siftedCount + SIFT_RANGES + engine.bytes / SIFT_BYTES_PER_RANGE)
      findRemains(engine, authorship);
    for (const range of ids) authorship.add(...range);
    if (authorship.siftedCount > RANGES_MAX) account.setAuthorship(engine.key, undefined);
  }

  /** Above half of the budget, `events` that are not applied yet count with what they add, less what they replace. */
  charge(user: User, engine: GroupEngine, bytes: number, events?: () => Iterable<WrittenEvent>): void {
    const account = this.ledger.of(user.id);
    const authorship = account.authorshipOf(engine.key);
    let added = bytes;
    if (events !== undefined && this.#isMeasured(user, account, engine.key, bytes)) {
      const measure = growthOf(engine, authorship);
      added = 0;
      for (const event of events()) if (!engine.vector.covers(event.actor, event.seq)) added += measure(event);
    }
    const share = account.shares.get(engine.key) ?? 0;
    account.setAuthorship(engine.key, showsAuthors(engine) ? authorship : undefined);
    account.add(engine.key, Math.max(GROUP_BYTES, (share || GROUP_BYTES) + added) - share);
    const unsaved = Math.max(account.unsavedBytes / this.#bytesMax(user), account.unsaved.size / groupsMax(user));
    this.ledger.touch(account, unsaved > UNSAVED_PART);
  }

  deleted(user: User, key: string): void {
    const account = this.ledger.of(user.id);
    account.add(key, -Infinity);
    this.ledger.touch(account, this.#environment.fleet !== undefined);
  }

  /** Whether the heap is short, and much of it is this user's. */
  fillsMemory(user: User): boolean {
    return this.memory.isFilledBy(this.ledger.of(user.id));
  }

  mayRespond(user: User, client: Client, key: string): boolean {
    const group = this.#driver.core.groups.get(key);
    const bytes = group === undefined ? 0 : encodedBytes(group);
    return this.#linkMemory.mayDownload(this.ledger.of(user.id), client, bytes);
  }

  request(user: User): void {
    this.#time.request(user, this.ledger.of(user.id));
  }

  mustWait(user: User): boolean {
    return this.#time.mustWait(user, this.ledger.of(user.id));
  }

  serving(user: User, client: Client): (held: readonly WaitingMessage[]) => void {
    const account = this.ledger.of(user.id);
    // One callback can deliver many frames, and each is to be paid for before the next.
    this.#time.end();
    this.#time.beginTask(user, account);
    return (held) => {
      if (this.#linkMemory.fits(account, client, held)) return;
      const message = `the links of user ${JSON.stringify(user.id)} hold too much memory in open groups and unhandled messages`;
      throw new ReplicationError("LIMIT_EXCEEDED", message);
    };
  }

  /** Charges the time of the running callback, and of the promises that continue it. */
  work(user: User): void {
    this.#time.beginTask(user, this.ledger.of(user.id));
  }

  /** Begins to charge the handling of one message. False if the account has had its share of the time. */
  mayWork(user: User): boolean {
    this.#time.end();
    if (this.mustWait(user)) return false;
    this.request(user);
    this.work(user);
    return true;
  }

  /** Resolves when the account has time for a request. False if too many wait for that already. */
  async turn(user: User): Promise<boolean> {
    const account = await this.ledger.read(user.id);
    const turn = this.#time.waiting(account) < CONNECTIONS_MAX && this.#time.turn(user, account);
    await turn;
    this.work(user);
    return turn !== false;
  }

  /** The size of the largest result that may still be kept. */
  keptRoom(user: User): number {
    const kept = this.ledger.of(user.id).keptBytes(this.#driver.options.now());
    if (user.budget?.keptBytesMax !== undefined) return user.budget.keptBytesMax - kept;
    return Math.max(this.#bytesMax(user) - kept, Math.min(SMALL_RESULT_BYTES, SMALL_RESULTS_BYTES - kept));
  }

  keep(user: User, bytes: number): void {
    const account = this.ledger.of(user.id);
    account.keep(bytes, this.#driver.options.now());
    this.ledger.touch(
      account,
      account.unsavedBytes > UNSAVED_PART * (user.budget?.keptBytesMax ?? this.#bytesMax(user)),
    );
  }

  /** Reviews one account, or the largest ones that this server has in memory. */
  async usage(user: string | undefined, countMax: number, groupsListed: number): Promise<Usage[]> {
    const all = user === undefined ? [...this.ledger.accounts.values()] : await this.ledger.find(user);
    const listed = all.sort(byBytes).slice(0, countMax);
    await this.#reports.reviewAll(listed);
    return listed.sort(byBytes).map((account) => {
      const { id, bytes, groups, connections, watchers } = account;
      const largest = largestShares(account, groupsListed, this.#driver.core.groups);
      const keptBytes = account.keptBytes(this.#driver.options.now());
      return { user: id, bytes, groups, connections, watchers, keptBytes, largest };
    });
  }

  limitsOf(user: User): { bytesMax: number; groupsMax: number } {
    return { bytesMax: this.#bytesMax(user), groupsMax: groupsMax(user) };
  }

  connectionsMax({ budget }: User): number {
    return budget?.connectionsMax ?? CONNECTIONS_MAX;
  }

  /** Counts a client's link for a user. False if it has to wait for another connection to end. */
  link(user: User, peer: PeerId): boolean {
    const account = this.ledger.of(user.id);
    const counted = this.#links.get(peer) ?? new Set();
    if (counted.has(account) || this.#clientOf(peer) === undefined) return true;
    if (account.connections < this.connectionsMax(user)) {
      account.connections++;
      this.#links.set(peer, counted.add(account));
      return true;
    }
    // A recheck or another credential has brought another user, who must not wait with the rights of the former one.
    const clients = clientsOf(this.#driver.core);
    if (clients?.linked.get(peer)?.login.rights[0] !== undefined) clients.drop(peer);
    if (performance.now() - this.#noticedAt < NOTICE_MS) return false;
    this.#noticedAt = performance.now();
    const message = `user ${JSON.stringify(user.id)} has ${account.connections} connections (budget.connectionsMax); further clients wait`;
    this.#driver.notice("LIMIT_EXCEEDED", message, { peer });
    return false;
  }

  /** Call when a link has ended. */
  unlink(peer: PeerId): void {
    if (this.#clientOf(peer) !== undefined) return;
    this.#linkMemory.forget(peer);
    for (const account of this.#links.get(peer) ?? []) account.connections--;
    this.#links.delete(peer);
  }

  #clientOf(peer: PeerId): Client | undefined {
    return clientsOf(this.#driver.core)?.linked.get(peer);
  }
}

/** What a write counts in an account. */
function weight(typeName: string, bytes: Uint8Array, memoryOf: (bytes: Uint8Array) => number): number {
  if (!isAutomerge(typeName)) return bytes.length;
  return Math.max(bytes.length, Math.ceil(Math.min(memoryOf(bytes), room.heap.bytesMax) / MEMORY_PER_BYTE));
}

/** Only built-in types can set a write aside. */
function tooComplex(isFinal: boolean): Lack {
  return {
    cause: isFinal ? "invalid" : "unavailable",
    reason: `${TOO_COMPLEX}; divide it`,
  };
}

function groupsMax({ budget }: User): number {
  return budget?.groupsMax ?? GROUPS_MAX;
}

function byBytes(a: Account, b: Account): number {
  return b.bytes - a.bytes;
}

/** Undefined for a node without users. */
export async function openAccounts(driver: Driver, environment: AccountsEnvironment): Promise<Accounts | undefined> {
  if (driver.options.access === undefined && driver.options.clients === undefined) return undefined;
  const accounts = new Accounts(driver, environment);
  await accounts.ledger.open();
  return accounts;
}
