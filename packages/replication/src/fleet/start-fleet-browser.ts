// Replaces `load-fleet.ts` in browsers, so that pages do not download the code of a fleet server.
import { invalid } from "../option-checks.ts";

export function startFleetNode(): never {
  throw invalid("a browser cannot be a server of a fleet; remove the option fleet, and connect with createClient");
}
