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

/** Installs browser globals with which the messages between tabs can be held back. */
export function slowChannels() {
  const globals = browserGlobals() as { BroadcastChannel: typeof BroadcastChannel };
  const { prototype } = globals.BroadcastChannel;
  const post = Reflect.get(prototype, "postMessage");
  /** The channels between a tab and the leader, in the order in which the tabs were opened. */
  const names = new Set<string>();
  let held: (() => void)[] | undefined;
  let only: string | undefined;
  prototype.postMessage = function (message) {
    const copy: unknown = structuredClone(message);
    if (typeof message === "object" && message !== null && "term" in message) names.add(this.name);
    if (held && (only ?? this.name) === this.name) held.push(() => post.call(this, copy));
    else post.call(this, copy);
  };
  return {
    /** Holds all messages, or those from and to the tab with this index. */
    hold(tab?: number): void {
      held = [];
      only = tab === undefined ? undefined : [...names][tab];
    },
    /** Lets the oldest message pass. */
    step(): void {
      held?.shift()?.();
    },
    /** Loses the held messages, as when their sender ends before it has sent them. */
    drop(): void {
      held = undefined;
    },
    release(): void {
      for (const send of held ?? []) send();
      held = undefined;
    },
    [Symbol.dispose]: replaceGlobals(globals),
  };
}
