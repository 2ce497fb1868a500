// The keys in the store of a `cappedCounter`. They are separate from the type, so that a rebase does not add it to every bundle.
import { KIND_BODY } from "../kernel/kinds.ts";
import { liveChild } from "../kernel/map-view.ts";
import type { MapStore, Store } from "../kernel/store.ts";

/** The key of the body in the counter's map. */
export const CAPPED = "$capped";
/** The key of a grant's size. */
export const LIMIT = "limit";

/** The body of a map that is a capped counter. */
export function cappedBody(map: Store | undefined): MapStore | undefined {
  return liveChild(map as MapStore | undefined, CAPPED, KIND_BODY) as MapStore | undefined;
}
