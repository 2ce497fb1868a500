// What one accepted credential allows, and the questions to the application that keep this current.
import { type GroupId, decodeGroupKey } from "@coppice/storage";
import type { Level } from "../../../core/wire/messages.ts";
import { CompiledRules, type User } from "./rules.ts";

/** What the application says of a credential. */
export type Identity = User | "refused" | "unavailable";

export interface RightsEnvironment {
  /** Keys of the groups that the client has selected one by one. */
  readonly selected: ReadonlySet<string>;
  identify(credential: string, done: (identity: Identity) => void): void;
  /** `levels` is undefined when the application gave no answer. With `yields`, a first "none" waits for a pending recheck. */
  decide(
    user: User,
    groups: readonly GroupId[],
    done: (levels: readonly Level[] | undefined, yields?: boolean) => void,
  ): void;
  /** Whether another credential is being identified. `renew` follows, or else `select` for each group. */
  isRenewing?(): boolean;
  /** An answer has come: the levels of these groups may have changed; without keys, anything may have. */
  answered(keys?: readonly string[]): void;
}

/** Groups in one call of `decide`. */
const BATCH_MAX = 1000;
/** Calls in a lane of parts. Every other lane has one call at a time. */
const PARTS_MAX = 32;
/** Pending rechecks of more prefixes become one of all groups. */
const PREFIXES_MAX = 16;
const half = (size: number): number => Math.min(Math.ceil(size / 2), BATCH_MAX);

/** Kinds never share a call, so a client cannot block a revocation with bad ids, and an isolated group fails no others. */
type Kind = `${"decided" | "new"}${"" | " isolated"}`;

/** A call waits only for those of its lane, which have the same purpose and kind. */
interface Call {
  readonly purpose: "batch" | "single" | "part";
  readonly kind: Kind;
  readonly serial: number;
  readonly size: number;
  /** Its groups, except those that were deselected meanwhile, or that another call has answered. */
  readonly open: Set<string>;
}

/**
 * The rights of one credential on one link or HTTP request. Former answers count until new ones arrive, or until a *strict* question
 * fails: one of a requested recheck, or one that had failed already when the next periodic recheck began.
 *
 * The groups of a failed batch join a queue. Single retries take them in order, so a group waits for each failing one
 * at most once. Each success also has the queue asked about in parts of half the former size, whether or not those
 * have ended, so a group is soon in a part that succeeds. While nothing succeeds, only `retry` starts a retry.
 */
export class Rights {
  readonly #environment: RightsEnvironment;
  /** Each renewal makes a new object, also if the text is the same. */
  #credential: { readonly text: string };
  declare user: User;
  declare rules: CompiledRules;
  isRevoked = false;
  /** Whether a strict call of `identify` has failed. The link or request must then end. */
  isUnverified = false;
  readonly #decided = new Map<string, Level>();
  readonly #wanted = new Set<string>();
  /** The queue, with the serial of each group's last failed batch and the size of its next part, 0 if it is isolated. */
  readonly #failed = new Map<string, { readonly serial: number; size: number }>();
  /** See `select`. Each recheck that begins later ends the wait, so frequent ones cannot prolong it. */
  readonly #repeated = new Set<string>();
  /** The groups with a strict question, each with the serial of the last call before that. */
  readonly #strict = new Map<string, number>();
  /** Those of them that have failed. They keep their decision, which sorts them into a lane, but have no level. */
  readonly #suspended = new Set<string>();
  readonly #calls = new Set<Call>();
  #lastSerial = 0;
  /** The serial before the last halving. Only a later call leads to the next, or parts would multiply before they end. */
  #halvedAt = 0;
  #mayRetry: "no" | "singly" | "in parts" = "no";
  #isIdentifying = false;
  /** Whether the last answer of `identify` was a failure. */
  #hasIdentifyFailed = false;
  /** What the keys begin with that the next recheck concerns, and whether it is strict. */
  #prefixes: readonly string[] = [];
  #isStrict = false;

  constructor(environment: RightsEnvironment, credential: string, user: User) {
    this.#environment = environment;
    this.#credential = { text: credential };
    this.user = user;
    this.rules = new CompiledRules(user.rules);
    this.#wantBelow([""]);
  }

