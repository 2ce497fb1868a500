// Replaces `load-fleet.ts` in browsers, so that pages do not download the code of a fleet server.
import { invalid } from "../option-checks.ts";

export function startServer(): never {
  throw invalid("fleet and feeds need Node.js");
}

export { startServer as forgetFeed };
