import { rebaserOf } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import { condensedCopy } from "../../group/rebase.ts";

/**
 * Finds out when a rebase can release the edits of a document that has reached the server's size limit. The edit that does not
 * fit blocks all later ones, including those that delete it again.
 */
export class FullDocuments {
  /** The last measurement of each group. */
  readonly #measured = new WeakMap<Group, { readonly events: number; readonly bytes: number }>();

  /** Whether the document fits on this device. True only once for each size, because a rebase downloads the whole group. */
  fitsNow(group: Group, bytesMax: number | undefined): boolean {
    const { engine } = group;
    const [former, events] = [this.#measured.get(group), group.vector.total()];
    if (bytesMax === undefined || engine === undefined || former?.events === events) return false;
    const { type } = engine;
    if (rebaserOf(type)?.deletions === undefined) return false;
    const bytes = type.encode(condensedCopy(type, engine.state)).length;
    this.#measured.set(group, { events, bytes });
    return bytes <= bytesMax && bytes !== former?.bytes;
  }
}
