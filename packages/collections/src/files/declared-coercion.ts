/**
 * Finds out what converts a text: a generic coercion, or a function of the program. Their results can be the same, so
 * this reads the declarations of Zod 3, Zod 4 and Valibot. Other schemas are judged by their results alone.
 */
import type { Path } from "./row-probe.ts";

export interface Coercion {
  readonly to: "number" | "boolean" | "date";
  /** Whether the schema requires a string before it coerces. */
  readonly needsText: boolean;
  /** The part of the cell that reaches the coercion. */
  readonly text: string;
}

type Convert = (value: unknown) => unknown;
type Step = Coercion["to"] | "string" | "unknown" | Convert;
type Declaration = Readonly<Record<string, unknown>>;

const COERCIONS = ["number", "boolean", "date"] as const;

/** `own` if a function of the program converts the text at this path; undefined if the schema does not show it. */
export function converterOf(schema: unknown, path: Path, text: string): Coercion | "own" | undefined {
  const steps = stepsOf(schema, path);
  const last = steps.find((step) => typeof step !== "function" && step !== "string");
  const before = last === undefined ? steps : steps.slice(0, steps.indexOf(last));
  let passed: string | undefined = text;
  for (const convert of before.filter((step) => typeof step === "function")) {
    passed = last === undefined ? undefined : passedOn(convert, passed, last === "number");
    if (passed === undefined) return "own";
  }
  return last === undefined || last === "unknown"
    ? undefined
    : { to: last, needsText: before.includes("string"), text: passed };
}

/** A function that only trims, strips the unit of a number, or handles other cells leaves the decision to the coercion behind it. */
function passedOn(convert: Convert, text: string, isNumber: boolean): string | undefined {
  try {
    const result = convert(text);
    if (typeof result !== "string") return undefined;
    if (result.trim().toLowerCase() === text.trim().toLowerCase()) return text;
    return isNumber && /\d/.test(result) && !/\d/.test(text.replace(result.trim(), "")) ? result : undefined;
  } catch {
    return undefined;
  }
}

/** What a value passes through, in order. */
function stepsOf(schema: unknown, path: Path): Step[] {
  if (typeof schema !== "object" || schema === null) return [];
  const { _zod: zod4, _def: zod3 } = schema as { readonly _zod?: { def: Declaration }; readonly _def?: Declaration };
  const declared = zod4?.def ?? zod3 ?? (schema as Declaration);
  const { pipe, effect, innerType, wrapped, typeName, type } = declared;
  const within = (inner: unknown): Step[] => stepsOf(inner, path);
  if (Array.isArray(pipe)) return pipe.flatMap(within);
  const { transform, operation, type: stage } = (effect ?? declared) as Declaration;
  const own = functionStep(transform ?? operation, path);
  if (stage === "preprocess") return [...own, ...within(declared["schema"])];
  const inner = declared["in"] ?? declared["schema"] ?? innerType ?? wrapped;
  if (inner !== undefined || own.length > 0) return [...within(inner), ...own, ...within(declared["out"])];
  const name = String(typeName ?? type)
    .replace(/^Zod/, "")
    .toLowerCase();
  if (/union|variant|intersect|lazy|branded|tuple|raw_transform/.test(name)) return ["unknown"];
  if (path.length > 0) return stepsOf(partOf(declared, String(path[0])), path.slice(1));
  if (name === "string") return ["string"];
  return COERCIONS.filter((to) => name === (declared["coerce"] === true ? to : `to_${to}`));
}

function functionStep(convert: unknown, path: Path): Step[] {
  if (typeof convert !== "function") return [];
  if (path.length > 0) return ["unknown"];
  return [convert === Number ? "number" : convert === Boolean ? "boolean" : (convert as Convert)];
}

/** The schema of a field, or of the items of a list or a record. */
function partOf(
  { shape, entries, element, item, valueType, value, catchall, type }: Declaration,
  key: string,
): unknown {
  const fields = (typeof shape === "function" ? shape() : (shape ?? entries)) as Declaration | undefined;
  return fields?.[key] ?? element ?? item ?? valueType ?? value ?? catchall ?? type;
}
