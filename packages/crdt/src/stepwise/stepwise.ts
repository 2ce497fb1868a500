// Encodes and decodes large states in steps, between which the caller can let other work run.
import type { AnyCrdtType } from "../type.ts";
import type { VersionVector } from "../vector.ts";

/** What `encode`, `decode` and `join` of a type do, with the same bytes and errors. */
export interface Stepwise {
  /** A state that is encoded in at most so many bytes needs no steps. */
  readonly smallBytesMax: number;
  /** The state as it is now, in pieces; it may change between the steps. With `vector` as `encodeSince`. */
  encode(state: unknown, vector?: VersionVector): Generator<void, Uint8Array[]>;
  /** `ours`: the vector of the replica that will join it, whose values may be left out. */
  decode(body: Uint8Array, ours?: VersionVector): Generator<void, unknown>;
  /** What `decode` would make of the state's encoding, in much less time. The two share their values, which never change. */
  copy(state: unknown): unknown;
  /** Joins what `decode` or `copy` has made, which is of no use afterwards. */
  join(state: unknown, decoded: unknown, ours: VersionVector, theirs: VersionVector, touched?: Set<string>): void;
}

/** The `decode` of a format that has steps. */
export interface SteppedDecoder<State = unknown> {
  (body: Uint8Array): State;
  stepwise?: typeof stepwise;
  /** Of a format that has no other steps: decodes a stored state. */
  load?: (body: Uint8Array, stepBytes: number) => Generator<void, State>;
  /**
   * Of a document: does most of the work of applying an update to an empty state, without touching any. The last step calls
   * `write`, in which the update is then applied as usual, but sooner.
   */
  build?: (update: Uint8Array, stepBytes: number, write: () => void) => Generator<void>;
}

/**
 * Steps of about `stepBytes` of the encoded state; undefined for a type that does not use the kernel's format.
 *
 * @internal For the other packages of this project.
 */
export function stepwise(type: AnyCrdtType, stepBytes: number): Stepwise | undefined {
  // Not a member of the type: one that is spread from a kernel type and has a codec of its own would inherit it.
  return (type.decode as SteppedDecoder).stepwise?.(type, stepBytes);
}
