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
/** The same for a smaller backlog, even if most of it was deleted again. */
const MERGED_BYTES_MIN = 256 * 1024;
/** A rebase downloads the document, so the backlog must be this part of it. */
const MERGED_PART_MIN = 1 / 5;

/** Whether the unconfirmed edits of a document are better sent as one difference. That ends the session tokens which name them. */
export function isWorthMerging(engine: GroupEngine, notes: NotesOfGroup): boolean {
  const { type } = engine;
  const rebaser = rebaserOf(type);
  const bytes = backlogBytes(engine);
  if (rebaser?.condensedBytes === undefined || bytes < MERGED_PART_MIN * engine.bytes) return false;
  const events = eventsOfAll(engine.ownRuns());
  if (events.some((event) => notes.get(writeNumber(event))?.isInToken)) return false;
  if (events.length >= MERGED_EVENTS_MIN) return true;
  return mayBeMostlyDeleted(engine) && rebaser.condensedBytes(type, engine.state) < bytes / 2;
}

/** Whether a large backlog has a deletion, as after a photo was pasted by mistake. This does not encode the document. */
export function mayBeMostlyDeleted(engine: GroupEngine): boolean {
  const rebaser = rebaserOf(engine.type);
  if (rebaser?.condensedBytes === undefined || backlogBytes(engine) < MERGED_BYTES_MIN) return false;
  return eventsOfAll(engine.ownRuns()).some(({ delta }) => rebaser.deletes?.(delta));
}

function backlogBytes(engine: GroupEngine): number {
  return engine.ownRuns().reduce((sum, run) => sum + run.bytes.length, 0);
}
