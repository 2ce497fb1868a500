// A tab's side of one group that it has open.
import { type Dot, VersionVector } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import { asProvisional } from "../../clients/rebase/provisional-engine.ts";
import type { ProvisionalWrites } from "../../clients/rebase/provisional-writes.ts";
import type { Group } from "../../core/directory/group.ts";
import { Run } from "../../core/events/run.ts";
import { chainRuns } from "../../core/events/upcoming.ts";
import type { StateTransfer } from "../../core/group/changes.ts";
import { HeldWrites, writeNumber } from "../../clients/common/write-ids.ts";
import { type Outcome, deletedIn } from "../../clients/rebase/write-notes.ts";
import type { Level } from "../../core/wire/messages.ts";
import type { Driver } from "../../node/driver.ts";
import { Watchers } from "../../basics/watchers.ts";
import type { PeerId } from "../../transport.ts";
import type { HolderLink } from "./holder-link.ts";
import type { Copy, Update } from "./messages.ts";
import { type FormerCopy, Reset } from "./reset.ts";
import { placesIn } from "./write-order.ts";

/** What a copy needs of its `TabDriver`. */
type CopyDriver = Driver & { readonly provisional: ProvisionalWrites; resets: number };

export class GroupCopy {
  declare readonly group: Group;
  /** This tab among the origins of presence and broadcasts: `NODE/TAB`. */
  declare readonly origin: string;
  readonly presenceWatchers: Watchers<() => void> = new Watchers();
  readonly broadcastWatchers: Watchers<(message: Uint8Array, origin: PeerId) => void> = new Watchers();
  readonly accessWatchers: Watchers<(level: Level) => void> = new Watchers();
  /** The writes that wait for the server. The holder never hears of those that this tab's own rebase omits. */
  readonly awaited: Map<(outcome: Outcome) => void, Dot> = new Map();
  /** Own runs that no holder has stored yet. */
  outbox: Run[] = [];
  /** Calls under way that need the subscription. */
  calls = 0;
  /** See `Update.resets`. */
  resets = 0;
  /** A reset that the holder could not store, and the updates after it. They are void under the next holder. */
  postponed: Update[] = [];
  readonly #driver: CopyDriver;
  readonly #link: HolderLink;
  /** What the holder is known to have; undefined until the group is loaded. */
  #held: VersionVector | undefined;
  /** Runs of the last rebase that are not in the outbox yet, by actor and last sequence number. */
  #rebased = new Set<string>();
  /**
   * The runs of all tabs that this copy shows, and that the server may still refuse. A rebase needs them, and a holder no longer
   * has those that it or an earlier one has set aside.
   */
  #unconfirmed: Run[] = [];
  /** See {@link settleEnded}. */
  readonly #ended: (() => void)[] = [];
  /** States that this tab has set aside, and that no holder has stored yet. */
  #unstoredStates = 0;
  /** By what follows {@link origin}. */
  readonly #ownPresence = new Map<string, Uint8Array>();
  #presence: ReadonlyMap<PeerId, Uint8Array> = new Map();

  constructor(group: Group, driver: CopyDriver, link: HolderLink) {
    this.group = group;
    this.origin = `${driver.id}/${link.tab}`;
    this.#driver = driver;
    this.#link = link;
  }

  get isSubscribed(): boolean {
    return this.#held !== undefined;
  }

  get level(): Level | undefined {
    return this.#driver.core.levels.entries.get(this.group.key)?.level;
  }

  get hasUnstored(): boolean {
    return this.#hasUnstoredRuns || this.#unstoredStates > 0;
  }

