// Rebases the events of an encrypted group: opens each box, rebases its inner delta, and seals that as a change.
import { fromBase64 } from "../base64.ts";
import type { RebaseContext, Rebaser, WrittenEvent } from "../rebase/rebaser.ts";
import type { Stamp, Transaction } from "../type.ts";
import { type BoxKeys, type OpenBox, isCheckpoint, overheadBytes, readBox } from "./box.ts";
import type { Opened } from "./opened.ts";
import type { SealedState } from "./sealed-log.ts";

export function sealedRebaser(
  inner: Rebaser<unknown>,
  keys: BoxKeys,
  openedOf: (state: SealedState) => Opened,
): Rebaser<SealedState> {
  const openBox = (bytes: Uint8Array, at: Stamp): OpenBox | undefined => keys.open(readBox(at, bytes));
  const opened = (event: WrittenEvent): WrittenEvent => {
    const { delta = new Uint8Array(), time = event.time } = openBox(event.delta, event) ?? {};
    return { ...event, delta, time };
  };
  return {
    isRepeatable(bytes, at) {
      const open = openBox(bytes, at);
      if (open === undefined) return false;
      return (
        open.delta.length === 0 || inner.isRepeatable(open.delta, { actor: at.actor, seq: at.seq, time: open.time })
      );
    },
    // The state in a checkpoint is left out: it includes the writes that the server has refused.
    rewrite(state, bytes, at, transaction, context) {
      const open = openBox(bytes, at);
      if (open === undefined || open.delta.length === 0) return open !== undefined;
      const stamp = { actor: at.actor, seq: at.seq, time: open.time };
      const within = innerContext(context, openedOf);
      return seal(openedOf(state), transaction, (plain, into) => inner.rewrite(plain, open.delta, stamp, into, within));
    },
    outdated: (state, events, context, safeFrom) =>
      inner.outdated?.(openedOf(state).state, events.map(opened), innerContext(context, openedOf), safeFrom),
    removeAgain(state, names, transaction, context) {
      const [target, within] = [openedOf(state), innerContext(context, openedOf)];
      // An event that removes nothing must not count as written.
      return seal(
        target,
        transaction,
        (plain, into) => inner.removeAgain?.(plain, names, into, within) && target.writer.delta.length > 0,
      );
    },
    omissions: (facts) => inner.omissions?.(facts, opened),
    placesOf(bytes, at) {
      const open = openBox(bytes, at);
      return (open && inner.placesOf?.(open.delta, { ...at, time: open.time })) ?? [];
    },
    targetsOf(bytes, at) {
      const open = openBox(bytes, at);
      return (open && inner.targetsOf?.(open.delta, at)) ?? [];
    },
    removalsOf(bytes, at) {
      const open = openBox(bytes, at);
      return (open && inner.removalsOf?.(open.delta, at)) ?? [];
    },
    keysInBox: (at) => inner.keysOf?.(openBox(fromBase64(at.delta), at)?.delta ?? new Uint8Array(), at),
    traceOf: (state) => ({
      write(transaction) {
        const { writer } = openedOf(state);
        writer.within(transaction).begin();
        writer.emit(transaction);
      },
    }),
    timeOf: (bytes, at) => openBox(bytes, at)?.time,
    lean(bytes, at) {
      const box = readBox(at, bytes);
      const open = isCheckpoint(box) ? keys.open(box) : undefined;
      return open && new Uint8Array(open.delta.length + overheadBytes(open.follows.size));
    },
    lacksKey(state, vector, former, events) {
      const [has, had] = [openedOf(state).vector, openedOf(former).vector];
      const isHidden = [...vector].some(([actor, seq]) => Math.min(seq, had.get(actor)) > has.get(actor));
      return isHidden || events.some(({ actor, seq }) => !had.covers(actor, seq));
    },
    ...inner.sealedMembers?.({ openedOf, open: openBox, overheadBytesMin: overheadBytes(0) }),
  };
}

function innerContext(
  context: RebaseContext<SealedState>,
  openedOf: (state: SealedState) => Opened,
): RebaseContext<unknown> {
  const { state, vector } = openedOf(context.former);
  return { ...context, former: state, formerVector: vector };
}

/** Seals what `write` does to the inner state. Returns false if that fails. */
function seal(
  { writer, state }: Opened,
  outer: Transaction,
  write: (plain: unknown, within: Transaction) => unknown,
): boolean {
  const within = writer.within(outer);
  within.begin();
  if (!write(state, within)) return false;
  if (writer.delta.length > 0) writer.emit(outer);
  return true;
}
