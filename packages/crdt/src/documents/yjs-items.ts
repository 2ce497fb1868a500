// The ids and sizes of the items of a Yjs document.
import * as Y from "yjs";
import type { Items } from "../rebase/rebaser.ts";
import type { YjsState } from "./yjs-state.ts";

export const yjsItems: Items<YjsState> = {
  idsIn(update) {
    const { from, to } = Y.parseUpdateMeta(update);
    return Array.from(to, ([client, end]) => [String(client), from.get(client) ?? 0, end]);
  },
  next: ({ replicated }, writer) => Y.getState(replicated.store, Number(writer)),
  bytesOf({ replicated: { store } }, writer, overlap) {
    let bytes = 0;
    for (const struct of store.clients.get(Number(writer)) ?? []) {
      const count = overlap(writer, struct.id.clock, struct.id.clock + struct.length);
      if (count === 0) continue;
      const encoder = new Y.UpdateEncoderV1();
      struct.write(encoder, 0);
      bytes += Math.ceil((encoder.toUint8Array().length * count) / struct.length);
    }
    return bytes;
  },
  waitingBytes: ({ replicated: { store } }) =>
    (store.pendingStructs?.update.length ?? 0) + (store.pendingDs?.length ?? 0),
};
