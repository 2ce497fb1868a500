// The part of an encrypted group's rebaser that only documents need. Pages that encrypt other types do not load it.
import { VersionVector } from "../vector.ts";
import type { Boxing, Rebaser } from "./rebaser.ts";

/**
 * The inner deltas that `difference` and `divide` have returned placeholders for. A box needs the stamp of its event, which the
 * engine chooses later. A placeholder is zeros of the box's size, so plain bytes never reach the engine.
 */
const placeholders = new WeakMap<Uint8Array, Uint8Array>();

/** Is called on the rebaser of the inner type. */
export function sealedMembers<Sealed>(this: Rebaser<unknown>, boxing: Boxing<Sealed>): Partial<Rebaser<Sealed>> {
  const { openedOf } = boxing;
  const placeholder = (state: Sealed, delta: Uint8Array): Uint8Array => {
    const zeros = new Uint8Array(delta.length + openedOf(state).writer.overheadBytes);
    placeholders.set(zeros, delta);
    return zeros;
  };
  const divide: Rebaser<Sealed>["divide"] = (state, bytes, bytesMax, lost) => {
    const { writer, state: document } = openedOf(state);
    const delta = placeholders.get(bytes) ?? (writer.oversize as Uint8Array);
    // The box that is being divided has replaced the frontier, which the first part follows again.
    const room = bytesMax - Math.max(writer.overheadBytes, bytes.length - delta.length + boxing.overheadBytesMin);
    return (this.divide?.(document, delta, room, lost) ?? [delta]).map((part) => placeholder(state, part));
  };
  return {
    restoring: Reflect.get(this, "restoring") as Required<Rebaser<Sealed>>["restoring"],
    includes: Reflect.get(this, "includes") as Required<Rebaser<Sealed>>["includes"],
    difference: (state, former) => {
      const delta = this.difference?.(openedOf(state).state, openedOf(former).state);
      return delta && placeholder(state, delta);
    },
    ...(this.divide !== undefined && { divide }),
    adds: (bytes, at, values) => {
      const delta = boxing.open(bytes, at)?.delta;
      return delta !== undefined && delta.length > 0 && this.adds?.(delta, at, values) === true;
    },
    emit(state, part, transaction) {
      const { writer } = openedOf(state);
      const within = writer.within(transaction);
      within.begin();
      within.delta.raw(placeholders.get(part) as Uint8Array);
      writer.emit(transaction);
    },
    losers: (state, former) => this.losers?.(openedOf(state).state, openedOf(former).state) ?? [false, false],
    mayClash: (state, incoming) => {
      // Only the whole state tells what is in the boxes of a body.
      if (!("delta" in incoming)) return this.mayClash !== undefined;
      const delta = boxing.open(incoming.delta, incoming)?.delta;
      return !!delta?.length && this.mayClash?.(openedOf(state).state, { ...incoming, delta }) === true;
    },
    hold: (live, state) => this.hold?.(openedOf(live).state, openedOf(state).state) === true,
    isHolding: (state) => this.isHolding?.(openedOf(state).state) === true,
    keepDocument(state, former, touched) {
      const [opened, { state: document }] = [openedOf(state), openedOf(former)];
      opened.type.join(document, opened.type.encode(opened.state), new VersionVector(), opened.vector, touched);
      opened.state = document;
      opened.writer.isQuiet = false;
    },
  };
}
