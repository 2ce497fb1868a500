// Replaces `load-fleet.ts` in browsers, so that pages do not download the code of a fleet server.
import { invalid } from "../basics/option-checks.ts";

export function startServer(): never {
  throw invalid("a browser cannot have the option fleet or feeds, nor the policy expireAfterMs");
}

export { startServer as forgetFeed, startServer as loadExpiry };
