// What a node does with its notices when the program does not ask for them.
import type { Notice } from "./settings.ts";

/** The part of a node's options that decides where notices go. */
interface Listeners {
  readonly onNotice?: (notice: Notice) => void;
  readonly logger?: object;
  readonly access?: object;
}

/** These say that a write was dropped, or does not leave this node. */
const OF_WRITES = ["WRITE_REFUSED", "MOVED_ASIDE", "EDITS_NOT_SAVED", "NOT_REPLICATED"];

/** The option `onNotice`. By default it prints the notices about the node's own writes, unless a logger gets them. */
export function noticeListener({ onNotice, logger, access }: Listeners): (notice: Notice) => void {
  return (
    onNotice ??
    (({ code, message }) => {
      // What a server refuses is a user's write. That user is notified, and must not be able to fill the server's console.
      if (!logger && OF_WRITES.includes(code) && !(access && code === "WRITE_REFUSED"))
        // oxlint-disable-next-line no-console -- the program has given no other way to report a lost write
        console.warn(`coppice: ${code}: ${message}`);
    })
  );
}
