// The steps of the kernel's format.
import type { Actor } from "../actor.ts";
import { Writer } from "../codec.ts";
import { joinDecoded, joinState } from "../kernel/join.ts";
import type { KernelState } from "../kernel/state.ts";
import { StateReader, StateWriter, encodeState, encodeWhole } from "../kernel/state-codec.ts";
import { Survey, walk } from "../kernel/state-walk.ts";
import { copyState } from "../kernel/store-copy.ts";
import type { AnyCrdtType } from "../type.ts";
import type { VersionVector } from "../vector.ts";
import { StateCopy } from "./state-copy.ts";
import type { Stepwise } from "./stepwise.ts";

export function kernelSteps(type: AnyCrdtType, stepBytes: number): Stepwise | undefined {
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
    copy: copyState,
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
