import type { ImportOptions } from "@coppice/storage";
import { digestOf } from "./point-in-time.ts";

let now = Date.UTC(2026, 0);

/** The options of a restore, with a clock that runs fast enough that the import does not wait for it. */
export function renewal(): ImportOptions {
  return { renew: { digest: digestOf }, overwrite: { digest: digestOf }, now: () => (now += 10_000) };
}
