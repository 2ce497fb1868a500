// Makes a stream of yamux return its window in portions.
import type { Stream } from "@libp2p/interface";

/** An eighth of the smallest window: the sender never waits for it. */
const PORTION_BYTES = 32 * 1024;

/** What a stream of `@libp2p/yamux` has beside its interface; a test watches that. */
interface YamuxStream {
  readonly recvWindow: number;
  readonly recvWindowCapacity: number;
  sendWindowUpdate?: () => void;
}

/**
 * By itself `@libp2p/yamux` answers every frame with a window update. That packet is a third of the work for a small
 * write, and wakes the sender. For streams whose protocol is agreed on: until then an update may carry a flag.
 */
export function batchWindowUpdates(stream: Stream): void {
  const yamux = stream as Stream & YamuxStream;
  const send = yamux.sendWindowUpdate?.bind(yamux);
  // An own property is the wrapper of an earlier call.
  if (send === undefined || Object.hasOwn(stream, "sendWindowUpdate")) return;
  yamux.sendWindowUpdate = () => {
    if (yamux.recvWindow - yamux.recvWindowCapacity < PORTION_BYTES) return;
    send();
  };
}
