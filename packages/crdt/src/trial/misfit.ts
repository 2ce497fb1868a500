// Finds operations whose effect the declared type would hide from a check, although other readers could see it.
import type { Operations, Path } from "../kernel/delta-reader.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { KIND_LWW, KIND_MAP, KIND_MVREGISTER } from "../kernel/kinds.ts";
import { reveal } from "../kernel/register.ts";
import { isRefresh } from "../types/row-refresh.ts";
import { rowOf } from "../types/row-version.ts";
import { STAMP } from "../types/schema-stamp.ts";

/** Why operation `index` does not fit a type; undefined if it does. `version` is that of a table's schema. */
export function findMisfit(
  root: AnyNestableType,
  operations: Operations,
  index: number,
  version: number,
): string | undefined {
  if (isRefresh(root, operations, index)) return undefined;
  const { keys, kinds } = operations.paths[index] as Path;
  const last = operations.kinds[index] as number;
  let type: AnyNestableType | undefined = root;
  for (let level = 0; type !== undefined && level < keys.length + Number(last >= 0); level++) {
    const key = keys[level] ?? (operations.keys[index] as string);
    const kind = kinds[level] ?? last;
    const { name, parts }: AnyNestableType = type;
    const own = (type as { readonly version?: number }).version;
    if (kind === KIND_MVREGISTER && (name === "rowmap" || (key === STAMP && own !== undefined))) {
      const value = reveal(operations.values[index]);
      if (key === STAMP && rowOf(value) === undefined) return findLockout(value, own ?? version);
      return rowOf(value) === undefined ? `the value of ${JSON.stringify(key)} is not a row` : undefined;
    }
    if (name === "lwwmap") return kind === KIND_LWW ? undefined : undeclared(key);
    if (name === "list" || parts === undefined) return undefined;
    type = parts.child ?? (parts.fields && Object.hasOwn(parts.fields, key) ? parts.fields[key] : undefined);
    // A `schemaMap` migrates the fields of its earlier versions.
    if ((name === "rowmap" ? KIND_MAP : type?.nesting.kind) !== kind)
      return own === undefined ? undeclared(key) : undefined;
  }
  return undefined;
}

function undeclared(key: string): string {
  return `the server's type does not declare ${JSON.stringify(key)} as it is written`;
}

/** A stamp could make the group read-only for every program, the server included. */
function findLockout(stamp: unknown, version: number): string | undefined {
  const writableFrom: unknown = Array.isArray(stamp) ? stamp[1] : undefined;
  if (typeof writableFrom === "number" && writableFrom <= version) return undefined;
  return `the write would lock out the server's schema version ${version}; upgrade the server first`;
}
