// Derives a name for a client's user before a server has identified that user; see `Authors`.
import { urlToBase64 } from "../../basics/bytes.ts";
import { CHANGING, CONSTANT } from "../../clients/protocol/writes/authors.ts";
import { nodeDigits } from "../../core/node-name.ts";
import type { ResolvedNodeOptions } from "../../node/settings.ts";

type Login = Partial<Pick<ResolvedNodeOptions, "user" | "credential">>;

/** Made of hashes, because it is stored. `fetched`: what the function `credential` has just returned. */
export function claimOf({ user, credential }: Login, fetched?: readonly string[]): string | undefined {
  const isFunction = typeof credential === "function";
  const [first] = isFunction ? (fetched ?? []) : [credential].flat();
  const subject = subjectOf(first);
  const claim = first && (subject ? "" : isFunction ? CHANGING : CONSTANT) + nodeDigits(subject || first);
  return user === undefined ? claim : `${nodeDigits(user)}=${claim ?? ""}`;
}

/** The issuer and subject of a JSON Web Token, which stay the same when it is renewed. The server verifies the token. */
function subjectOf(token = ""): string | undefined {
  try {
    const payload = atob(urlToBase64(token.split(".")[1] ?? ""));
    const { iss, sub } = JSON.parse(payload) as { iss?: string; sub?: string };
    return sub && `${iss} ${sub}`;
  } catch {
    return undefined;
  }
}
