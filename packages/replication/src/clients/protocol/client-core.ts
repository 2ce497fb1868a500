import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { WriteNotes } from "../rebase/write-notes.ts";
import type { WriteSequence } from "../rebase/write-sequence.ts";

/** The core as the parts of a client see it. */
export interface ClientCore extends CoreEnvironment {
  readonly notes: WriteNotes;
  readonly sequence: WriteSequence;
}
