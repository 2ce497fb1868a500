// Compares and joins what is stored of a group, without a node. A repeated import needs this for groups that a node has changed.
import type { AnyCrdtType, VersionVector } from "@coppice/crdt";
import type { ContentRules, GroupSnapshot } from "@coppice/storage";
import { decodeRuns } from "../../core/events/run.ts";
import { CausalPast } from "../../core/group/causal-past.ts";
import { digestOf } from "./point-in-time.ts";

export function contentRules(types: readonly AnyCrdtType[]): ContentRules {
  return {
    digest: digestOf,
    vectorAfter,
    join(ours, theirs) {
      const type = types.find(({ name }) => name === ours.type);
      return type && joined(type, ours, theirs);
    },
  };
}

/** A journal is in causal order, so its runs leave no gap. */
function vectorAfter(base: VersionVector, records: readonly { readonly bytes: Uint8Array }[]): VersionVector {
  const vector = base.clone();
  for (const { actor, lastSeq } of records.flatMap(({ bytes }) => decodeRuns(bytes)))
    if (vector.get(actor) < lastSeq) vector.set(actor, lastSeq);
  return vector;
}

function joined(type: AnyCrdtType, ours: GroupSnapshot, theirs: GroupSnapshot): GroupSnapshot {
  const state: unknown = type.decode(ours.body);
  type.join(state, theirs.body, ours.vector, theirs.vector, undefined);
  const past = new CausalPast(ours.digest);
  past.load(ours.vector, ours.frontier);
  past.join(theirs.vector, theirs.frontier);
  const { vector, frontier } = past;
  return { ...ours, vector, frontier, time: Math.max(ours.time, theirs.time), body: type.encode(state) };
}
