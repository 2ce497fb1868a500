// When the unconfirmed edits of a Yjs document are replaced by their net effect.
import { rebaserOf } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import { eventsOfAll } from "../../../core/events/run-parts.ts";
import type { GroupEngine } from "../../../core/group/engine.ts";
import { writeNumber } from "../../common/write-ids.ts";
import type { NotesOfGroup } from "../../rebase/write-notes.ts";
import type { GroupWrites } from "./group-writes.ts";

/**
 * Whether a rebase can release the edits of a document that has reached the server's size limit. The edit that does not fit blocks
 * all later ones, including those that delete it again. True only once for each size, because a rebase downloads the whole group.
 */
export function fitsNow({ engine, vector }: Group, record: GroupWrites, bytesMax: number | undefined): boolean {
  const [former, events] = [record.measured, vector.total()];
  if (bytesMax === undefined || engine === undefined || former?.events === events) return false;
  const { type } = engine;
  const bytes = rebaserOf(type)?.condensedBytes?.(type, engine.state);
  if (bytes === undefined) return false;
  record.measured = { events, bytes };
  return bytes <= bytesMax && bytes !== former?.bytes;
}

/** Fewer events are not worth two more round trips. */
const MERGED_EVENTS_MIN = 256;
/** A rebase downloads the document, so the backlog must be this part of it. */
const MERGED_PART_MIN = 1 / 5;

/** Whether the unconfirmed edits of a document are better sent as one difference. That ends the session tokens which name them. */
export function isWorthMerging(engine: GroupEngine, notes: NotesOfGroup): boolean {
  if (rebaserOf(engine.type)?.condensedBytes === undefined) return false;
  const events = eventsOfAll(engine.ownRuns());
  const bytes = engine.ownRuns().reduce((sum, run) => sum + run.bytes.length, 0);
  return (
    events.length >= MERGED_EVENTS_MIN &&
    bytes >= MERGED_PART_MIN * engine.bytes &&
    !events.some((event) => notes.get(writeNumber(event))?.isInToken)
  );
}