  /** Undefined while there is no decision that counts. */
  levelOf(key: string): Level | undefined {
    const decided = this.#decided.get(key);
    return this.rules.levelOf(key) ?? (decided !== "none" && this.#suspended.has(key) ? undefined : decided);
  }

  /** Whether a recheck waits for `identify`. */
  get isRechecking(): boolean {
    return this.#prefixes.length > 0 || this.#isIdentifying;
  }

  /** Whether an answer is awaited that may withdraw a right. Retries of failed questions do not count. */
  get mayWithdraw(): boolean {
    const isAsked = [...this.#calls].some(({ purpose, kind }) => purpose === "batch" && kind === "decided");
    return this.isRechecking || isAsked || [...this.#wanted].some((key) => this.#decided.has(key));
  }

  /** Takes another credential of the same user. */
  renew(credential: string, user: User): void {
    this.#credential = { text: credential };
    this.#setUser(user, [""]);
  }

  #setUser(user: User, prefixes: readonly string[]): void {
    this.user = user;
    this.rules = new CompiledRules(user.rules);
    this.#wantBelow(prefixes);
  }

  #wantBelow(prefixes: readonly string[]): void {
    for (const key of this.#environment.selected) {
      if (this.rules.levelOf(key) !== undefined) this.deselect(key);
      else if (prefixes.some((prefix) => key.startsWith(prefix)) || !this.#decided.has(key)) this.#wanted.add(key);
    }
  }

  /** `isRepeated`: the client asks again after a write, which may have caused a recheck. The decision then waits for that. */
  select(key: string, isRepeated = false): void {
    if (isRepeated && this.isRechecking) this.#repeated.add(key);
    if (this.levelOf(key) === undefined) this.#wanted.add(key);
  }

  deselect(key: string): void {
    for (const { open } of this.#calls) open.delete(key);
    this.#decided.delete(key);
    this.#repeated.delete(key);
    this.#wanted.delete(key);
    this.#failed.delete(key);
    this.#strict.delete(key);
    this.#suspended.delete(key);
  }

  /** The periodic recheck. An outage of the application so extends a right by one interval at most. */
  recheckAll(): void {
    for (const key of this.#failed.keys()) if (!this.#strict.has(key)) this.#strict.set(key, this.#lastSerial);
    this.recheck("", this.#hasIdentifyFailed);
  }

  /** Has the credential identified again, and then the groups decided whose keys begin with `prefix`. */
  recheck(prefix: string, isStrict = true): void {
    this.#isStrict ||= isStrict;
    if (this.#prefixes.includes(prefix)) return;
    this.#prefixes = this.#prefixes.length < PREFIXES_MAX ? [...this.#prefixes, prefix] : [""];
  }

  /** Allows failed questions once more; returns whether there are any. */
  retry(): boolean {
    this.retryGroups();
    const retriesIdentify = this.#hasIdentifyFailed && !this.#isIdentifying;
    if (retriesIdentify) this.recheck("", false);
    return this.#failed.size > 0 || retriesIdentify;
  }

  /** Allows one failed group once more. Unlike `retry`, it may follow a failure at once, because it starts no batch. */
  retryGroups(): void {
    if (this.#failed.size > 0 && this.#mayRetry === "no") this.#mayRetry = "singly";
  }

  /** Asks what is due. Call at the end of a tick, so that all its groups go into one question. */
  ask(): void {
    // The groups of a failed recheck were decided with the former claims.
    if (this.#prefixes.length > 0 && !this.#isIdentifying)
      this.#identify(this.#hasIdentifyFailed ? [""] : this.#prefixes);
    const mayRetry = this.#mayRetry;
    if (this.#wanted.size === 0 && mayRetry === "no") return;
    this.#mayRetry = "no";
    if (mayRetry === "in parts") this.#halvedAt = this.#lastSerial;
    for (const [kind, keys] of this.#byKind(this.#wanted)) this.#decide("batch", kind, keys.slice(0, BATCH_MAX));
    for (const [kind, keys] of this.#byKind(mayRetry === "no" ? [] : this.#failed.keys())) {
      if (this.#decide("single", kind, keys.slice(0, 1))) keys.shift();
      if (mayRetry === "singly" || kind.endsWith("isolated")) continue;
      while (keys[0] !== undefined) this.#decide("part", kind, keys.splice(0, this.#failed.get(keys[0])?.size || 1));
    }
  }

  #identify(prefixes: readonly string[]): void {
    const [credential, isStrict] = [this.#credential, this.#isStrict];
    [this.#prefixes, this.#isStrict, this.#isIdentifying] = [[], false, true];
    const repeated = [...this.#repeated];
    this.#environment.identify(credential.text, (identity) => {
      for (const key of repeated) this.#repeated.delete(key);
      [this.#isIdentifying, this.#hasIdentifyFailed] = [false, identity === "unavailable"];
      const isRenewed = credential !== this.#credential;
      this.isUnverified ||= isStrict && this.#hasIdentifyFailed;
      // Either this answer or that of the renewal may be the older one.
      if (isRenewed) for (const prefix of prefixes) this.recheck(prefix, isStrict);
      if (identity === "unavailable" || isRenewed) this.#wantBelow(prefixes);
      else if (identity === "refused") this.isRevoked = true;
      else {
        if (identity.id !== this.user.id) for (const key of this.#environment.selected) this.deselect(key);
        this.#setUser(identity, prefixes);
      }
      for (const key of isStrict ? this.#wanted : [])
        if (prefixes.some((prefix) => key.startsWith(prefix))) this.#strict.set(key, this.#lastSerial);
      this.#environment.answered();
    });
  }

  /** The group that the call isolates if it fails. A single retry needs a success before it, to rule out an outage. */
  #suspectOf({ purpose, size, open: [key = ""] }: Call): string | undefined {
    const isCredible = purpose !== "single" || this.#halvedAt >= (this.#failed.get(key)?.serial ?? 0);
    return size === 1 && isCredible ? key : undefined;
  }

  /** Leaves out the suspects of calls under way, which may be hanging. */
  #byKind(keys: Iterable<string>): Map<Kind, string[]> {
    const suspects = new Set([...this.#calls].map((call) => this.#suspectOf(call)));
    const kinds = new Map<Kind, string[]>();
    for (const key of keys) {
      if (suspects.has(key)) continue;
      const state = this.#decided.has(key) ? "decided" : "new";
      const kind: Kind = this.#failed.get(key)?.size === 0 ? `${state} isolated` : state;
      if (kinds.get(kind)?.push(key) === undefined) kinds.set(kind, [key]);
    }
    return kinds;
  }

  /** Makes the call if its lane has room, and returns whether it had. */
  #decide(purpose: Call["purpose"], kind: Kind, keys: readonly string[]): boolean {
    const lane = [...this.#calls].filter((call) => call.purpose === purpose && call.kind === kind);
    if (lane.length >= (purpose === "part" ? PARTS_MAX : 1)) return false;
    const call = { purpose, kind, serial: ++this.#lastSerial, size: keys.length, open: new Set(keys) };
    this.#calls.add(call);
    for (const key of keys) {
      const failure = this.#failed.get(key);
      if (purpose === "batch") this.#wanted.delete(key);
      else if (purpose === "part" && failure) failure.size = Math.min(failure.size, half(call.size));
    }
    const credential = this.#credential;
    this.#environment.decide(this.user, keys.map(decodeGroupKey), (levels, yields = false) => {
      this.#calls.delete(call);
      const isReplaced = credential !== this.#credential || this.#environment.isRenewing?.() === true;
      // The end of a renewal or recheck asks again about every group without a decision.
      const defers = (level: Level): boolean => isReplaced || (level === "none" && yields && this.isRechecking);
      if (levels !== undefined) this.#accept(call, keys, levels, defers);
      this.#environment.answered(levels === undefined ? [...new Set([...keys, ...this.#fail(call)])] : keys);
    });
    return true;
  }

  #accept(
    { kind, serial, open }: Call,
    keys: readonly string[],
    levels: readonly Level[],
    defers: (level: Level) => boolean,
  ): void {
    for (const [index, level] of levels.entries()) {
      const key = keys[index] ?? "";
      if (!open.has(key) || !this.#environment.selected.has(key)) continue;
      // A call that began later may have read the permission before this change, unless no recheck has followed it.
      const isNews = level !== this.#decided.get(key) && (this.isRechecking || this.#wanted.has(key));
      for (const other of this.#calls)
        if (other.serial < serial) other.open.delete(key);
        else if (isNews && other.open.delete(key)) this.#wanted.add(key);
      // A call that began before the failed batch may have missed its recheck.
      if (serial > (this.#failed.get(key)?.serial ?? 0)) this.#failed.delete(key);
      if (serial > (this.#strict.get(key) ?? Infinity))
        for (const keys of [this.#strict, this.#suspended]) keys.delete(key);
      const waits = defers(level) || (this.#repeated.has(key) && this.isRechecking);
      if (!waits || this.#decided.has(key)) this.#decided.set(key, level);
    }
    // If an isolated group has recovered, the others probably have too.
    if (kind.endsWith("isolated")) for (const each of this.#failed.values()) each.size ||= half(this.#failed.size);
    if (serial > this.#halvedAt) this.#mayRetry = "in parts";
    else if (this.#mayRetry === "no") this.#mayRetry = "singly";
  }

  /** Returns the groups that have lost their level. */
  #fail(call: Call): string[] {
    const { purpose, kind, serial, size, open } = call;
    // Groups that have waited for this batch join the queue too, because the next one may hang as well.
    const keys = purpose === "batch" ? [...open, ...(this.#byKind(this.#wanted).get(kind) ?? [])] : [];
    // A group keeps its place and size, so that frequent rechecks do not restart the search.
    for (const key of keys) this.#failed.set(key, { serial, size: this.#failed.get(key)?.size ?? half(keys.length) });
    // That includes groups without a decision, which an earlier call may still bring.
    const strict = [...open, ...keys].filter((key) => this.#strict.has(key));
    for (const key of strict) this.#suspended.add(key);
    const lost = strict.filter((key) => (this.#decided.get(key) ?? "none") !== "none");
    const [key = ""] = open;
    const failure = this.#failed.get(key);
    if (size > 1 || failure === undefined) return lost;
    if (key === this.#suspectOf(call)) failure.size = 0;
    this.#failed.delete(key);
    this.#failed.set(key, failure);
    return lost;
  }
}
