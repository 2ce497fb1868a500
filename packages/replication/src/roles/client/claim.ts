// The name by which releases up to 0.6.0 have stored the author of writes, if they lacked the option `user`; see `storage-user.ts`.
import { urlToBase64 } from "../../basics/bytes.ts";
import type { CredentialSource } from "../../clients/access/access-options.ts";
import { nodeDigits } from "../../core/node-name.ts";

/** `credentials`: what the source has given. */
export function claimOf(source: CredentialSource, [first]: readonly string[]): string | undefined {
  const subject = subjectOf(first);
  return first && (subject ? "" : typeof source === "function" ? "~" : "!") + nodeDigits(subject || first);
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
