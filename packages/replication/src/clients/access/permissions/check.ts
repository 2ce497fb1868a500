// What an application supplies to validate the writes of its users, and to hear of them.
import type { Trial, TrialSubject } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import type { GroupEngine } from "../../../core/group/engine.ts";
import type { UniqueValues } from "./unique-values.ts";
import type { User } from "./rules.ts";

/** A change that a user asks for. */
export interface CheckedChange<Value> {
  /** The author. Of a client with several credentials, the user of the first that permits the write. */
  readonly user: User;
  readonly group: GroupId;
  /** The value on this member; undefined if there is none yet. */
  readonly before: Value | undefined;
  /** `before` with the user's change, even if a concurrent write wins over it; undefined for a deletion. */
  readonly after: Value | undefined;
}

/** A change of one key of a map. */
export interface CheckedEntry<Value> extends CheckedChange<Value> {
  readonly key: string;
}

/**
 * Returns the reason for a refusal, which the user sees, or nothing to accept the change. It must be synchronous, must not
 * write, and may be called more than once for one change.
 */
export type CheckFunction<Change> = (change: Change) => string | undefined | void;

/** The values of a map after the whole write that is being checked. */
export type ValuesAfter = () => Iterable<unknown>;

type Judge = (change: CheckedEntry<unknown>, values?: ValuesAfter) => string | undefined | void;

/** An element of `access.checks`. `checkRows`, `checkEntries` and `checkValue` create it; its properties are internal. */
export interface Check extends TrialSubject {
  readonly below: GroupId;
  /** Each check supplies this class, so that it is bundled only with programs that have checks. */
  readonly Trial: typeof Trial;
  readonly judge: Judge;
  /** The same for rows that a table's `read` has converted already. */
  readonly judgeShown?: Judge;
  /** Returns why users cannot create a group. */
  readonly judgeId?: (group: GroupId) => string | undefined;
  /**
   * Supplied by the check, for the same reason as `Trial`.
   *
   * @internal For the other packages of this project.
   */
  readonly uniqueValues?: (engine: GroupEngine) => UniqueValues;
  /** Wraps the mutator of an HTTP request, whose values no table has prepared. */
  readonly prepare?: (mutator: unknown) => unknown;
}

/** A write of a user that this member has accepted and stored. */
export interface UserWrite {
  readonly user: User;
  readonly group: GroupId;
  /** The top-level keys that it has touched: of a map, of the rows of a table, or of the roots of a document. */
  readonly keys: readonly string[];
  /** Whether the user has deleted the whole group. `keys` is then empty. */
  readonly isDeletion: boolean;
}

const REASON_LENGTH_MAX = 1000;

/** Calls a check and returns its reason. Throws what it throws, and `TypeError` for any other result, such as `false`. */
export function reasonOf(check: Check, change: CheckedEntry<unknown>, values?: ValuesAfter): string | undefined {
  const result: unknown = check.judge(change, values);
  if (result === undefined) return undefined;
  if (typeof result === "string") return result.slice(0, REASON_LENGTH_MAX).toWellFormed() || "a check has refused it";
  const isPromise = typeof result === "object" && result !== null && "then" in result;
  if (isPromise) Promise.resolve(result).catch(() => {});
  const given = isPromise ? "a promise" : result === null ? "null" : `a value of type ${typeof result}`;
  throw new TypeError(`a check must return a string or undefined, not ${given}`);
}
