/**
 * The secret `placement` of a node's default backend: which domains have stored groups in other backends. It is JSON, as in
 * `{"version":1,"home":"level:/data","domains":{"views":"lmdb:/views"}}`. It holds the names of backends, which have no credentials.
 */
import { newerFormat } from "../../error.ts";

export const PLACEMENT_SECRET = "placement";
const VERSION = 1;

export interface PlacementRecord {
  /** The default backend at the time of writing, by which a reader can tell that it was moved or copied. */
  readonly home: string;
  readonly domains: ReadonlyMap<string, string>;
}

export function encodePlacement({ home, domains }: PlacementRecord): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ version: VERSION, home, domains: Object.fromEntries(domains) }));
}

/**
 * A damaged record counts as absent, because the next start rebuilds it. Throws `UNSUPPORTED_FORMAT`.
 *
 * @internal For the other packages of this project.
 */
export function decodePlacement(bytes: Uint8Array | undefined): PlacementRecord | undefined {
  const { version, home, domains } = parse(bytes) ?? {};
  if (typeof version === "number" && version > VERSION) throw newerFormat("a placement record", version);
  if (typeof home !== "string") return undefined;
  return { home, domains: new Map(Object.entries(domains ?? {}).map(([domain, place]) => [domain, String(place)])) };
}

function parse(bytes: Uint8Array | undefined): Record<string, unknown> | undefined {
  try {
    return JSON.parse(new TextDecoder().decode(bytes)) as Record<string, unknown>;
  } catch {
    return undefined;
  }
}
