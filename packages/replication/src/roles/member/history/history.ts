// The public face of a member's history: it checks arguments, and passes them on.
import type { AnyCrdtType, ValueOf } from "@coppice/crdt";
import { type GroupId, encodeGroupId, formatGroupId } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import {
  type OptionNames,
  type SignalOptions,
  checkNames,
  checkSignal,
  invalid,
} from "../../../basics/option-checks.ts";
import { selectionOf } from "../../../core/directory/selections.ts";
import { ReplicationError } from "../../../error.ts";
import type { BaseNode } from "../../../node/base-node.ts";
import { known } from "../../../node/groups.ts";
import { checkType } from "../../../node/settings.ts";
import type {
  Author,
  ChangesOptions,
  ErasureReport,
  HistoryChange,
  Moment,
  ReadAtOptions,
  RevertOptions,
  RevertedGroup,
} from "./api.ts";
import { ChangeListing, type ChangesEnvironment } from "./changes.ts";
import type { Call } from "./exchange.ts";
import { exists, timeText } from "./past.ts";
import { type PastNodeEnvironment, pastNode } from "./past-node.ts";
import { Revert, type RevertEnvironment } from "./revert.ts";

const CHANGES: OptionNames<ChangesOptions> = { from: true, to: true, limit: true, signal: true };
const READ: OptionNames<ReadAtOptions> = { at: true, type: true, signal: true };
const REVERT: OptionNames<RevertOptions> = {
  from: true,
  to: true,
  dryRun: true,
  replace: true,
  skipRefused: true,
  type: true,
  onProgress: true,
  signal: true,
};
/** The year 2001 in milliseconds. A time in seconds is below it for thousands of years, and would take back everything. */
const TIME_MIN = 1e12;

/** @internal */
export interface Keeper extends ChangesEnvironment, PastNodeEnvironment, RevertEnvironment {
  inTurn<Result>(revert: () => Promise<Result>): Promise<Result>;
  erase(selections: readonly string[], signal: AbortSignal | undefined): Promise<ErasureReport>;
}

/**
 * What a member has kept of its groups' past (*preview*); see `Node.history`. Where a method takes an id, a tuple also covers the
 * groups below it, and `[]` covers all. Each rejects with `INVALID_OPTIONS`, `INVALID_GROUP_ID`, `UNKNOWN_GROUP`, `MEMORY_SHORT` or `CLOSED`, and on
 * abort with the signal's reason.
 */
export class History {
  readonly #keeper: Keeper;
  readonly #author: Author;

  /** @internal */
  constructor(keeper: Keeper, author: Author = {}) {
    this.#keeper = keeper;
    this.#author = author;
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "History";
  }

