/**
 * A callback that must not return a promise: with an `async` one the call does not compile.
 *
 * The check is on `Then`, the inferred `then` of the result. A condition on `Result` itself would also refuse every generic
 * function that passes a callback on, since the compiler cannot decide it there.
 */
export type Synchronous<Argument, Result, Then> = (
  | ((argument: Argument) => Result)
  | ((argument: Argument) => Result & { then: Then })
) &
  NoInfer<unknown extends Then ? unknown : Then extends (...args: never[]) => unknown ? MustNotBeAsync : unknown>;

interface MustNotBeAsync {
  readonly "the callback must be synchronous": never;
}
