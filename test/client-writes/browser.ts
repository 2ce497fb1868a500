// Tabs whose messages a test controls.
import { browserGlobals, replaceGlobals } from "../simulation/browser-globals.ts";

export { browserGlobals, replaceGlobals };

/** Installs browser globals with which the messages between tabs can be held back. */
export function slowChannels() {
  const globals = browserGlobals() as { BroadcastChannel: typeof BroadcastChannel };
  const { prototype } = globals.BroadcastChannel;
  const post = Reflect.get(prototype, "postMessage");
  /** The channels between a tab and the leader, in the order in which the tabs were opened. */
  const names = new Set<string>();
  let held: (() => void)[] | undefined;
  let only: string | undefined;
  /** The end of each channel that has posted first, which is the leader's. */
  const leaderEnds = new Map<string, unknown>();
  let sender: unknown;
  prototype.postMessage = function (message) {
    const copy: unknown = structuredClone(message);
    if (typeof message === "object" && message !== null && "term" in message) names.add(this.name);
    if (!leaderEnds.has(this.name)) leaderEnds.set(this.name, this);
    if (held && (only ?? this.name) === this.name && (sender ?? this) === this) held.push(() => post.call(this, copy));
    else post.call(this, copy);
  };
  return {
    /** Holds all messages, or those from and to the tab with this index. */
    hold(tab?: number): void {
      held = [];
      only = tab === undefined ? undefined : [...names][tab];
      sender = undefined;
    },
    /** Holds only the messages to the tab with this index, as a long task in that tab does. */
    holdMessagesTo(tab: number): void {
      this.hold(tab);
      sender = leaderEnds.get(only ?? "");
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
