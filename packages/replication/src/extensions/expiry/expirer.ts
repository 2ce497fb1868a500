// Marks the groups that change, and sweeps each when one of its marks is a lifetime old.
import { type KeyAges, keyAges, mayHaveParts } from "@coppice/crdt";
import { decodeGroupKey, domainOf, formatGroupId } from "@coppice/storage";
import { backoffMs, nextTurn } from "@coppice/storage/basics";
import type { GroupView } from "../../core/directory/group.ts";
import type { Extension } from "../../core/extension.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Role } from "../../node/role.ts";
import { policyOf } from "../../node/settings.ts";
import { DueQueue } from "./due-queue.ts";
import { Marks } from "./marks.ts";
import { Removals } from "./removals.ts";
import type { Site } from "./site.ts";
import { EXPIRING, sweep } from "./sweep.ts";

export const TICK_MS = 200;
/** A lifetime has so many *steps*. A group has at most one mark for each, so sweeps look at each write about that often. */
const STEPS = 32;
/** A group that keeps changing stores its marks this often, or once in a step if that is shorter. */
const MARK_MS = 10_000;
/** Each member waits this long, and one step, for each member before it. From `RANK_MAX` on they wait equally long. */
const STANDBY_MS = 1000;
const RANK_MAX = 3;
const SWEEPS_MAX = 16;
/** A failed sweep is repeated after a growing pause, and reported once it has failed for about half a minute. */
const RETRY_MS = 1000;
const RETRY_MS_MAX = 10_000;
const FAILURES_NOTICED = 6;
const NOTICE_MS = 600_000;
const SLICE_GROUPS = 2000;

export class Expirer {
  readonly #role: Role;
  readonly #site: Site;
  readonly #prefixes: readonly string[];
  /** By group key. Each of these groups is either in `#due`, once, or is being swept. */
  readonly #marks = new Map<string, Marks>();
  readonly #due = new DueQueue();
  /** The groups of which earlier runs have removed every key, until they were compared with their marks. */
  readonly #finished = new Map<string, Marks>();
  readonly #changed = new Set<string>();
  readonly #removals = new WeakMap<Marks, Removals>();
  readonly #failures = new Map<string, number>();
  readonly #noticedAt = new Map<string, number>();
  readonly #extension: Extension = { dropped: (engine, run) => this.#removalsOf(engine)?.readDropped(run) };
  #sweeps = 0;
  #isRunning = false;

  /** @param prefixes what the keys of all groups with a lifetime begin with */
  constructor(role: Role, site: Site, prefixes: readonly string[]) {
    this.#role = role;
    this.#site = site;
    this.#prefixes = prefixes;
  }

