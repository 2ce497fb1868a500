// Checks of option names, for this package and all packages above it.
import { closestName } from "./suggest.ts";

/** Every name of an options type. The compiler reports a name that is missing from the record. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

type Names = readonly string[] | object;
type ErrorOf = (message: string) => Error;

/** Throws if `given` is not an object, or has a name that is not among the elements or keys of `known`. */
export function checkNames(owner: string, given: unknown, known: Names, error: ErrorOf = typeError): void {
  if (typeof given !== "object" || given === null) throw error(`the options of ${owner} must be an object`);
  for (const name in given) {
    if (has(known, name) || !Object.hasOwn(given, name)) continue;
    throw error(unknownName(owner, name, listed(known)));
  }
  warnOfSignal(owner, given, known);
}

/** An option whose absence exposes data or widens a permission. */
export interface Guard {
  /** Matches what other libraries call it. */
  readonly like?: RegExp;
  /** Its values, if there are few. A similar name with another value, as in `score: 2`, has another purpose. */
  readonly values?: readonly unknown[];
}

/** The guarded options by name, and the error for a near miss of one. */
export interface GuardedNames {
  readonly names: Readonly<Record<string, Guard>>;
  readonly error?: ErrorOf;
}

const warned = new Set<string>();
/** Bounds the memory and the output of a program that passes arbitrary data as options. */
const WARNINGS_MAX = 100;

/**
 * Prints one warning for each unknown name. Released versions of `owner` ignored such names, so it must not throw, except for
 * a near miss of a guarded option that is absent. A falsy value, as in `ssl: false`, requests no protection.
 */
export function warnOfNames(owner: string, given: object | undefined, known: Names, guarded?: GuardedNames): void {
  if (typeof given !== "object") return;
  for (const name in given) {
    if (has(known, name) || !Object.hasOwn(given, name)) continue;
    const [names, value] = [listed(known), Reflect.get(given, name) as unknown];
    const fits = (each: string): boolean => guarded?.names[each]?.values?.includes(value) !== false;
    const meant =
      names.find((each) => [each, `${each}s`].some((form) => form.toLowerCase() === name.toLowerCase())) ??
      closestName(name, names.filter(fits)) ??
      names.filter(fits).find((each) => guarded?.names[each]?.like?.test(name));
    const message = unknownName(owner, name, names, meant);
    const isGuarded = meant !== undefined && guarded?.names[meant] && Reflect.get(given, meant) === undefined;
    if (isGuarded && value) throw (guarded.error ?? typeError)(message);
    warnOnce(`${message} (the option is ignored)`);
  }
  warnOfSignal(owner, given, known);
}

/** The same for a few names that begin differently. It spares a page the code of `closestName`. */
export function warnOfFewNames(owner: string, given: object, names: readonly string[]): void {
  for (const name of Object.keys(given)) {
    const meant = names.find((each) => each.startsWith(name.slice(0, 2).toLowerCase()));
    if (name !== meant) warnOnce(`${unknownName(owner, name, names, meant)} (the option is ignored)`);
  }
}

function unknownName(owner: string, name: string, names: readonly string[], meant?: string): string {
  const hint = meant === undefined ? `there are ${names.join(", ") || "none"}` : `did you mean ${meant}?`;
  return `${owner} has no option ${name}; ${hint}`;
}

/** Released versions accepted these mistakes in calls that did not have to wait. */
function warnOfSignal(owner: string, given: Partial<AbortSignal & AbortController> | undefined, known: Names): void {
  const isWrong = given?.signal ? given.signal.aborted === undefined : given?.aborted !== undefined;
  if (isWrong && has(known, "signal")) warnOnce(`${owner} takes a signal as { signal: controller.signal }`);
}

export function warnOnce(message: string): void {
  if (warned.has(message) || warned.size >= WARNINGS_MAX) return;
  warned.add(message);
  // oxlint-disable-next-line no-console -- these functions have no logger, and browsers have no process.emitWarning
  console.warn(`coppice: ${message}`);
}

function has(known: Names, name: string): boolean {
  return Array.isArray(known) ? known.includes(name) : Object.hasOwn(known, name);
}

function listed(known: Names): readonly string[] {
  return Array.isArray(known) ? known : Object.keys(known);
}

function typeError(message: string): Error {
  return new TypeError(message);
}