  get #hasUnstoredRuns(): boolean {
    return this.outbox.length + this.#rebased.size > 0 || this.group.engine?.incarnation.hasUnpublished === true;
  }

  /** The outbox, and the own runs that still wait for a commit. */
  unstoredRuns(): readonly Run[] {
    const { engine } = this.group;
    const fresh = engine?.takeFresh() ?? [];
    engine?.putBack(fresh);
    return [...this.outbox, ...fresh.flatMap(({ run, source }) => (source === undefined ? run : []))];
  }

  /** What the holder needs to know of the loaded group. */
  describe(runs: readonly Run[] = this.outbox): Copy {
    const { id, typeName: type, epoch, vector, engine } = this.group;
    // Loading can make events: Yjs tidies up.
    this.#held ??= new VersionVector([...vector].filter(([actor]) => actor !== engine?.incarnation.issuer));
    return {
      id,
      type,
      epoch,
      vector: this.#held,
      runs: runs.map(({ bytes }) => bytes),
      places: placesIn(this.#driver.provisional.sequence, this.group.key, runs),
      isAltered: this.#mustBeReset(),
      resets: this.resets,
    };
  }

  #mustBeReset(): boolean {
    const { level, isAltered = false } = this.#driver.core.levels.entries.get(this.group.key) ?? {};
    return isAltered && level !== "read" && level !== "none";
  }

  /** At a reset this tab gives up its writes and settles their promises. With such writes, it waits until the reset is stored. */
  receive(update: Update, isUnstored: boolean | undefined): void {
    const { postponed } = this;
    const last = postponed.at(-1);
    if (!last && !(isUnstored && update.isReset && (this.hasUnstored || this.awaited.size > 0)))
      return this.#apply(update);
    // Moving cursors must not fill the memory.
    if (last && !last.isReset && !last.state && last.runs.length === 0) postponed.pop();
    postponed.push({ ...update, presence: update.presence ?? last?.presence });
  }

  catchUp(): void {
    for (const update of this.postponed.splice(0)) this.#apply(update);
  }

  #apply(update: Update): void {
    const { group, level: former } = this;
    const { vector, frontier, time, level } = update;
    const state = update.state && { ...update.state, vector, frontier, time };
    group.engine?.settleType();
    this.#driver.core.levels.set(group.key, level);
    this.resets = update.resets;
    if (update.isReset) this.#reset(update, state);
    else if (state !== undefined) group.engine?.joinState(state, state.decoded);
    const engine = asProvisional(group.engine);
    for (const run of chainRuns(decodeAll(update.runs))) {
      engine?.receive(run, "holder", false);
      if (engine?.incarnation.isOwn(run.actor)) this.#unconfirmed.push(run);
    }
    this.show(update.unconfirmed);
    this.#held = vector;
    // The holder cannot speak of writes that it has not got yet.
    const own = vector.includes(group.vector) ? undefined : engine?.unconfirmedFrom;
    const from = own ? Math.min(own, update.unconfirmedFrom ?? own) : update.unconfirmedFrom;
    if (engine !== undefined) engine.unconfirmedInTab = from;
    const oldest = this.#unconfirmed.findIndex((run) => run.timeOf(run.count - 1) >= (from ?? Infinity));
    this.#unconfirmed.splice(0, oldest < 0 ? Infinity : oldest);
    group.isCompared = update.isCompared;
    if (level !== undefined && level !== former) {
      if (this.#mustBeReset()) this.#link.post("write", [[this.describe()], []]);
      this.#tell(this.accessWatchers, level);
    }
    this.#presence = update.presence ?? this.#presence;
    // First, or the last move of a cursor would bring it back after its editor has left presence.
    for (const [message, origin] of update.broadcasts) this.#tell(this.broadcastWatchers, message, origin);
    if (update.presence !== undefined) this.#tell(this.presenceWatchers);
  }

  /** Takes the holder's list of the unconfirmed runs. */
  show(unconfirmed: readonly Uint8Array[] | undefined): void {
    if (unconfirmed) this.#unconfirmed = [...decodeAll(unconfirmed), ...this.outbox];
  }

  /** Takes the holder's state in place of this copy. `Reset` decides about the writes that the holder has not stored. */
  #reset(update: Update, state: StateTransfer | undefined): void {
    const { group } = this;
    const { epoch } = group;
    const { core, provisional } = this.#driver;
    this.#driver.resets++;
    const reset = new Reset(provisional, this.#giveUp(), update, state);
    const { rebase, movesAside, writes } = reset;
    this.outbox = [];
    this.#rebased = new Set(rebase?.runs.map(({ actor, lastSeq }) => actor + lastSeq));
    if (update.epoch !== epoch) this.#ownPresence.clear();

    const keepsEdits = this.#mustBeReset() || (update.rebase?.keepsEdits ?? update.level === "read");
    core.levels.setAltered(group.key, false);
    if (movesAside) void this.#awaitState();
    provisional.replace(group, update, {
      serial: update.rebase?.serial,
      state,
      rebase,
      movesAside,
      writes,
      keepsEdits,
      tellsWatchers: update.level !== "none",
    });

    if (reset.knowsOutcomes) this.#settle(update, epoch, reset);
    if (!movesAside) return;
    const message = `group ${formatGroupId(group.id)} was deleted or replaced while this tab wrote to it; that state is in node.listSetAside()`;
    this.#driver.notice("SET_ASIDE", message, { group: group.id });
  }

  /** Describes this copy, and keeps its newest runs from the next commit: the holder accepts none from before a reset. */
  #giveUp(): FormerCopy {
    const { group } = this;
    const former = {
      group,
      lastWrite: group.engine?.issued,
      hasUnstored: this.#hasUnstoredRuns,
      unstored: this.unstoredRuns(),
      unconfirmed: this.#unconfirmed,
      atHolder: this.#held,
    };
    group.engine?.takeFresh();
    return former;
  }

  /** Settles the promises that the holder cannot, after a reset from `epoch`. */
  #settle(update: Update, epoch: number, { taken: held, givenUp }: Reset): void {
    const { group } = this;
    held.merge(group.vector);
    const told = new Map(update.rebase?.notes);
    const { notes } = this.#driver.provisional;
    for (const [settle, event] of this.awaited) {
      // The server may refuse the deletion and have the write, which any holder learns.
      if (deletedIn(told, event)) continue;
      const number = writeNumber(event);
      // The state of a forbidden group is empty, so only the holder can tell which of its writes the server has.
      const outcome = notes.outcomeOf(group, event, new HeldWrites(held));
      const isGivenUp = givenUp.some((each) => writeNumber(each) === number);
      if (isGivenUp || (epoch === update.epoch && (outcome || update.level !== "none"))) settle(outcome);
      // The promise of a needless part follows this client's own deletion.
      else if (epoch !== update.epoch && !told.get(number)?.isNeedless)
        this.#ended.push(() => settle(notes.outcomeOf(group, event)));
    }
    if (update.rebase?.isFirst) this.settleEnded();
  }

  /** A new holder would take the awaited writes of an ended epoch for ones that are still on their way. */
  settleEnded(): void {
    for (const settle of this.#ended.splice(0)) settle();
  }

  async #awaitState(): Promise<void> {
    this.#unstoredStates++;
    await this.#driver.committed();
    this.#unstoredStates--;
    this.#driver.tellTick();
  }

  /** Takes the runs that this tab has made from those of a commit. */
  committed(runs: readonly Run[]): void {
    const issuer = this.group.engine?.incarnation.issuer;
    for (const run of runs)
      if (this.#rebased.delete(run.actor + run.lastSeq) || run.actor === issuer) {
        this.outbox.push(run);
        this.#unconfirmed.push(run);
      }
  }

  presence(): ReadonlyMap<PeerId, Uint8Array> {
    const own = [...this.#ownPresence].map(([suffix, state]) => [this.origin + suffix, state] as const);
    return new Map([...own, ...[...this.#presence].filter(([origin]) => !origin.startsWith(this.origin))]);
  }

  setPresence(state: Uint8Array | undefined, user: string | undefined): void {
    const suffix = user === undefined ? "" : `/${user}`;
    if (state === undefined) this.#ownPresence.delete(suffix);
    else this.#ownPresence.set(suffix, state);
    this.#link.post("presence", [this.group.key, this.#link.tab + suffix, state]);
    this.#tell(this.presenceWatchers);
  }

  /** For a new holder. */
  repeatPresence(): void {
    for (const [suffix, state] of this.#ownPresence)
      this.#link.post("presence", [this.group.key, this.#link.tab + suffix, state]);
  }

  #tell<Args extends unknown[]>(watchers: Iterable<(...args: Args) => void>, ...args: Args): void {
    for (const watcher of watchers) this.#driver.subscriptions.guard(this.group, () => watcher(...args));
  }
}

function decodeAll(runs: readonly Uint8Array[]): Run[] {
  return runs.map((bytes) => Run.decode(bytes));
}
