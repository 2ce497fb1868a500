/**
 * A document is *blind* if this client has begun it with initial content, and has not seen the server's copy. That copy may have
 * grown from the same content, so an edit of one side can delete what the other has written. Nothing is sent or merged until the
 * server's copy has turned out to be empty, or has been checked as a whole.
 */
import type { Group } from "../../../core/directory/group.ts";
import type { NotesOfGroup } from "../../rebase/write-notes.ts";
import { confirmedVector } from "./confirmed-runs.ts";

export function isBlind({ engine, isEmpty }: Group, notes: NotesOfGroup): boolean {
  if (engine?.isDocument !== true || isEmpty) return false;
  return [...notes.values()].some((note) => note.isBlind) && confirmedVector(engine).total() === 0;
}
