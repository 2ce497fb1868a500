// The checks of groups that are not tables.
import { type AnyCrdtType, type AnyNestableType, type CrdtType, Trial, rebaserOf } from "@coppice/crdt";
import { type GroupId, formatGroupId } from "@coppice/storage";
import type { Check, CheckFunction, CheckedChange, CheckedEntry } from "./permissions/check.ts";
import { selectionOf } from "../../core/directory/selections.ts";
import { checkFunction } from "../../error.ts";
import { invalid } from "../../basics/option-checks.ts";
import type { Access } from "./access-options.ts";

// oxlint-disable-next-line typescript/no-explicit-any -- only the value of the type matters here
type TypeWith<Value> = CrdtType<any, Value, any, any>;

const MAP_TYPES: readonly string[] = ["lwwmap", "ormap", "rowmap"];

/**
 * Creates a check of whole values for `access.checks`. Each write makes a shallow copy of the value, so use `checkEntries` for large
 * maps. Throws `INVALID_OPTIONS` for a type whose writes cannot be rolled back: Yjs, Automerge, `sealed` and custom types.
 *
 * @param below the group, and for a tuple all groups below it. Users can create them only with `type`
 */
export function checkValue<Value>(
  below: GroupId,
  type: TypeWith<Value>,
  check: CheckFunction<CheckedChange<Value>>,
): Check {
  checkFunction(check, "checkValue");
  const judge: Check["judge"] = ({ user, group, before, after }) =>
    check({ user, group, before, after } as CheckedChange<Value>);
  return { below, type: checkable(below, type), isKeyed: false, Trial, judge };
}

/**
 * Creates a check for `access.checks` that is called with each changed key of an `lwwMap`, `orMap`, `jsonMap` or `rowMap`.
 * Throws `INVALID_OPTIONS` for other types.
 *
 * @param below the group, and for a tuple all groups below it. Users can create them only with `type`
 */
export function checkEntries<Value>(
  below: GroupId,
  type: TypeWith<{ readonly [key: string]: Value }>,
  check: CheckFunction<CheckedEntry<Value>>,
): Check {
  checkFunction(check, "checkEntries");
  const nestable = checkable(below, type);
  if (!MAP_TYPES.includes(type.name)) throw invalid(`checkEntries needs a map; use checkValue for a ${type.name}`);
  return { below, type: nestable, isKeyed: true, Trial, judge: (change) => check(change as CheckedEntry<Value>) };
}

function checkable(below: GroupId, type: AnyCrdtType): AnyNestableType {
  selectionOf(below);
  if (typeof type?.apply !== "function" || typeof type === "function")
    throw invalid("a check needs a type, such as lwwMap()");
  const rebaser = rebaserOf(type);
  if ("nesting" in type && rebaser !== undefined) return type as AnyNestableType;
  const where = typeof below === "string" || below.length > 0 ? formatGroupId(below) : "all groups";
  throw invalid(`the check of ${where} is not possible: writes of type ${type.name} cannot be checked; use onWrite`);
}

/** Throws `INVALID_OPTIONS`. Separate from `checkAccess`, which pages load too. */
export function validateWriteOptions(access: Access | undefined): void {
  if (access?.checks !== undefined) validateChecks(access.checks, "access.checks");
  if (access?.onWrite !== undefined && typeof access.onWrite !== "function")
    throw invalid("access.onWrite must be a function");
}

/** Throws `INVALID_OPTIONS` unless this is a list of checks that agree on the type of each group. */
export function validateChecks(checks: readonly Check[], name: string): void {
  const isCheck = (check: Check | undefined): boolean => typeof check?.judge === "function";
  if (!Array.isArray(checks) || !checks.every(isCheck))
    throw invalid(`${name} must be a list of results of checkRows, checkEntries or checkValue`);
  const selections = checks.map(({ below, type }: Check) => [selectionOf(below), type.name] as const);
  for (const [index, [selection, type]] of selections.entries()) {
    const other = selections.findIndex(([outer, name]) => name !== type && selection.startsWith(outer));
    if (other >= 0) throw invalid(`${name}[${index}] and [${other}] cover the same groups with different types`);
  }
}
