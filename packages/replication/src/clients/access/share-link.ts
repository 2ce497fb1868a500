// The text of a sharing link: `coppice-share:` and, encoded as the query of a URL, `group`, `level`, `secret`, and one
// `at` for each address.
import { type GroupId, formatGroupId, parseGroupId } from "@coppice/storage";
import type { Rules } from "./permissions/rules.ts";
import { ReplicationError } from "../../error.ts";

const SCHEME = "coppice-share:";
/** The share's id, and 32 random bytes. */
export const SHARE_SECRET: RegExp = /^share_([0-9a-f]{16})_[0-9a-f]{64}$/;

/** The content of a share link. */
export interface ShareLink {
  /** The addresses of the sharing node. Those of libp2p end with its peer id. */
  readonly addresses: readonly string[];
  /** For the option `credential`. */
  readonly credential: string;
  readonly group: GroupId;
  readonly level: keyof Rules;
}

export function isShareLevel(level: unknown): level is keyof Rules {
  return level === "read" || level === "write" || level === "delete";
}

export function formatShareLink({ addresses, credential, group, level }: ShareLink): string {
  const query = new URLSearchParams({ group: formatGroupId(group), level });
  for (const address of addresses) query.append("at", address);
  // Last, so that a link that was cut short is noticed.
  query.append("secret", credential);
  return `${SCHEME}${query.toString()}`;
}

/** Parses a link from `Node.share`. Throws `INVALID_TOKEN` and `INVALID_GROUP_ID`. */
export function parseShareLink(link: string): ShareLink {
  const text = link.trim();
  const query = new URLSearchParams(text.startsWith(SCHEME) ? text.slice(SCHEME.length) : "");
  const [addresses, credential, level] = [query.getAll("at"), query.get("secret") ?? "", query.get("level")];
  if (addresses.length === 0 || !SHARE_SECRET.test(credential) || !isShareLevel(level)) {
    throw new ReplicationError(
      "INVALID_TOKEN",
      `the share link is incomplete: copy all of it, starting with ${SCHEME}`,
    );
  }
  return { addresses, credential, group: parseGroupId(query.get("group") ?? ""), level };
}
