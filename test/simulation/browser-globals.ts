// What tabs need of a browser, on the virtual clock.
import { abortable } from "@coppice/storage/basics";

/** Replaces globals until the returned function is called. */
export function replaceGlobals(values: Record<string, unknown>): () => void {
  const former = Object.keys(values).map((name) => [name, Object.getOwnPropertyDescriptor(globalThis, name)] as const);
  for (const [name, value] of Object.entries(values))
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
  return () => {
    for (const [name, descriptor] of former) {
      if (descriptor === undefined) Reflect.deleteProperty(globalThis, name);
      else Object.defineProperty(globalThis, name, descriptor);
    }
  };
}

/** Web Locks and `BroadcastChannel`. The channel of Node.js delivers in real time, which would make runs differ. */
export function browserGlobals(): Record<string, unknown> {
  const queues = new Map<string, Promise<unknown>>();
  const request = (name: string, { signal }: { signal: AbortSignal }, hold: () => unknown): Promise<unknown> => {
    const ahead = queues.get(name) ?? Promise.resolve();
    const held = abortable(ahead, signal).then(hold);
    queues.set(name, Promise.allSettled([ahead, held]));
    return held;
  };
  const open = new Set<Channel>();
  class Channel {
    readonly name: string;
    onmessage: ((event: { data: unknown }) => void) | undefined;

    constructor(name: string) {
      this.name = name;
      open.add(this);
    }

    postMessage(message: unknown): void {
      for (const other of open) {
        if (other === this || other.name !== this.name) continue;
        const data = structuredClone(message);
        setImmediate(() => open.has(other) && other.onmessage?.({ data }));
      }
    }

    close(): void {
      open.delete(this);
    }
  }
  return { navigator: { locks: { request } }, BroadcastChannel: Channel };
}
