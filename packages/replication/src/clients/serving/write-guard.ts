// Applies an application's checks and the size limit to the writes of users, whichever way they reach this member.
import {
  type Actor,
  CrdtError,
  type Dot,
  type Stamp,
  type Trial,
  type TrialOutcome,
  type TrialSubject,
} from "@coppice/crdt";
import { type GroupId, formatGroupId } from "@coppice/storage";
import type { Group } from "../../core/directory/group.ts";
import { selectionOf } from "../../core/directory/selections.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { Bucket } from "../../core/peers/peer-meter.ts";
import {
  type Check,
  type CheckedEntry,
  type UserWrite,
  type ValuesAfter,
  reasonOf,
} from "../access/permissions/check.ts";
import type { Preview } from "../access/permissions/previews.ts";
import { eventsOfAll } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import type { Budgets } from "./budgets.ts";
import { GroupSizes, isBuiltIn } from "./group-sizes.ts";
import { RefusalLog } from "./refusal-log.ts";
import { TappedKeys } from "../access/permissions/tapped-keys.ts";
import type { User } from "../access/permissions/rules.ts";
import { CHECKED_TYPE, CHECK_THREW, GROUP_FULL, UNKNOWN_TYPE } from "../common/refusal-reasons.ts";

export interface WriteGuardEnvironment {
  readonly checks: readonly Check[];
  readonly groupBytesMax: number;
  /** Reports a write once its last event is stored. Undefined if the application does not listen. */
  readonly wrote: ((group: Group, write: UserWrite, event?: Dot) => void) | undefined;
  /** Tells the application's subscribers what has changed in a group, without waiting for the end of the tick. */
  tell?(group: Group): void;
  readonly preview?: Preview;
  /** The wall clock, in Unix milliseconds. */
  now(): number;
  notice(code: string, message: string, group: GroupId): void;
}

export interface Objection {
  /** The heap has no room at present. */
  readonly isMemoryShort?: boolean;
  /** `invalid`: the writer rolls back. `unavailable`: it keeps the write. `failed`: a check has thrown. */
  readonly cause: "invalid" | "unavailable" | "failed";
  readonly reason: string;
  /** The key of the map entry or row that a check has refused. */
  readonly entry?: string;
  /** The size limit, if that is the reason and the writer keeps the write. */
  readonly bytesMax?: number | undefined;
}

export interface WrittenEvent extends Stamp {
  readonly delta: Uint8Array;
}

/** Judges consecutive events of one user, each as if the earlier ones were applied. */
export interface Hearing {
  judge(event: WrittenEvent, isIntentOnly?: boolean): Objection | undefined;
  /** What each check has seen of the last event. */
  readonly outcomes: readonly TrialOutcome[];
  /** Whether a verdict has depended on other keys than those of its event. */
  hasReadOthers: boolean;
}

/** How often a check may throw for one write before that counts as a refusal. */
export const ATTEMPTS_MAX = 3;
const NOTICES_BURST = 20;
/** The user does not see what was thrown, which may reveal the server's internals. */
const FAILED: Objection = { cause: "failed", reason: CHECK_THREW };

export class WriteGuard {
  /** For the dashboard. */
  readonly refusals: RefusalLog = new RefusalLog();
  declare readonly sizes: GroupSizes;
  declare budgets: Budgets | undefined;
  /** Notes the users of writes for the history. */
  declare authors:
    | {
        record<Result>(author: { user: string }, group: Group, write: () => Result, actor?: Actor): Result;
        deleted(group: Group, epoch: number, author: { user: string }): void;
      }
    | undefined;
  readonly #environment: WriteGuardEnvironment;
  readonly #checks: readonly (readonly [selection: string, check: Check])[];
  readonly #notices = new Bucket(1 / 1000, NOTICES_BURST);
  /** Groups with subscribers that users have written since the last check. */
  readonly #untold = new Set<Group>();
  /** The version at which the checks have accepted a deletion. */
  readonly #deletable = new WeakMap<GroupEngine, number>();
  /** By the type of a table; see the constructor of `Trial`. */
  readonly #previewed = new WeakMap<object, TrialSubject>();

  constructor(environment: WriteGuardEnvironment) {
    this.#environment = environment;
    this.#checks = environment.checks.map((check) => [selectionOf(check.below), check]);
    this.sizes = new GroupSizes(environment.groupBytesMax);
  }

  /** Whether a check covers a group. */
  covers(key: string): boolean {
    return this.#checks.some(([selection]) => key.startsWith(selection));
  }