  /** Loads no group. */
  async start(): Promise<void> {
    const { table, groups, extensions } = this.#role.driver.core;
    for await (const page of this.#site.open()) {
      for (const [key, marks] of page) {
        if (marks === undefined || this.#lifetimeOf(key) === undefined) this.#site.save(key, undefined);
        else if (marks.oldestAt === undefined) this.#finished.set(key, marks);
        else this.#schedule(key, marks);
      }
    }
    table.changeListeners.add(this.#noteChange);
    extensions.push(this.#extension);
    let count = 0;
    for (const { key } of groups.views()) {
      this.#noteChange(key);
      if (++count % SLICE_GROUPS === 0) await nextTurn();
    }
    this.#isRunning = true;
  }

  /** Marks the last changes, so that their lifetimes do not begin with the next start. */
  stop(): void {
    const { table, extensions } = this.#role.driver.core;
    table.changeListeners.delete(this.#noteChange);
    extensions.splice(extensions.indexOf(this.#extension), 1);
    if (this.#isRunning) for (const key of this.#changed) this.#mark(key, 0);
    this.#isRunning = false;
  }

  readonly #noteChange = (key: string): void => {
    if (this.#prefixes.some((prefix) => key.startsWith(prefix))) this.#changed.add(key);
  };

  /** Undefined if no removal can matter: the values have no parts, or no key has an age yet. */
  #removalsOf(group: Pick<GroupView, "key" | "epoch" | "typeName" | "vector">): Removals | undefined {
    const marks = this.#marks.get(group.key);
    if (marks?.epoch !== group.epoch || group.typeName === "lwwmap" || marks.describes(group)) return undefined;
    const removals = this.#removals.get(marks) ?? new Removals(marks.versionAt(Infinity), marks.hasParts ?? true);
    this.#removals.set(marks, removals);
    return removals;
  }

  /** False while the group has to be loaded for that, as after a crash, or after a write at another server of a fleet. */
  #readRemovals(view: GroupView, removals: Removals): boolean {
    if (view.engine !== undefined) removals.read(view.engine);
    if (removals.hasRead(view.vector)) return true;
    const { core } = this.#role.driver;
    const group = core.groups.get(view.key);
    if (group?.phase === "stored" && group.failure === undefined) core.table.load(group, undefined, false);
    if (group?.failure === undefined) return false;
    removals.isIncomplete = true;
    return true;
  }

  /** Call every `TICK_MS`. */
  async tick(): Promise<void> {
    let count = 0;
    for (const key of Array.from(this.#changed)) {
      if (this.#isRunning) this.#mark(key, MARK_MS);
      if (++count % SLICE_GROUPS === 0) await nextTurn();
    }
    this.#sweepDue();
  }

  #lifetimeOf(key: string): number | undefined {
    return policyOf(this.#role.driver.options, domainOf(decodeGroupKey(key)), key).expireAfterMs;
  }

  /** A group stays in `#changed` while its latest mark is younger than `intervalMs`. */
  #mark(key: string, intervalMs: number): void {
    const [lifetimeMs, former] = [this.#lifetimeOf(key), this.#marks.get(key)];
    if (lifetimeMs === undefined) return void this.#changed.delete(key);
    const [group, finished] = [this.#role.driver.core.groups.view(key), this.#finished.get(key)];
    const removals = group && this.#removalsOf(group);
    if (group !== undefined && removals !== undefined && !this.#readRemovals(group, removals)) return;
    const [at, stepMs] = [this.#site.latest(), lifetimeMs / STEPS];
    if (at === undefined) return;
    if (removals?.isIncomplete === true) former?.postpone(at);
    else if (at - (former?.latestAt ?? -Infinity) < Math.min(intervalMs, stepMs)) return;
    this.#changed.delete(key);
    this.#finished.delete(key);
    if (group === undefined || group.isEmpty) return finished && this.#site.save(key, undefined);
    if (!EXPIRING.has(group.typeName)) {
      const reason = `it is of type ${group.typeName}, and only maps and tables without encryption expire; use another domain for it`;
      return this.#notice(key, group.typeName, reason);
    }
    if (finished?.describes(group) === true) return;
    const marks = former?.epoch === group.epoch ? former : new Marks(group.epoch);
    // A key that is gone, or has a new part, needs no entry.
    const ages = removals && group.engine && keyAges(group.engine.type, group.engine.state, marks.versionAt(Infinity));
    const shrunk = new Set([...(removals?.keys ?? [])].filter((each) => ages?.isOld(each) !== false));
    this.#removals.delete(marks);
    if (group.engine !== undefined)
      marks.hasParts ||= Boolean(removals?.keys.size) || mayHaveParts(group.engine.type, group.engine.state);
    if (!marks.add(group.vector, at, stepMs, shrunk)) return;
    this.#site.save(key, marks);
    if (former === undefined) this.#schedule(key, marks);
    else this.#marks.set(key, marks);
  }

  #schedule(key: string, marks: Marks, notBefore: number = -Infinity): void {
    if (marks.oldestAt === undefined) return void this.#marks.delete(key);
    this.#marks.set(key, marks);
    this.#due.add(key, Math.max(notBefore, marks.oldestAt + (this.#lifetimeOf(key) as number)));
  }

  #sweepDue(): void {
    while (this.#isRunning && this.#sweeps < SWEEPS_MAX) {
      const key = this.#due.take(this.#site.now());
      if (key === undefined) return;
      void this.#attend(key);
    }
  }

  async #attend(key: string): Promise<void> {
    this.#sweeps++;
    let notBefore: number | undefined;
    try {
      notBefore = await this.#sweepInTurn(key);
      this.#failures.delete(key);
    } catch (error) {
      const failures = this.#failures.get(key) ?? 0;
      this.#failures.set(key, failures + 1);
      notBefore = this.#site.now() + backoffMs(failures, RETRY_MS, RETRY_MS_MAX);
      if (failures >= FAILURES_NOTICED) this.#notice(key, "", (error as Error).message);
    }
    this.#schedule(key, this.#marks.get(key) as Marks, notBefore);
    await nextTurn();
    this.#sweeps--;
    this.#sweepDue();
  }

  /** Resolves to the time of this node's turn, if that has not come yet. */
  async #sweepInTurn(key: string): Promise<number | undefined> {
    const { groups } = this.#role.driver.core;
    if (!groups.has(key)) await this.#site.find?.(key);
    const [group, marks] = [groups.view(key), this.#marks.get(key) as Marks];
    if (group?.epoch !== marks.epoch || !EXPIRING.has(group.typeName)) {
      marks.dropUntil(Infinity);
      this.#site.save(key, undefined);
      return undefined;
    }
    const ageMs = this.#ageAtTurn(group);
    const [cutoff, oldestAt = 0] = [this.#site.now() - ageMs, marks.oldestAt];
    if (oldestAt > cutoff) return oldestAt + ageMs;
    const emptyAt = await sweep(this.#role, this.#site, group, (engine) => this.#ages(engine, marks, cutoff));
    marks.dropUntil(cutoff);
    if (!this.#isRunning || this.#marks.get(key) !== marks) return undefined;
    // Otherwise the removals would get a mark, and the empty group would be loaded once more.
    const swept = groups.view(key);
    if (swept?.epoch === marks.epoch && emptyAt?.equals(swept.vector) === true) {
      marks.finish(emptyAt);
      this.#changed.delete(key);
    }
    this.#site.save(key, marks);
    return undefined;
  }

  /** Also considers the events that have no mark yet. */
  #ages(engine: GroupEngine, marks: Marks, cutoff: number): KeyAges | undefined {
    const removals = this.#removalsOf(engine);
    removals?.read(engine);
    if (removals?.isIncomplete === true) {
      this.#changed.add(engine.key);
      throw new Error("this node is still catching up with the group");
    }
    const [ages, refreshed] = [
      keyAges(engine.type, engine.state, marks.versionAt(cutoff)),
      marks.refreshedAfter(cutoff),
    ];
    return ages && { ...ages, isOld: (key) => ages.isOld(key) && !refreshed.has(key) && !removals?.keys.has(key) };
  }

  #ageAtTurn(group: GroupView): number {
    const lifetimeMs = this.#lifetimeOf(group.key) as number;
    return lifetimeMs + Math.min(RANK_MAX, this.#site.rank(group)) * (lifetimeMs / STEPS + STANDBY_MS);
  }

  /** A domain may have many groups with the same trouble, so each kind of it is reported once in a while. */
  #notice(key: string, kind: string, reason: string): void {
    const group = decodeGroupKey(key);
    const subject = `${kind} ${domainOf(group)}`;
    if (performance.now() - (this.#noticedAt.get(subject) ?? -Infinity) < NOTICE_MS || !this.#isRunning) return;
    this.#noticedAt.set(subject, performance.now());
    this.#role.driver.notice("NOT_EXPIRING", `group ${formatGroupId(group)} does not expire: ${reason}`, { group });
  }
}
