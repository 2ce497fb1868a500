import { type OptionNames, checkNames as checkOptionNames } from "@coppice/storage/basics";
import { ReplicationError } from "../error.ts";

export type { OptionNames };

/** Options of a call that accepts only a signal. */
export interface SignalOptions {
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** Refuses what is no record of options, and one with a misspelt name. Throws `INVALID_OPTIONS`. */
export function checkNames(owner: string, given: unknown, known: object): void {
  checkOptionNames(owner, given, known, invalid);
}

/** The signal of what takes nothing else. Throws `INVALID_OPTIONS`. */
export function checkSignal(owner: string, options: SignalOptions): AbortSignal | undefined {
  checkNames(owner, options, { signal: true });
  return options.signal;
}

/** Throws `INVALID_OPTIONS`. */
export function checkStrings(name: string, value: readonly string[]): readonly string[] {
  if (Array.isArray(value) && value.every((item) => typeof item === "string")) return value;
  throw invalid(`${name} must be a list of strings`);
}

/** Throws `INVALID_OPTIONS`. */
export function checkInterval(name: string, value: number): number {
  if (Number.isFinite(value) && value >= 10 && value < 2 ** 31) return value;
  throw invalid(`${name} must be a number of milliseconds from 10 to 2147483647, not ${JSON.stringify(value)}`);
}

export function invalid(message: string): ReplicationError {
  return new ReplicationError("INVALID_OPTIONS", message);
}
