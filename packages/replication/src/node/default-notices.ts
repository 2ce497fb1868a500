// What a node does with its notices when the program does not ask for them.
import type { Notice } from "./settings.ts";

/** The part of a node's options that decides where notices go. */
interface Listeners {
  readonly onNotice?: (notice: Notice) => void;
  readonly logger?: object;
  readonly access?: object;
  readonly credential?: unknown;
}

/** These say that a write was dropped, is not stored, shown or expired, or does not leave this node or reach a sink. */
const OF_WRITES =
  /^(WRITE_REFUSED|SET_ASIDE|EDITS_NOT_SAVED|NOT_EXPIRING|NOT_REPLICATED|STORAGE_DAMAGED|STORAGE_FAILED|STORAGE_MISSING|NO_KEY|DEVICE_REMOVED|ACCESS_UNAVAILABLE|CREDENTIAL_|FEED_)/;

/** The option `onNotice`. By default it prints the notices that explain a missing write, unless a logger gets them. */
export function noticeListener({ onNotice, logger, access, credential }: Listeners): (notice: Notice) => void {
  return (
    onNotice ??
    (({ code, message }) => {
      // A refused user or peer gets its own notice, and must not be able to fill the console of the node that refuses it.
      const isOwn =
        code === "NOT_ADMITTED" ? credential : OF_WRITES.test(code) && !(access && code === "WRITE_REFUSED");
      // oxlint-disable-next-line no-console -- the program has given no other way to report a lost write
      if (!logger && isOwn) console.warn(`coppice: ${code}: ${message}`);
    })
  );
}