  /**
   * Lists changes, the latest first. A page may have fewer than `limit`, and only an empty one is the last. For the next page, pass
   * the last change's `to`, minus one, as `to`.
   */
  async changes(id: GroupId = [], options: ChangesOptions = {}): Promise<readonly HistoryChange[]> {
    checkNames("changes", options, CHANGES);
    const { limit = 50, signal } = options;
    if (!Number.isSafeInteger(limit) || limit < 1) throw invalid("limit must be a positive integer");
    const from = options.from === undefined ? -Infinity : timeOf("from", options.from);
    const to = options.to === undefined ? Infinity : timeOf("to", options.to);
    const selection = await this.#begin(id, signal);
    return await new ChangeListing(this.#keeper, { from, to, limit }, { signal, silent: new Set() }).list(selection);
  }

  /**
   * Resolves to the value that one group had at a time. Rejects with `OUT_OF_REACH` if this member cannot know it, and names the
   * nearest times; with `UNKNOWN_GROUP` or `GROUP_DELETED` if the group did not exist then; and with `TYPE_CONFLICT`,
   * `UNKNOWN_TYPE` or `NO_KEY`.
   */
  async read<Type extends AnyCrdtType>(id: GroupId, options: ReadAtOptions<Type>): Promise<ValueOf<Type>> {
    checkNames("read", options, READ);
    const [at, { signal }, key] = [timeOf("at", options.at), options, encodeGroupId(id)];
    if (options.type !== undefined) checkType(options.type);
    await this.#begin(id, signal);
    const { past, driver } = this.#keeper;
    const group = known(driver, id);
    const call: Call = { signal, silent: new Set() };
    const point = await past.pointAt(id, await past.timeline(id, call), at, call);
    const subject = `group ${formatGroupId(id)}`;
    if (!exists(point)) {
      const [code, what] =
        point.epoch > 1 || point.isDeleted
          ? (["GROUP_DELETED", "was deleted"] as const)
          : (["UNKNOWN_GROUP", "did not exist yet"] as const);
      throw new ReplicationError(code, `${subject} ${what} at ${timeText(at)}; its changes show when it existed`);
    }
    const opened = point.type === "sealed" ? driver.core.table.typeOf(group, point.type) : undefined;
    const type = options.type?.forGroup?.(key) ?? options.type ?? opened ?? past.typeOf(point.type);
    if (type === undefined)
      throw new ReplicationError("UNKNOWN_TYPE", `${subject} was of type ${point.type}; pass it as the option type`);
    if (type.name !== point.type)
      throw new ReplicationError("TYPE_CONFLICT", `${subject} was of type ${point.type}, not ${type.name}`);
    const { state } = await past.stateOf(id, point, type.encryption?.keyless ?? type, signal);
    type.encryption?.unlock(state, { isShared: false, allowsLocked: false });
    return type.value(state) as ValueOf<Type>;
  }

  /**
   * Takes back the changes of a span of time with ordinary writes, and resolves to the outcome for each group that may have changed.
   * With `to` it *undoes* that span, and keeps later writes. Without `to` it *goes back* to the moment before `from`. Both bring
   * back a group that was deleted in the span. An interrupted call can be repeated.
   *
   * Rejects with `REVERT_REFUSED`, before it writes anything, if a group cannot be reverted exactly; and as a write does.
   */
  async revert(id: GroupId, options: RevertOptions): Promise<readonly RevertedGroup[]> {
    checkNames("revert", options, REVERT);
    const [from, to] = [timeOf("from", options.from), options.to === undefined ? undefined : timeOf("to", options.to)];
    for (const name of ["dryRun", "replace", "skipRefused"] as const)
      if (typeof (options[name] ?? false) !== "boolean") throw invalid(`${name} must be true or false`);
    if (options.type !== undefined) checkType(options.type);
    if (to !== undefined && to < from)
      throw invalid(`to (${timeText(to)}) must not be before from (${timeText(from)})`);
    if (to !== undefined && options.replace === true)
      throw invalid("replace drops all later writes, so it cannot be combined with to");
    const selection = await this.#begin(id, options.signal);
    if (id.length > 0 && this.#keeper.driver.core.groups.nextKey(selection, "") === undefined)
      known(this.#keeper.driver, id);
    return await this.#keeper.inTurn(() =>
      new Revert(this.#keeper, { ...options, from, to, author: this.#author }).run(id, selection),
    );
  }

  /**
   * Removes the history of groups from every member, also from one that returns later. The present values stay. It resolves when
   * this member has erased it, and the connected ones have confirmed that or ten seconds have passed. Rejects with `STORAGE_FAILED`.
   */
  async erase(id: GroupId, options: SignalOptions = {}): Promise<ErasureReport> {
    const signal = checkSignal("erase", options);
    return await this.#keeper.erase([await this.#begin(id, signal)], signal);
  }

  /** @internal A node that has the groups of an id as they were at a time, and takes no writes. The caller closes it. */
  async nodeAt(id: GroupId, at: Moment, signal: AbortSignal | undefined): Promise<BaseNode> {
    const time = timeOf("at", at);
    return await pastNode(this.#keeper, await this.#begin(id, signal), time, { signal, silent: new Set() });
  }

  /** Returns the selection of an id, once the storage has all changes so far. */
  async #begin(id: GroupId, signal: AbortSignal | undefined): Promise<string> {
    const { driver } = this.#keeper;
    driver.checkOpen();
    checkAborted(signal);
    const selection = Array.isArray(id) && id.length === 0 ? "" : selectionOf(id);
    await driver.unlisted?.settled();
    await driver.committed();
    const { groups } = driver.core;
    if (typeof id === "string" && !groups.has(selection) && groups.nextKey(selectionOf([id]), "") !== undefined) {
      const remedy = `for the groups below it, pass the tuple ${JSON.stringify([id])}, which is ${formatGroupId([id])} as text`;
      throw new ReplicationError("UNKNOWN_GROUP", `there is no group ${formatGroupId(id)}; ${remedy}`);
    }
    return selection;
  }
}

function timeOf(name: string, moment: Moment): number {
  const time = typeof moment === "object" ? Number(moment) : moment;
  if (typeof time === "number" && time >= TIME_MIN && time <= 8 * TIME_MIN) return Math.floor(time);
  throw invalid(`${name} must be a Date or Unix milliseconds, such as Date.now() - 600_000, not ${String(moment)}`);
}
