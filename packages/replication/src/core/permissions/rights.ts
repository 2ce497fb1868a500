// What one accepted credential allows, and the questions to the application that keep this current.
import { type GroupId, decodeGroupKey } from "@coppice/storage";
import type { Level } from "../wire/messages.ts";
import { CompiledRules, type User } from "./rules.ts";

/** What the application says of a credential. */
export type Identity = User | "refused" | "unavailable";

export interface RightsEnvironment {
  /** Keys of the groups that the client has selected one by one. */
  readonly selected: ReadonlySet<string>;
  /** Whether failed groups are retried one by one. Halves take fewer calls, but a group that hangs costs a timeout for each. */
  readonly retriesSingly?: boolean;
  identify(credential: string, done: (identity: Identity) => void): void;
  /** `levels` is undefined when the application gave no answer. With `yields`, a first "none" waits for a pending recheck. */
  decide(
    user: User,
    groups: readonly GroupId[],
    done: (levels: readonly Level[] | undefined, yields?: boolean) => void,
  ): void;
  /** An answer has come: the levels of these groups may have changed; without keys, anything may have. */
  answered(keys?: readonly string[]): void;
}

/** Groups in one call of `decide`. */
const BATCH_MAX = 1000;
/** After so many successful retries in a row, the failure was probably an outage. Each wrong guess multiplies the number. */
const RECOVERY_STREAK = 2;
const RECOVERY_FACTOR = 32;

/**
 * The rights of one credential on one link or HTTP request. One `identify` and one `decide` are under way at most, so
 * answers cannot overtake each other. Former answers count until new ones arrive.
 */
export class Rights {
  readonly #environment: RightsEnvironment;
  #credential: string;
  declare user: User;
  declare rules: CompiledRules;
  isRevoked = false;
  readonly #decided = new Map<string, Level>();
  /** Groups to ask about at once, and those whose question has failed. */
  readonly #wanted = new Set<string>();
  readonly #failed = new Set<string>();
  /** Those of the failed groups that have failed by themselves. They join no other call, which they would fail again. */
  readonly #isolated = new Set<string>();
  /** Those of the wanted groups that a recheck has named by a prefix. They do not wait for the search for a failing group. */
  readonly #named = new Set<string>();
  /** Halved at each failure, which isolates a group that makes `decide` throw. */
  #retrySize = BATCH_MAX;
  /** Successful retries since the last failed one, and after how many all failed groups are retried at once. */
  #streak = 0;
  #recoveryStreak = RECOVERY_STREAK;
  /** Whether the last call was a retry, and has succeeded. */
  #isSearching = false;
  #mayRetry = false;
  #isDeciding = false;
  /** Whether the last retry, and the last other call, was about groups that have a level. */
  readonly #wasDecided = { retry: false, other: false };
  #wasRetry = false;
  /** Of the call under way. A group that was deselected meanwhile may have missed a recheck. */
  #asked = new Set<string>();
  #identifying: "no" | "yes" | "failed" = "no";
  /** What the keys begin with that the next recheck concerns; undefined when none is due. */
  #recheck: string | undefined;

  constructor(environment: RightsEnvironment, credential: string, user: User) {
    this.#environment = environment;
    this.#credential = credential;
    this.user = user;
    this.rules = new CompiledRules(user.rules);
    this.#wantBelow("");
  }

  /** Undefined while there is no decision. */
  levelOf(key: string): Level | undefined {
    return this.rules.levelOf(key) ?? this.#decided.get(key);
  }

  /** Whether a recheck waits for `identify`. */
  get isRechecking(): boolean {
    return this.#recheck !== undefined || this.#identifying === "yes";
  }

  /** Takes another credential of the same user. */
  renew(credential: string, user: User): void {
    this.#credential = credential;
    this.#setUser(user, "");
  }

