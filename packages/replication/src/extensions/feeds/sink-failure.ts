// What is known about the cause of a failed call.

/**
 * - `limited`: the sink asks for fewer requests.
 * - `gone`: the sink asks for no requests.
 * - `unreachable`: no connection was made.
 * - `overloaded`: the sink or its gateway is under load. It may still apply the request.
 * - `silent`: no answer came in time. The sink may still apply the request.
 * - `refused`: the sink objects to the content.
 */
export type FailureKind = "limited" | "gone" | "unreachable" | "overloaded" | "silent" | "refused";

/** Any other error of a sink has an unknown cause. */
export class SinkFailure extends Error {
  readonly kind: FailureKind;
  /** The pause for which the sink has asked, or 0. */
  readonly waitMs: number;

  constructor(message: string, kind: FailureKind, waitMs = 0) {
    super(message);
    this.kind = kind;
    this.waitMs = waitMs;
  }
}

export function kindOf(error: unknown): FailureKind | undefined {
  return error instanceof SinkFailure ? error.kind : undefined;
}

export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
