import { Turns } from "../../harness/waiting.ts";

const locks = new Map<string, Turns>();

function request(name: string, { signal }: { signal?: AbortSignal }, hold: () => Promise<unknown>): Promise<unknown> {
  const turns = locks.get(name) ?? new Turns();
  locks.set(name, turns);
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    const take = async (): Promise<unknown> => {
      signal?.throwIfAborted();
      signal?.removeEventListener("abort", abort);
      return await hold();
    };
    turns.take(take).then(resolve, reject);
  });
}

/** Gives Node.js as much of the Web Locks API as `coppice/tabs` needs, unless it has its own. */
export function provideWebLocks(): void {
  if ((globalThis as { navigator?: { locks?: unknown } }).navigator?.locks !== undefined) return;
  Object.defineProperty(globalThis, "navigator", { value: { locks: { request } }, configurable: true });
}