  #setUser(user: User, prefix: string): void {
    this.user = user;
    this.rules = new CompiledRules(user.rules);
    this.#wantBelow(prefix);
  }

  #wantBelow(prefix: string): void {
    for (const key of this.#environment.selected) {
      if (this.rules.levelOf(key) !== undefined) this.deselect(key);
      else if (key.startsWith(prefix) || !this.#decided.has(key)) {
        this.#wanted.add(key);
        if (prefix !== "" && key.startsWith(prefix)) this.#named.add(key);
        this.#mayRetry ||= this.#isolated.has(key);
      }
    }
  }

  select(key: string): void {
    if (this.levelOf(key) === undefined) this.#wanted.add(key);
  }

  deselect(key: string): void {
    this.#asked.delete(key);
    this.#decided.delete(key);
    this.#wanted.delete(key);
    this.#named.delete(key);
    this.#failed.delete(key);
    this.#isolated.delete(key);
  }

  /** Has the credential identified again, and then the groups decided whose keys begin with `prefix`. */
  recheck(prefix: string): void {
    this.#recheck = (this.#recheck ?? prefix) === prefix ? prefix : "";
  }

  /** Allows failed questions once more; returns whether there are any. */
  retry(): boolean {
    this.#mayRetry = this.#failed.size > 0;
    if (this.#identifying === "failed") this.recheck("");
    return this.#mayRetry || this.#identifying === "failed";
  }

  /** Asks what is due. Call at the end of a tick, so that all its groups go into one question. */
  ask(): void {
    // The groups of a failed recheck were decided with the former claims.
    if (this.#recheck !== undefined && this.#identifying !== "yes")
      this.#identify(this.#identifying === "failed" ? "" : this.#recheck);
    if (!this.#isDeciding && (this.#wanted.size > 0 || this.#mayRetry)) this.#decide(this.#nextBatch());
  }

  #identify(prefix: string): void {
    const credential = this.#credential;
    this.#recheck = undefined;
    this.#identifying = "yes";
    this.#environment.identify(credential, (identity) => {
      this.#identifying = identity === "unavailable" ? "failed" : "no";
      if (identity === "unavailable" || credential !== this.#credential) this.#wantBelow(prefix);
      else if (identity === "refused") this.isRevoked = true;
      else {
        if (identity.id !== this.user.id) this.#decided.clear();
        this.#setUser(identity, prefix);
      }
      this.#environment.answered();
    });
  }

  /** Retries take turns with other calls. A recheck waits while retries succeed, because it would meet the failing group again. */
  #nextBatch(): string[] {
    const wanted = [...this.#wanted].filter((key) => !this.#isolated.has(key));
    const mayRetry = this.#mayRetry && this.#failed.size > 0;
    const isUrgent = (key: string): boolean => this.#named.has(key) || !this.#decided.has(key);
    const open = mayRetry && this.#isSearching ? wanted.filter(isUrgent) : wanted;
    // An outage isolates sound groups too, so the named ones among the isolated get a call of their own.
    const due = open.length > 0 ? open : [...this.#named];
    if (!mayRetry && due.length === 0) return [];
    this.#wasRetry = mayRetry && (due.length === 0 || !this.#wasRetry);
    if (!this.#wasRetry) return this.#inTurn("other", due).slice(0, BATCH_MAX);
    this.#mayRetry = false;
    const failed = this.#inTurn("retry", [...this.#failed]);
    const together = failed.filter((key) => !this.#isolated.has(key));
    if (this.#streak >= this.#recoveryStreak && together.length > 0) return together.slice(0, BATCH_MAX);
    if (this.#environment.retriesSingly || this.#isolated.has(failed[0] as string)) return failed.slice(0, 1);
    return together.slice(0, this.#retrySize);
  }

  /** Groups with a level and new groups take turns, and never share a call: a client must not block its revocation with bad ids. */
  #inTurn(kind: "retry" | "other", keys: string[]): string[] {
    const others = keys.filter((key) => this.#decided.has(key) !== this.#wasDecided[kind]);
    if (others.length === 0) return keys;
    this.#wasDecided[kind] = !this.#wasDecided[kind];
    return others;
  }

  #countRetry(hasSucceeded: boolean, groups: number): void {
    if (!hasSucceeded && groups > 1 && this.#streak >= this.#recoveryStreak) this.#recoveryStreak *= RECOVERY_FACTOR;
    const isOver = this.#failed.size === this.#isolated.size;
    if (isOver) this.#recoveryStreak = RECOVERY_STREAK;
    this.#streak = hasSucceeded && !isOver ? this.#streak + 1 : 0;
  }

  /** An isolated group has an answer, so the others were probably not at fault either. */
  #endOutage(): void {
    this.#isolated.clear();
    this.#retrySize = BATCH_MAX;
    this.#recoveryStreak = RECOVERY_STREAK;
  }

  #decide(keys: readonly string[]): void {
    if (keys.length === 0) return;
    for (const key of keys) {
      this.#wanted.delete(key);
      this.#named.delete(key);
      // Only a retry moves a group to the back: frequent rechecks must not restart the search for the one that fails.
      if (this.#wasRetry) this.#failed.delete(key);
    }
    this.#isDeciding = true;
    this.#asked = new Set(keys);
    this.#environment.decide(this.user, keys.map(decodeGroupKey), (levels, yields = false) => {
      this.#isDeciding = false;
      // The end of a recheck asks again about every group without a decision.
      const defers = yields && this.isRechecking;
      if (levels !== undefined && keys.some((key) => this.#isolated.has(key))) this.#endOutage();
      for (const [index, key] of keys.entries()) {
        if (!this.#asked.has(key)) continue;
        if (levels !== undefined) this.#failed.delete(key);
        if (!this.#environment.selected.has(key) || this.rules.levelOf(key) !== undefined) continue;
        if (levels === undefined) {
          this.#failed.add(key);
          if (keys.length === 1) this.#isolated.add(key);
        } else if (!defers || levels[index] !== "none" || this.#decided.has(key))
          this.#decided.set(key, levels[index] ?? "none");
      }
      if (this.#failed.size === this.#isolated.size) this.#retrySize = BATCH_MAX;
      else if (levels === undefined && keys.length > 1)
        this.#retrySize = Math.min(this.#wasRetry ? BATCH_MAX : this.#retrySize, Math.ceil(keys.length / 2));
      if (this.#wasRetry) this.#countRetry(levels !== undefined, keys.length);
      this.#isSearching = this.#wasRetry && levels !== undefined;
      this.#mayRetry = this.#failed.size > 0 && (levels !== undefined || (this.#mayRetry && !this.#wasRetry));
      this.#environment.answered(keys);
    });
  }
}
