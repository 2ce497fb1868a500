// Recognizes a table that was only refreshed, when its recent runs do not reach back far enough to show that.
// Otherwise a sink that writes back each row that it gets would be sent a large table without end.
import { summarizeRows } from "@coppice/crdt";
import type { GroupEngine } from "../../core/group/engine.ts";

/** Each feed needs its last one. */
const VERSIONS_MAX = 8;

/** By version, the oldest first. */
const summaries = new WeakMap<GroupEngine, Map<string, string>>();

/** Whether a group has the rows that it had at the version `since`. That is known only if an earlier call has seen that version. */
export function hasSameRows(engine: GroupEngine, version: string, since: string): boolean {
  if (engine.typeName !== "rowmap" || engine.hasUnknownType) return false;
  const known = summaries.get(engine) ?? new Map<string, string>();
  const summary = summarizeRows(engine.state);
  const isSame = known.get(since) === summary;
  summaries.set(engine, known.set(version, summary));
  for (const oldest of known.keys()) if (known.size > VERSIONS_MAX) known.delete(oldest);
  return isSame;
}
