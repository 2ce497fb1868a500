/** What links need of Node.js. Same names as `platform-browser.ts`. */
import { networkInterfaces } from "node:os";

export { secretsIn } from "./secret-files.ts";

/** A text that changes when this device changes its network. */
export function networkName(): string {
  try {
    return JSON.stringify(networkInterfaces());
  } catch {
    // Android and some sandboxes forbid the call.
    return "";
  }
}

/** Bytes that the caller fills. */
export function allocate(bytes: number): Uint8Array {
  return Buffer.allocUnsafe(bytes);
}

/** Runs a task once what is going on has ended. */
export function soon(task: () => void): void {
  setImmediate(task);
}

/** Lets the process end although a timer runs. */
export function unref<Timer extends NodeJS.Timeout>(timer: Timer): Timer {
  return timer.unref();
}
