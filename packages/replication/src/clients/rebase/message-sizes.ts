// How large the message is in which a client sends its events.
import { type RunEvent, bytesInRun } from "../../core/events/run-parts.ts";
import type { GroupEngine } from "../../core/group/engine.ts";

/** The most bytes that a message has beside the run in it. */
export function messageHeadBytes({ key, typeName }: GroupEngine): number {
  return key.length + typeName.length + 16;
}

/** Whether a message with this event alone has at most `bytesMax`. */
export function fitsMessage(engine: GroupEngine, { delta, dependencies }: RunEvent, bytesMax: number): boolean {
  return messageHeadBytes(engine) + bytesInRun(delta.length, dependencies.length) <= bytesMax;
}
