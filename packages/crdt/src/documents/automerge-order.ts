// Automerge sorts the changes of one call by itself. A batch must not get events accepted that a replica would refuse one by one.
import * as A from "@automerge/automerge";

interface Operation {
  readonly obj: string;
  readonly elemId?: string;
  readonly pred: readonly string[];
}

/** Whether no change of an event refers to a change of a later event. Throws if Automerge cannot read one. */
export function isInOrder(events: readonly (readonly Uint8Array[])[]): boolean {
  const hashes = new Set<string>();
  /** For each actor, the first operation and the first change of the later events. */
  const firsts = new Map<string, { readonly startOp: number; readonly seq: number }>();
  const isLater = (id = ""): boolean => {
    const [counter, actor = ""] = id.split("@");
    return Number(counter) >= (firsts.get(actor)?.startOp ?? Infinity);
  };
  for (const event of events.toReversed()) {
    const changes = event.map((bytes) => A.decodeChange(bytes));
    for (const { actor, seq, deps, ops } of changes) {
      if (seq >= (firsts.get(actor)?.seq ?? Infinity) || deps.some((hash) => hashes.has(hash))) return false;
      if (ops.some(({ obj, elemId, pred }: Operation) => isLater(obj) || isLater(elemId) || pred.some(isLater)))
        return false;
    }
    for (const { actor, seq, startOp, hash } of changes) {
      const first = firsts.get(actor) ?? { startOp, seq };
      firsts.set(actor, { startOp: Math.min(startOp, first.startOp), seq: Math.min(seq, first.seq) });
      hashes.add(hash);
    }
  }
  return true;
}
