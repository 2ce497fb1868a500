// Rebases the events of an encrypted group: opens each box, rebases its inner delta, and seals that as a change.
import { fromBase64 } from "../base64.ts";
import type { Rebaser } from "../rebase/rebaser.ts";
import type { Stamp } from "../type.ts";
import { type BoxKeys, type OpenBox, isCheckpoint, overheadBytes, readBox } from "./box.ts";
import type { Opened } from "./opened.ts";
import type { SealedState } from "./sealed-log.ts";

export function sealedRebaser(
  inner: Rebaser<unknown>,
  keys: BoxKeys,
  openedOf: (state: SealedState) => Opened,
): Rebaser<SealedState> {
  const openBox = (bytes: Uint8Array, at: Stamp): OpenBox | undefined => keys.open(readBox(at, bytes));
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
      const [{ writer, state: plain }, former] = [openedOf(state), openedOf(context.former)];
      const stamp = { actor: at.actor, seq: at.seq, time: open.time };
      const innerContext = { ...context, former: former.state, formerVector: former.vector };
      const within = writer.within(transaction);
      within.begin();
      if (!inner.rewrite(plain, open.delta, stamp, within, innerContext)) return false;
      if (writer.delta.length > 0) writer.emit(transaction);
      return true;
    },
    omissions: (facts) =>
      inner.omissions?.(facts, (event) => {
        const { delta = new Uint8Array(), time = event.time } = keys.open(readBox(event, event.delta)) ?? {};
        return { ...event, delta, time };
      }),
    placesOf(bytes, at) {
      const open = openBox(bytes, at);
      return (open && inner.placesOf?.(open.delta, { ...at, time: open.time })) ?? [];
    },
    targetsOf(bytes, at) {
      const open = openBox(bytes, at);
      return (open && inner.targetsOf?.(open.delta, at)) ?? [];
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
