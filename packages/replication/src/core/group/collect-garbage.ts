import type { VersionVector } from "@coppice/crdt";
import type { GroupEngine } from "./engine.ts";

/**
 * Frees what no replica needs, given that every one knows `stable`; returns how many items. Makes no event.
 *
 * @param drop frees them in place of the type
 */
export function collectGarbage(engine: GroupEngine, stable: VersionVector, drop?: () => number): number {
  const collected = drop?.() ?? engine.type.collect?.(engine.state, stable) ?? 0;
  if (collected > 0) engine.collected();
  return collected;
}
