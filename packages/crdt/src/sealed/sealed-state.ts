// What a node and `coppice/sealed` ask about the state of an encrypted group.
import { CrdtError } from "../error.ts";
import type { AnyCrdtType } from "../type.ts";
import { type BoxSet, addBox, boxesOf, decodeBoxes, encodeBoxes } from "./box-set.ts";
import { type Box, haveSameKey, replaces } from "./box.ts";
import type { SealedState } from "./sealed-log.ts";
import { openedOf } from "./sealed-type.ts";

interface CheckpointGuard {
  /** The types, bound to the group, whose keys this device has; undefined if its keys are not loaded yet. */
  readers(): readonly AnyCrdtType[] | undefined;
  hasRing(): boolean;
  /** Whether the group is open, or is being opened. */
  isInUse(): boolean;
  /** Gets an encoded state with boxes that a later type or key may open, and 32 bits that identify it. */
  keepUnread(body: Uint8Array, id: number): void;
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

/** Adds to the recalled boxes, because a checkpoint may replace more while the stored ones are being read. */
function remember(state: SealedState, boxes: readonly Box[]): readonly Box[] {
  const isReplaced = (box: Box): boolean => state.checkpoints.some((checkpoint) => replaces(checkpoint, box));
  const all = [...(state.recalled ?? []), ...boxes].filter(isReplaced);
  return (state.recalled = [...new Map(all.map((box) => [`${box.actor} ${box.seq}`, box])).values()]);
}

function recall(state: SealedState, bodies: readonly Uint8Array[]): void {
  const recalled = remember(
    state,
    bodies.flatMap((body) => decodeBoxes(body)),
  );
  if (state.opened !== undefined) openedOf(state).recall(recalled);
}

/**
 * Keys are derived for an inner type, so a device that lacks the type cannot find out what it can read. It keeps every replaced box,
 * unless a checkpoint under the same key has its content.
 */
function keepUnread(state: SealedState, former: readonly Box[], device: CheckpointGuard): void {
  const changes = former.filter((box) => {
    const replacing = state.checkpoints.filter((checkpoint) => replaces(checkpoint, box));
    return replacing.length > 0 && !replacing.some((checkpoint) => haveSameKey(checkpoint, box));
  });
  if (changes.length === 0) return;
  if (device.isInUse()) remember(state, changes);
  const body = encodeBoxes({ checkpoints: [], changes });
  // It ends with the authentication tag of a box.
  device.keepUnread(
    body,
    body.subarray(-4).reduce((id, byte) => 256 * id + byte, 0),
  );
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
    if (states === undefined) return keepUnread(state, former, device);
    if (state.opened !== undefined) states.push(state);
    const opens = (box: Box): boolean => states.some((each) => openedOf(each).keys.open(box));
    if (checkpoints.every(opens)) return;
    const readable = former.filter(opens);
    const hasType =
      readable.length + kept.length > 0 || (state.opened !== undefined && openedOf(state).vector.total() > 0);
    if (!hasType && (states.length > 0 || device.hasRing())) return keepUnread(state, former, device);
    const left = new Set(boxesOf(state));
    if (readable.every((box) => left.has(box))) return;
    const copy: BoxSet = { checkpoints: [], changes: [] };
    for (const box of new Set([...kept, ...readable])) addBox(copy, box);
    kept = boxesOf(copy);
    if (device.isInUse()) remember(state, kept);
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
  /** Reports when a checkpoint that the device cannot decrypt replaces boxes that it may read. Only the first call counts. */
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
