// The type of encrypted groups for a node without keys. It imports no code that decrypts.
import { CrdtError } from "../error.ts";
import type { CrdtType } from "../type.ts";
import { type BoxSet, addBox, boxesOf, decodeBoxes, encodeBoxes } from "./box-set.ts";
import { type Box, damaged, isCheckpoint, readBox } from "./box.ts";

/** The state of an encrypted group. Programs do not look into it. */
export interface SealedState extends BoxSet {
  /** The decrypted state, in memory only; undefined without a key. */
  opened: { take(boxes: readonly Box[], touched: Set<string> | undefined): void } | undefined;
  /** @internal Boxes that a locked checkpoint has replaced. This device shows them, and does not replicate them. */
  recalled?: readonly Box[];
  /** @internal Called after checkpoints of others were added, with the boxes from before. */
  onCheckpoints?: (former: Box[], checkpoints: Box[]) => void;
}

/** What a node without keys can read of an encrypted group. */
export interface SealedSummary {
  /** How many encrypted copies of the whole state it holds. */
  readonly checkpoints: number;
  /** How many single encrypted writes it holds. */
  readonly changes: number;
  /** The size of both. */
  readonly bytes: number;
}

function take(state: SealedState, boxes: readonly Box[], touched?: Set<string>): SealedState {
  const former = state.onCheckpoints && boxes.some(isCheckpoint) && boxesOf(state);
  const added = boxes.filter((box) => addBox(state, box));
  state.opened?.take(added, touched);
  if (former) state.onCheckpoints?.(former, added.filter(isCheckpoint));
  return state;
}

function create(): SealedState {
  return { checkpoints: [], changes: [], opened: undefined };
}

/**
 * The type of all encrypted groups, for a node that has no keys: `createNode({ types: [sealedLog] })`. With it, the node stores,
 * merges, compacts and serves groups that devices open with `sealed`. It contains no cipher. `builtinTypes` includes it.
 */
export const sealedLog: CrdtType<SealedState, SealedSummary, object> = {
  name: "sealed",
  create,
  apply: (state, delta, at, touched) => void take(state, [readBox(at, new Uint8Array(delta))], touched),
  join(state, body, ours, theirs, touched) {
    const boxes = decodeBoxes(body).filter(({ actor, seq }) => !ours.covers(actor, seq));
    // Such a box would arrive again as an event.
    if (boxes.some(({ actor, seq }) => !theirs.covers(actor, seq))) throw damaged();
    // A few new boxes must not keep the whole body in memory.
    take(
      state,
      boxes.map((box) => ({ ...box, bytes: new Uint8Array(box.bytes) })),
      touched,
    );
  },
  encode: (state) => encodeBoxes(state),
  encodeSince: encodeBoxes,
  // A retired key may open the replaced boxes, which stay among the recent events of a node.
  hasReplaced: (state, vector) => state.checkpoints.some(({ covers }) => !vector.includes(covers)),
  decode: (body) => take(create(), decodeBoxes(new Uint8Array(body))),
  canonical: (state, writer) => writer.raw(encodeBoxes(state)),
  mutator: () => ({}),
  view: () => ({}),
  value: (state) =>
    Object.freeze({
      checkpoints: state.checkpoints.length,
      changes: state.changes.length,
      bytes: boxesOf(state).reduce((sum, { bytes }) => sum + bytes.length, 0),
    }),
  messages: {
    seal() {
      throw new CrdtError("NO_KEY", "presence and broadcasts need the key: use sealed()");
    },
    open: () => undefined,
  },
  isKeyless: true,
};
