import { rebaserOf } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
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
