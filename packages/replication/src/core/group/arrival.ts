import { type HybridTime, unixMs } from "@coppice/crdt";

/** Timestamps that are less far ahead of the clock say well enough when their events arrived. */
export const AHEAD_MS_MAX = 100;

/**
 * The arrival time to store with new events of a group whose highest timestamp is `time`, if they need one. A write inherits
 * the timestamp of an earlier one from a fast clock, and a restore to a time would take it for a later write.
 */
export function arrivalOf(time: HybridTime, nowMs: number): number | undefined {
  return unixMs(time) > nowMs + AHEAD_MS_MAX ? Math.max(1, Math.floor(nowMs)) : undefined;
}