  #covering(key: string): Check[] {
    return this.#checks.filter(([selection]) => key.startsWith(selection)).map(([, check]) => check);
  }

  /**
   * Brings the application's tables up to date before a write to a group is checked, since a check may read them. Their
   * subscribers may change or delete any group.
   */
  showAccepted(key: string, group: Group | undefined): void {
    if (!this.covers(key)) return;
    if (group !== undefined && group.watchers > 0) this.#environment.tell?.(group);
    for (const each of this.#untold) {
      // It stays, because a set that is emptied for each event allocates each time.
      if (each === group) continue;
      this.#untold.delete(each);
      this.#environment.tell?.(each);
    }
  }

  /** Shows runs that are not applied yet in the application's tables; see {@link Preview}. */
  preview(
    { id, state, vector, typeName, hasUnknownType }: GroupEngine,
    runs: readonly Run[],
    restores: (() => void)[],
  ): void {
    // See `Check.Trial`. Without a check, nothing reads the tables.
    const check = this.#checks[0]?.[1];
    if (check === undefined) return;
    const changesAs: Parameters<Preview>[1] = (type, version) => {
      const changes = new Map<string, unknown>();
      if (hasUnknownType || type.name !== typeName) return changes;
      let subject = this.#previewed.get(type);
      if (subject === undefined || subject.version !== version)
        this.#previewed.set(type, (subject = { type, isKeyed: true, version }));
      const trial = new check.Trial(subject, state, (actor) => vector.get(actor));
      for (const event of eventsOfAll(runs)) {
        if (vector.covers(event.actor, event.seq)) continue;
        const outcome = trial.apply(event.delta, event, false);
        if (outcome.misfit !== undefined) return new Map();
        for (const { key } of outcome.changes) changes.set(key, trial.get(key));
      }
      return changes;
    };
    try {
      this.#environment.preview?.(id, changesAs, restores);
    } catch (error) {
      // No check may have read these runs. A malformed one shows nothing.
      if (!(error instanceof CrdtError)) throw error;
    }
  }

  /** The mutator for the operations of a user's HTTP request. */
  prepare(key: string, mutator: unknown): unknown {
    return (
      this.#covering(key)
        .find(({ prepare }) => prepare)
        ?.prepare?.(mutator) ?? mutator
    );
  }

  /** Whether a check covers a group, and has not accepted the deletion of all that it holds here. */
  protects({ key, engine }: Group): boolean {
    return this.covers(key) && (engine === undefined || this.#deletable.get(engine) !== engine.version);
  }

  /** Another type would escape the checks. `existing`: the group, if it is in the epoch of the write. */
  judgeType(key: string, typeName: string, existing: Group | undefined): Objection | undefined {
    const expected = this.#checks.find(([selection]) => key.startsWith(selection))?.[1].type.name ?? typeName;
    if (expected === typeName) return undefined;
    const reason = `${CHECKED_TYPE} ${expected}, not ${typeName}`;
    if (existing === undefined || existing.isEmpty || existing.phase === "deleted") return { cause: "invalid", reason };
    const remedy = "users cannot write to it until access.checks is corrected";
    this.#notice(`a check of type ${expected} covers it, but it has type ${typeName}; ${remedy}`, existing.id);
    return { cause: "unavailable", reason };
  }

  /** The objection to a write that has no room. Only built-in types can roll it back. */
  full({ type }: GroupEngine): Objection {
    const bytesMax = this.#environment.groupBytesMax;
    const reason = `${GROUP_FULL} ${bytesMax} bytes (userGroupBytesMax)`;
    return isBuiltIn(type) ? { cause: "invalid", reason } : { cause: "unavailable", reason, bytesMax };
  }

  /**
   * @param mayBeFull false if all the events are known to have room
   * @param isTight false if they are known to fit the user's budget
   * @param charge is called with the number of bytes that were encoded to find a size
   */
  hear(
    user: User,
    engine: GroupEngine,
    mayBeFull: boolean,
    isTight: boolean,
    charge?: (bytes: number) => void,
  ): Hearing {
    const { id: group, state, vector } = engine;
    const checks = this.#covering(engine.key);
    const trials = checks.map((check) => new check.Trial(check, state, (actor) => vector.get(actor)));
    const unique = checks.map((check, index) => check.uniqueValues?.(engine)?.update(trials[index] as Trial));
    const outcomes: TrialOutcome[] = [];
    const admits = mayBeFull ? this.sizes.admission(engine, charge) : undefined;
    const affords = isTight ? this.budgets?.admission(user, engine) : undefined;
    let isNew = engine.isEmpty;
    const judge = (event: WrittenEvent, isIntentOnly: boolean): Objection | undefined => {
      outcomes.length = 0;
      const lack = affords?.(event);
      hearing.hasReadOthers ||= lack !== undefined;
      if (lack !== undefined) return lack;
      if (admits?.(event) === false) return this.full(engine);
      for (const trial of trials) outcomes.push(trial.apply(event.delta, event, isIntentOnly));
      for (let index = 0; index < checks.length; index++) {
        const [check, trial, outcome] = [
          checks[index] as Check,
          trials[index] as Trial,
          outcomes[index] as TrialOutcome,
        ];
        const misfit = outcome.misfit ?? (isNew ? check.judgeId?.(group) : undefined);
        if (misfit !== undefined) return { cause: "invalid", reason: misfit };
        let all: unknown[] | undefined;
        const values: ValuesAfter = () => {
          hearing.hasReadOthers = true;
          return (all ??= Array.from(trial.keys(), (key) => trial.get(key)).filter((value) => value !== undefined));
        };
        for (const { key, before, after } of outcome.changes) {
          const objection = this.#ask(check, { user, group, key, before: isNew ? undefined : before, after }, values);
          if (objection !== undefined) return objection;
        }
        const reason = unique[index]?.judge(trial, outcome);
        hearing.hasReadOthers ||= reason !== undefined;
        if (reason !== undefined) return { cause: "invalid", reason };
      }
      isNew = false;
      return undefined;
    };
    const hearing: Hearing = {
      outcomes,
      hasReadOthers: false,
      judge: (event, isIntentOnly = false) => {
        try {
          return judge(event, isIntentOnly);
        } catch (error) {
          return error instanceof CrdtError ? { cause: "invalid", reason: error.message } : this.#failed(error, group);
        }
      },
    };
    return hearing;
  }

  /** The deletion of a group counts as that of its value, or of each of its entries. */
  judgeDeletion(user: User, engine: GroupEngine): Objection | undefined {
    const group = engine.id;
    for (const check of engine.isEmpty ? [] : this.#covering(engine.key)) {
      if (check.type.name !== engine.typeName) continue;
      if (engine.hasUnknownType) return { cause: "unavailable", reason: `${UNKNOWN_TYPE} ${engine.typeName}` };
      const value = engine.value(check.type);
      for (const [key, before] of check.isKeyed ? Object.entries(value as object) : [["", value] as const]) {
        const objection = retried(() => this.#ask(check, { user, group, key, before, after: undefined }));
        if (objection !== undefined) return objection;
      }
    }
    this.#deletable.set(engine, engine.version);
    return undefined;
  }

  #ask(check: Check, change: CheckedEntry<unknown>, values?: ValuesAfter): Objection | undefined {
    try {
      const reason = reasonOf(check, change, values);
      if (reason === undefined) return undefined;
      return { cause: "invalid", reason, ...(check.isKeyed && { entry: change.key }) };
    } catch (error) {
      return this.#failed(error, change.group);
    }
  }

  #failed(error: unknown, group: GroupId): Objection {
    this.#notice(`a check threw: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`, group);
    return FAILED;
  }

  #notice(message: string, group: GroupId): void {
    const environment = this.#environment;
    if (this.#notices.take(1, Math.max(0, environment.now())))
      environment.notice("CHECK_FAILED", `group ${formatGroupId(group)}: ${message}`, group);
  }

  refused(user: string, group: GroupId, reason: string, entry?: string): void {
    this.refusals.add(this.#environment.now(), user, group, reason, entry);
  }

  /** Runs `write`, and reports what it has changed in a loaded group. `actor` is the writer, unless that is this node. */
  record<Result>(user: User, group: Group, write: () => Result, actor?: Actor): Result {
    const reported = (): Result => this.#report(user, group, write, actor);
    return this.authors === undefined ? reported() : this.authors.record({ user: user.id }, group, reported, actor);
  }

  #report<Result>(user: User, group: Group, write: () => Result, actor: Actor | undefined): Result {
    const { wrote } = this.#environment;
    const { engine } = group;
    if (group.watchers > 0 && this.#checks.length > 0) this.#untold.add(group);
    if (wrote === undefined || engine === undefined) return write();
    // Edits that the application has made in a document are not this user's.
    engine.settleType();
    const [keys, { version, tap }] = [new Set<string>(), engine];
    engine.tap = (watched) => new TappedKeys(keys, tap?.(watched) ?? watched);
    try {
      return write();
    } finally {
      engine.tap = tap;
      // A table keeps its schema version under this key, which is no row.
      if (engine.typeName === "rowmap") keys.delete("$schema");
      const event = actor === undefined ? engine.issued : { actor, seq: engine.vector.get(actor) };
      // A request that names no row has at most refreshed some.
      const isRefresh = actor === undefined && engine.typeName === "rowmap" && keys.size === 0;
      if (engine.version !== version && !isRefresh)
        wrote(group, { user, group: group.id, keys: [...keys], isDeletion: false }, event);
    }
  }

  recordDeletion(user: User, group: Group, epoch: number): void {
    this.authors?.deleted(group, epoch, { user: user.id });
    this.budgets?.deleted(user, group.key);
    this.#environment.wrote?.(group, { user, group: group.id, keys: [], isDeletion: true });
  }
}

/** Repeats a judgement while a check throws, for a write that its author does not send again. */
export function retried(judge: () => Objection | undefined): Objection | undefined {
  let objection = judge();
  for (let attempt = 1; attempt < ATTEMPTS_MAX && objection?.cause === "failed"; attempt++) objection = judge();
  return objection;
}
