// Validates a change to a row that holds values which this version's schema refuses, such as a newer enum value.
import { CrdtError, type StandardIssue, type StandardSchema, isEqualValue, validate } from "@coppice/crdt";
import { isPromise } from "@coppice/crdt/realm";
import { copyOf, isRecord } from "../copy-of.ts";
import type { AnyRow } from "./table-index.ts";

/** A schema may report further issues only after the first ones are gone. */
const ROUNDS_MAX = 16;

type Path = readonly PropertyKey[];

/** Details beyond Standard Schema. Zod has `keys` and `values` (`options` before version 4); Valibot has `expected`. */
interface Issue extends StandardIssue {
  readonly keys?: readonly string[];
  readonly values?: readonly unknown[];
  readonly options?: readonly unknown[];
  readonly expected?: unknown;
}

interface Finding {
  readonly issue: Issue;
  /** The message and the path without array indexes, because elements move. */
  readonly rule: string;
  /** The refused value; undefined for an issue about a whole object, which every change alters. */
  readonly value: unknown;
}

/**
 * The schema's output for `given`. Issues that `held` has too are not caused by the change: they are ignored, and their
 * values stay as they are. Throws `INVALID_VALUE` for all others.
 */
export function validateChange(schema: StandardSchema, given: AnyRow, held: () => AnyRow | undefined): unknown {
  try {
    return validate(schema, given);
  } catch (error) {
    const former = error instanceof CrdtError ? held() : undefined;
    if (former === undefined) throw error;
    const tolerated = new Map<string, unknown[]>();
    for (const { rule, value } of validateAround(schema, former).findings) {
      if (!tolerated.has(rule)) tolerated.set(rule, []);
      tolerated.get(rule)?.push(value);
    }
    const { output, findings } = validateAround(schema, given);
    const issues = findings
      .filter(({ rule, value }) => tolerated.get(rule)?.some((other) => isEqualValue(other, value)) !== true)
      .map(({ issue }) => issue);
    if (issues.length === 0) return output;
    return validate({ "~standard": { ...schema["~standard"], validate: () => ({ issues }) } }, given);
  }
}

/** The schema's output for a stored row: the fields that this version knows. Refused values stay as they are. */
export function knownPart(schema: StandardSchema, row: AnyRow): AnyRow {
  return validateAround(schema, row).output;
}

function attempt(schema: StandardSchema, value: unknown): { value?: unknown; issues?: readonly Issue[] | undefined } {
  try {
    const result = schema["~standard"].validate(value);
    if (!isPromise(result)) return result as ReturnType<typeof attempt>;
    // Zod turns an exception into a rejection.
    result.catch(() => undefined);
  } catch {
    // A parser that expects its input may throw for its own output, which is what a stored row holds.
  }
  return { issues: [{ message: "the schema threw an exception" }] };
}

/** The place of an issue. */
export function pathOf({ path = [] }: StandardIssue): Path {
  return path.map((step) => (typeof step === "object" ? step.key : step));
}

/**
 * A schema produces no output while there is an issue. So refused values are replaced or left out until it accepts the
 * rest, and are then put back.
 */
function validateAround(schema: StandardSchema, row: AnyRow): { output: AnyRow; findings: Finding[] } {
  const findings: Finding[] = [];
  const replaced = new Map<string, Path>();
  let input = row;
  for (let round = 0, isChanged = true; isChanged && round < ROUNDS_MAX; round++) {
    const { value, issues } = attempt(schema, input);
    if (issues === undefined) {
      const output = replaced.size === 0 ? (value as AnyRow) : copyOf({ ...(value as AnyRow) });
      for (const path of replaced.values()) setAt(output, path, valueAt(row, path));
      return { output, findings };
    }
    input = copyOf({ ...input });
    isChanged = false;
    for (const issue of issues) {
      const path = pathOf(issue);
      const id = JSON.stringify(path.map(String));
      if (replaced.has(id)) continue;
      const rule = JSON.stringify([issue.message, ...path.map((step) => (typeof step === "number" ? 0 : step))]);
      const isWhole = path.length === 0 || issue.keys !== undefined;
      findings.push({ issue, rule, value: isWhole ? undefined : valueAt(row, path) });
      isChanged ||= path.length > 0 || issue.keys !== undefined;
      // The unknown fields of a strict object are not put back, so that they count as unknown.
      for (const key of issue.keys ?? []) setAt(input, [...path, key], undefined);
      if (isWhole) continue;
      setAt(input, path, (issue.values ?? issue.options)?.[0]);
      if (issue.expected !== "never") replaced.set(id, path);
    }
  }
  return { output: fieldByField(schema, row), findings };
}

/** Zod and Valibot expose the schemas of an object's fields. With another schema the row stays as it was given. */
function fieldByField(schema: StandardSchema, row: AnyRow): AnyRow {
  type Fields = Readonly<Record<string, StandardSchema>>;
  const { shape, entries, def, type } = schema as {
    readonly shape?: Fields;
    readonly entries?: Fields;
    readonly def?: { readonly catchall?: unknown };
    readonly type?: unknown;
  };
  const fields = shape ?? entries;
  if (fields === undefined) return row;
  const isLoose = def?.catchall !== undefined || type === "loose_object" || type === "object_with_rest";
  const outputs = Object.entries(fields).map(([field, part]) => {
    const value = valueAt(row, [field]);
    const result = attempt(part, value);
    if (result.issues === undefined) return [field, result.value] as const;
    return [field, isRecord(value) ? fieldByField(part, value) : value] as const;
  });
  return { ...(isLoose && row), ...Object.fromEntries(outputs.filter(([, value]) => value !== undefined)) };
}

/** The part of a value at a path; undefined if it has none. */
export function valueAt(root: unknown, path: Path): unknown {
  let value = root;
  for (const step of path) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, step)) return undefined;
    value = Reflect.get(value, step);
  }
  return value;
}

/** Sets a part of a copy in place; `undefined` removes it. */
export function setAt(root: object, path: Path, value: unknown): void {
  const [parent, key = ""] = [valueAt(root, path.slice(0, -1)), path.at(-1)];
  if (!isRecord(parent) && !Array.isArray(parent)) return;
  if (value === undefined) Reflect.deleteProperty(parent, key);
  else Reflect.defineProperty(parent, key, { value, enumerable: true, configurable: true, writable: true });
}
