// Documents with the history of an author who types, corrects and jumps about. Every run makes the same ones.
import * as Y from "yjs";
import { rowSource } from "../ageing/measure.ts";

/** About that of the history `automerge-paper` in josephg/editing-traces. */
const CHAPTER_BYTES = 300_000;
const EDIT_BYTES = 39;

type Edit = readonly [at: number, deleted: number, inserted: string];

/** Returns a source of the edits of one text. Each types about 17 letters, and deletes about 7. */
function author(): () => Edit {
  const rows = rowSource();
  let [seed, length, cursor] = [1, 0, 0];
  const random = (below: number): number => (seed = (seed * 48_271) % 2_147_483_647) % below;
  return () => {
    if (random(8) === 0) cursor = random(length + 1);
    const deleted = Math.min(cursor, random(15));
    const inserted = `${String(rows(1, 1 + random(4))[0]?.[1]["title"])} `;
    const at = cursor - deleted;
    cursor = at + inserted.length;
    length += inserted.length - deleted;
    return [at, deleted, inserted];
  };
}

/** An update of about so many bytes, with the texts `chapter0`, `chapter1` and so on, each by another author. */
export function yjsBook(bytes: number): Uint8Array {
  const chapters = Math.ceil(bytes / CHAPTER_BYTES);
  const book = new Y.Doc();

  for (let index = 0; index < chapters; index++) {
    book.clientID = 0x70_00_00_00 + index;
    const [text, next] = [book.getText(`chapter${index}`), author()];
    book.transact(() => {
      for (let left = bytes / chapters / EDIT_BYTES; left > 0; left--) {
        const [at, deleted, inserted] = next();
        text.delete(at, deleted);
        text.insert(at, inserted);
      }
    });
  }
  return Y.encodeStateAsUpdate(book);
}

/** A saved document of at least so many bytes, with a change for each edit. */
export async function automergeText(bytes: number): Promise<Uint8Array> {
  const A = await import("@automerge/automerge");
  // `A.change` takes time in proportion to the text.
  const backend = A.getBackend(A.init({ actor: "0123456789abcdef" }));
  const [text, next] = [backend.putObject("_root", "text", ""), author()];
  for (;;) {
    for (let left = 50; left > 0; left--) {
      backend.splice(text, ...next());
      backend.commit(undefined, 0);
    }
    const saved = backend.save();
    if (saved.length >= bytes) return saved;
  }
}
