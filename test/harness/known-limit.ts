// Expected failures. Unlike `it.fails`, they do not mistake a broken setup for the fault that they describe.
import { isDeepStrictEqual, inspect } from "node:util";

export interface Limit<Result> {
  /** The result that the product should give. */
  readonly right: Result;
  /** The wrong result that it gives. */
  readonly today: Result;
}

/** Passes only on the known wrong result. So a test fails once its limit is gone, and also if its script goes another way. */
export function expectKnownLimit<Result>(actual: Result, { right, today }: Limit<Result>): void {
  if (isDeepStrictEqual(actual, right))
    throw new Error(`this limit is gone: replace expectKnownLimit by an assertion of ${inspect(right)}`);
  if (!isDeepStrictEqual(actual, today))
    throw new Error(`${inspect(actual)} is neither the right ${inspect(right)} nor the known ${inspect(today)}`);
}
