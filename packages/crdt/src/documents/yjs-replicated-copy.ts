// What a Yjs document holds without the edits of a user who may only read it.
import * as Y from "yjs";
import { loadState } from "./yjs-update.ts";

/** Less is not worth another encoding of the document. */
const LOG_BYTES_MIN = 64 * 1024;

/**
 * Yjs cannot take an edit back, and an editor cannot be refused. So a reader's edits stay in the live document, and this copy is
 * what gets stored and compared. Most readers change nothing, so it is kept as bytes until it is needed.
 */
export class ReplicatedCopy {
  /** Whether the live document has more. */
  isAltered = false;
  /** Whether a notice has said so. */
  isReported = false;
  readonly #gc: boolean;
  readonly #log: Uint8Array[];
  #room: number;
  #doc: Y.Doc | undefined;

  /** @param state the whole document as one update */
  constructor(state: Uint8Array, gc: boolean) {
    this.#gc = gc;
    this.#log = [state];
    this.#room = Math.max(LOG_BYTES_MIN, state.length);
  }

  get doc(): Y.Doc {
    const doc = (this.#doc ??= new Y.Doc({ gc: this.#gc }));
    for (const update of this.#log.splice(0)) loadState(doc, update);
    return doc;
  }

  /** Takes updates of other replicas. Returns false once it is cheaper to copy the live document again. */
  follow(updates: readonly Uint8Array[]): boolean {
    for (const update of updates) {
      if (this.isAltered) loadState(this.doc, update);
      else this.#log.push(update);
      this.#room -= update.length;
    }
    return this.isAltered || this.#room > 0;
  }
}
