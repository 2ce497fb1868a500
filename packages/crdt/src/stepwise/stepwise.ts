// Encodes and decodes large states in steps, between which the caller can let other work run.
import type { Actor } from "../actor.ts";
import { Writer } from "../codec.ts";
import { joinDecoded, joinState } from "../kernel/join.ts";
import { kernelDecoders } from "../kernel/kernel-type.ts";
import type { KernelState } from "../kernel/state.ts";
import { StateReader, StateWriter, encodeState, encodeWhole } from "../kernel/state-codec.ts";
import { Survey, walk } from "../kernel/state-walk.ts";
import type { AnyCrdtType } from "../type.ts";
import type { VersionVector } from "../vector.ts";
import { StateCopy } from "./state-copy.ts";

/** What `encode`, `decode` and `join` of a type do, with the same bytes and errors. */
export interface Stepwise {
  /** A state that is encoded in at most so many bytes needs no steps. */
  readonly smallBytesMax: number;
  /** The state as it is now, in pieces; it may change between the steps. With `vector` as `encodeSince`. */
  encode(state: unknown, vector?: VersionVector): Generator<void, Uint8Array[]>;
  /** `ours`: the vector of the replica that will join it, whose values may be left out. */
  decode(body: Uint8Array, ours?: VersionVector): Generator<void, unknown>;
  /** Joins what `decode` has made, which is of no use afterwards. */
  join(state: unknown, decoded: unknown, ours: VersionVector, theirs: VersionVector, touched?: Set<string>): void;
}

/** The `decode` of a format that has steps of its own. */
export interface SteppedDecoder<State = unknown> {
  (body: Uint8Array): State;
  stepwise?: typeof stepwise;
  /** Of a format that has no other steps: decodes a stored state. */
  load?: (body: Uint8Array, stepBytes: number) => Generator<void, State>;
}

/**
 * Steps of about `stepBytes` of the encoded state; undefined for a type that does not use the kernel's format.
 *
 * @internal For the other packages of this project.
 */
export function stepwise(type: AnyCrdtType, stepBytes: number): Stepwise | undefined {
  // Not a member of the type: one that is spread from a kernel type and has a codec of its own would inherit it.
  if (!kernelDecoders.has(type.decode)) return (type.decode as SteppedDecoder).stepwise?.(type, stepBytes);
  if (type.encode !== encodeWhole || type.encodeSince !== encodeState || type.join !== joinState) return undefined;
  return {
    smallBytesMax: stepBytes,
    encode(state: KernelState, vector) {
      const copy = new StateCopy();
      walk(state.root, copy);
      return encodeCopy(copy, [...state.actors.names], vector?.clone(), stepBytes);
    },
    *decode(body, ours) {
      const reader = new StateReader((type.create() as KernelState).root.kind, body, ours);
      while (!reader.read(stepBytes)) yield;
      return reader.state;
    },
    join: joinDecoded,
  };
}

function* encodeCopy(
  copy: StateCopy,
  actors: readonly Actor[],
  vector: VersionVector | undefined,
  stepBytes: number,
): Generator<void, Uint8Array[]> {
  const survey = new Survey();
  let items = 0;
  yield* copy.replay(survey, () => ++items % stepBytes === 0);
  const writer = new Writer();
  const pieces: Uint8Array[] = [];
  for (const _ of copy.replay(new StateWriter(writer, actors, survey, vector), () => writer.length >= stepBytes)) {
    pieces.push(writer.take());
    writer.reset();
    yield;
  }
  return [...pieces, writer.take()];
}
