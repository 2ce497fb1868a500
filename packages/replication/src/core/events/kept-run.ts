import { ACTOR_BYTES, Reader } from "@coppice/crdt";
import { type Dependency, Run } from "./run.ts";

/** Bytes of the longest run that is worth packing. */
const PACKED_MAX = 256;
/** Bytes that hold the actor, the first sequence number and the count. */
const HEAD_BYTES_MAX = ACTOR_BYTES + 5 + 5;
const head = new Uint8Array(HEAD_BYTES_MAX);

/**
 * A run as it is kept in memory for long. Small ones are strings with one character for each byte: a `Run` with its
 * byte array takes 330 bytes more.
 */
export type KeptRun = Run | string;

/** An array of each length, used again: V8 takes arguments from a byte array one by one, in its runtime. */
const codesByLength: number[][] = [];

export function pack(run: Run): KeptRun {
  const { bytes } = run;
  const { length } = bytes;
  if (length > PACKED_MAX) return run;
  const codes = (codesByLength[length] ??= []);
  for (let at = 0; at < length; at++) codes[at] = bytes[at] as number;
  return String.fromCharCode(...codes);
}

export function unpack(kept: KeptRun): Run {
  if (typeof kept !== "string") return kept;
  return Run.decode(bytesOf(kept, new Uint8Array(kept.length)));
}

/** The last event of a run. */
export function lastOf(kept: KeptRun): Dependency {
  if (typeof kept !== "string") {
    const { actor, lastSeq } = kept;
    return { actor, seq: lastSeq };
  }
  const reader = new Reader(bytesOf(kept, head));
  const actor = reader.actor();
  const firstSeq = reader.uint();
  return { actor, seq: firstSeq + reader.uint() - 1 };
}

/** About what a run takes in memory, with its place in a list. */
export function memoryOf(kept: KeptRun): number {
  return typeof kept === "string" ? kept.length + 32 : kept.bytes.length + 300;
}

/** Fills `bytes` with what a string begins with. */
function bytesOf(text: string, bytes: Uint8Array): Uint8Array {
  const length = Math.min(text.length, bytes.length);
  for (let at = 0; at < length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}
