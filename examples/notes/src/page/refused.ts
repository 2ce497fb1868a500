// The work that the server did not accept: finds it, turns it into a note of the user's own, or discards it.
import type { BaseNode, SetAsideContent, SetAsideGroup } from "coppice";
import { type AttachmentRef, isAttachmentRef } from "coppice/attachments";
import { setAsideDoc } from "coppice/yjs";
import type { XmlElement } from "yjs";
import { type NoteRef, noteOf } from "../model.ts";
import { copyImage, openImages } from "./image-files.ts";
import { pathOf } from "./library.ts";
import type { Workspace } from "./workspace.ts";

/** A version of a note with its images, images alone, or rows of a table. */
export interface Refused {
  readonly key: string;
  /** Undefined for rows. */
  readonly note: NoteRef | undefined;
  /** The text or the rows. */
  readonly content?: SetAsideContent;
  images?: readonly AttachmentRef[];
  /** An image consists of many groups, and each has a state. */
  readonly states: SetAsideGroup[];
}

export async function findRefused(node: BaseNode): Promise<Refused[]> {
  const states = await node.listSetAside();
  const found: Refused[] = [];
  for (const state of states.filter(({ id }) => id[0] !== "images")) {
    const content = await node.readSetAside(state.id, state.epoch, state.serial);
    const key = `${String(state.id)} ${state.epoch} ${state.serial}`;
    if (content !== undefined) found.push({ key, note: noteOf(state.id), content, states: [state] });
  }
  for (const state of states.filter(({ id }) => id[0] === "images")) {
    const note = noteOf(state.id);
    if (note === undefined) continue;
    let item = found.findLast((other) => other.note && pathOf(other.note) === pathOf(note));
    if (item === undefined) found.push((item = { key: pathOf(note), note, states: [] }));
    item.states.push(state);
    // The text must be offered even if its images cannot be listed.
    item.images ??= await refusedImages(node, note).catch(() => []);
  }
  return found;
}

async function refusedImages(node: BaseNode, note: NoteRef): Promise<AttachmentRef[]> {
  using files = await openImages(node, note);
  return (await files.list()).filter(({ state }) => state === "refused");
}

export async function discard(
  { node, library }: Workspace,
  { note, content, images = [], states }: Refused,
): Promise<void> {
  if (note !== undefined) await deleteImages(node, note, images);
  for (const { id, epoch, serial } of states) await node.removeSetAside(id, epoch, serial);
  if (note !== undefined && content !== undefined) await library.reopen(note);
}

/** Removes only what it has copied: the refused work may be the only copy. */
export async function keepAsNote(workspace: Workspace, { note, content, images = [] }: Refused): Promise<void> {
  if (note === undefined || content === undefined) return;
  const { node } = workspace;
  const doc = setAsideDoc(content);
  const id = crypto.randomUUID();
  using files = await openImages(node, { owner: workspace.name, id });
  const copied = new Set<string>();
  const elements = doc.getXmlFragment("body").querySelectorAll("image") as XmlElement<{ file: AttachmentRef }>[];
  for (const image of elements) {
    const file: unknown = image.getAttribute("file");
    const copy = await copyImage(node, file, note, files);
    if (copy === undefined) image.removeAttribute("file");
    else image.setAttribute("file", copy);
    if (copy !== undefined && isAttachmentRef(file)) copied.add(file.id);
  }
  await workspace.create(doc, id);
  await node.removeSetAside(content.id, content.epoch, content.serial);
  await workspace.library.reopen(note);
  await deleteImages(
    node,
    note,
    images.filter((image) => copied.has(image.id)),
  );
}

async function deleteImages(node: BaseNode, note: NoteRef, images: readonly AttachmentRef[]): Promise<void> {
  using files = await openImages(node, note);
  for (const image of images) await files.delete(image);
}
