/** What links need of a browser. Same names as `platform-node.ts`. */
import { ReplicationError } from "../../error.ts";

/** Throws `INVALID_OPTIONS`: a page cannot listen. */
export function secretsIn(): never {
  throw new ReplicationError("INVALID_OPTIONS", "a page cannot be a relay: call startRelay in Node.js");
}

/** A text that changes when this device changes its network, as far as the browser tells. */
export function networkName(): string {
  const { navigator } = globalThis as { navigator?: { onLine?: boolean } };
  return String(navigator?.onLine);
}

/** Bytes that the caller fills. */
export function allocate(bytes: number): Uint8Array {
  return new Uint8Array(bytes);
}

/** Runs a task once what is going on has ended. */
export function soon(task: () => void): void {
  setTimeout(task);
}

/** A page ends whatever runs. */
export function unref<Timer>(timer: Timer): Timer {
  return timer;
}
