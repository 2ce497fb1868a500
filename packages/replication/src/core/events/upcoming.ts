// Finds the events that a group is about to get, for a type that applies them faster together; see `CrdtType.foresee`.
import type { VersionVector } from "@coppice/crdt";
import { eventsOf } from "./run-parts.ts";
import { Run, decodeRuns } from "./run.ts";

/** By the bytes of a run, because its message may wait for a load or a decision, and is decoded again then. */
const successors = new WeakMap<Uint8Array, Uint8Array>();

/** Notes that two runs of one group will be applied in this order. */
export function chainRun(run: Uint8Array, next: Uint8Array): void {
  successors.set(run, next);
}

export function chainRuns(runs: readonly Run[]): readonly Run[] {
  runs.forEach(({ bytes }, index) => index > 0 && chainRun((runs[index - 1] as Run).bytes, bytes));
  return runs;
}

/** Decodes and chains the runs of journal records, up to the first damaged record. */
export function decodeAhead(records: readonly { readonly bytes: Uint8Array }[]): Run[][] {
  const decoded: Run[][] = [];
  try {
    for (const { bytes } of records) decoded.push(decodeRuns(bytes));
  } catch {
    // It is reported when its turn comes.
  }
  chainRuns(decoded.flat());
  return decoded;
}

/** The deltas of a run and of its successors that a group lacks, up to the first run that cannot follow. */
export function* upcomingDeltas(first: Run, known: VersionVector): Generator<Uint8Array> {
  const vector = known.clone();
  for (let run = first; run.canFollow(vector);) {
    for (const { actor, seq, delta } of eventsOf(run)) if (!vector.covers(actor, seq)) yield delta;
    vector.set(run.actor, Math.max(run.lastSeq, vector.get(run.actor)));
    const next = successors.get(run.bytes);
    if (next === undefined) return;
    run = Run.decode(next);
  }
}
