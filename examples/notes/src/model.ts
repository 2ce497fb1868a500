// The data that server and pages share.
import type { GroupId } from "coppice";
import { attachmentTypes } from "coppice/attachments";
import { defineTable } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";
import * as z from "zod/mini";

/** The text of a note, and when it was edited. Its group is `["texts", owner, id]`. */
export const text = yjsDoc({ body: "xml", about: "map" });

export const noteSchema = z.object({
  owner: z.string(),
  id: z.uuid(),
});

export const shareSchema = z.extend(noteSchema, {
  user: z.string().check(z.minLength(1), z.maxLength(20)),
  level: z.enum(["read", "write"]),
});

export type NoteRef = z.infer<typeof noteSchema>;

/** Each user's own notes. */
export const notes = defineTable({ name: "notes", key: ["owner", "id"], partitionBy: "owner", schema: noteSchema });

/** With whom each user shares which note. The owner writes it, offline too; the server decides by it. */
export const shares = defineTable({
  name: "shares",
  key: ["owner", "id", "user"],
  partitionBy: "owner",
  schema: shareSchema,
});

/** What is shared with each user. The server writes it. */
export const inbox = defineTable({
  name: "inbox",
  key: ["user", "owner", "id"],
  partitionBy: "user",
  schema: shareSchema,
  indexes: { owner: "owner" },
});

/** Who has edited each note last, for each user who may read it. The server writes it. */
export const edits = defineTable({
  name: "edits",
  key: ["user", "owner", "id"],
  partitionBy: "user",
  schema: z.object({ user: z.string(), owner: z.string(), id: z.string(), by: z.string() }),
});

/** Everybody who has an account. */
export const people = defineTable({ name: "people", key: "name", schema: z.object({ name: z.string() }) });

export const types = [text, notes.type, shares.type, inbox.type, edits.type, people.type, ...attachmentTypes];

/** Keystrokes are passed on without waiting for the disk. */
export const policies = { texts: { publish: "at-once" } } as const;

export const textId = ({ owner, id }: NoteRef) => ["texts", owner, id] as const;

/** The prefix of the attachments that hold a note's images. */
export const imagesId = ({ owner, id }: NoteRef) => ["images", owner, id] as const;

/** The note whose text or images a group holds, if any. */
export function noteOf(group: GroupId): NoteRef | undefined {
  const [domain, owner, id, ...rest] = typeof group === "string" ? [] : group;
  const isOfNote = domain === "images" || (domain === "texts" && rest.length === 0);
  return isOfNote && typeof owner === "string" && typeof id === "string" ? { owner, id } : undefined;
}
