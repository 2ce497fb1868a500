// What a node and `coppice/sealed` ask about the state of an encrypted group.
import { CrdtError } from "../error.ts";
import type { AnyCrdtType } from "../type.ts";
import { type BoxSet, addBox, boxesOf, decodeBoxes, encodeBoxes } from "./box-set.ts";
import { type Box, replaces } from "./box.ts";
import type { SealedState } from "./sealed-log.ts";
import { openedOf } from "./sealed-type.ts";

interface CheckpointGuard {
  /** The types, bound to the group, whose keys this device has; undefined if its keys are not loaded yet. */
  readers(): readonly AnyCrdtType[] | undefined;
  /** Gets an encoded state with all that was readable, which includes what earlier calls got. */
  keep(body: Uint8Array): void;
  /** A checkpoint was decrypted. */
  opened(): void;
}

function shows(state: SealedState, boxes: readonly Box[]): boolean {
  return state.opened !== undefined && boxes.every(({ actor, seq }) => openedOf(state).vector.covers(actor, seq));
}

function supersedes(state: SealedState, body: Uint8Array): boolean {
  // The decrypted state in memory still shows what a locked checkpoint has replaced.
  const open = state.checkpoints.filter((box) => shows(state, [box]));
  const isInOpen = ({ actor, seq }: Box): boolean => open.some(({ covers }) => covers.covers(actor, seq));
  const boxes = decodeBoxes(body);
  return open.length === state.checkpoints.length ? shows(state, boxes) : boxes.every(isInOpen);
}

function recall(state: SealedState, bodies: readonly Uint8Array[]): void {
  const isReplaced = (box: Box): boolean => state.checkpoints.some((checkpoint) => replaces(checkpoint, box));
  state.recalled = bodies.flatMap((body) => decodeBoxes(body)).filter(isReplaced);
  if (state.opened !== undefined) openedOf(state).recall(state.recalled);
}

function guard(state: SealedState, device: CheckpointGuard): void {
  let kept: Box[] = [];
  state.onCheckpoints ??= (former, checkpoints) => {
    if (shows(state, checkpoints)) {
      if (openedOf(state).locked === 0) kept = [];
      return device.opened();
    }
    if (former.length === 0) return;
    const states = device.readers()?.map((type) => type.create() as SealedState);
    if (states === undefined && kept.length > 0) return;
    if (state.opened !== undefined) states?.push(state);
    const opens = (box: Box): boolean | undefined => states?.some((each) => openedOf(each).keys.open(box));
    if (checkpoints.every(opens)) return;
    const readable = former.filter((box) => opens(box) ?? true);
    const left = new Set(boxesOf(state));
    if (readable.every((box) => left.has(box))) return;
    const copy: BoxSet = { checkpoints: [], changes: [] };
    for (const box of new Set([...kept, ...readable])) addBox(copy, box);
    kept = boxesOf(copy);
    device.keep(encodeBoxes(copy));
  };
}

/** @internal For the other packages of this project. */
export const sealedState: {
  locked(state: SealedState): number;
  hasOnlyStrays(state: SealedState): boolean;
  underOldKeys(state: SealedState): number;
  /** Whether a state has all writes of an encoded one, and would show them after a restart. */
  supersedes(state: SealedState, body: Uint8Array): boolean;
  hasLockedCheckpoint(state: SealedState): boolean;
  /** Shows the writes of encoded states that `guard` has reported. */
  recall(state: SealedState, bodies: readonly Uint8Array[]): void;
  /** Reports when a checkpoint that the device cannot decrypt replaces boxes that it can. Only the first call counts. */
  guard(state: SealedState, device: CheckpointGuard): void;
  /**
   * Call in a `mutate` callback: its event becomes a checkpoint. Returns a function that throws if none was made, and
   * otherwise tells whether a later state of the group is rid of the boxes under old keys that this one has.
   */
  reseal(state: SealedState): (later?: SealedState) => boolean;
} = {
  locked: (state) => openedOf(state).locked,
  hasOnlyStrays: (state) => openedOf(state).hasOnlyStrays,
  underOldKeys: (state) => openedOf(state).countOld(),
  supersedes,
  hasLockedCheckpoint: (state) => state.checkpoints.some((box) => !shows(state, [box])),
  recall,
  guard,
  reseal(state) {
    const { writer, vector } = openedOf(state);
    if (vector.total() === 0) return () => true;
    const covered = vector.clone();
    writer.isResealing = true;
    return (later) => {
      if (later?.opened !== undefined) return openedOf(later).countOld(covered) === 0;
      if (writer.obstacle !== undefined) throw new CrdtError("LIMIT_EXCEEDED", writer.obstacle);
      return true;
    };
  },
};
