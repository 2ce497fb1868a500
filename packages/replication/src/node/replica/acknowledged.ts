/**
 * Something that is done already and acknowledged later. It can be used as a promise of its result, which is made only
 * when somebody waits: one that nobody awaits costs nothing and never rejects.
 *
 * @internal For the other packages of this project.
 */
export abstract class Acknowledged<Result> implements Promise<Result> {
  // Only declared: a field would cost each write one more initializer.
  declare readonly result: Result;

  constructor(result: Result) {
    this.result = result;
  }

  abstract get [Symbol.toStringTag](): string;

  /** Called for each wait; settles when it is acknowledged, or can no longer be. */
  protected abstract whenAcknowledged(): Promise<unknown>;

  // oxlint-disable-next-line unicorn/no-thenable -- it is awaited for its acknowledgement, and costs no promise before
  then<Fulfilled = Result, Rejected = never>(
    onFulfilled?: ((result: Result) => Fulfilled | PromiseLike<Fulfilled>) | null,
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    return this.whenAcknowledged()
      .then(() => this.result)
      .then(onFulfilled, onRejected);
  }

  /** Awaits the acknowledgement; see `Promise.prototype.catch`. */
  catch<Rejected = never>(
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Result | Rejected> {
    return this.then(undefined, onRejected);
  }

  /** Awaits the acknowledgement; see `Promise.prototype.finally`. */
  finally(onFinally?: (() => void) | null): Promise<Result> {
    return this.then((result) => result).finally(onFinally);
  }
}
