// The options by which an application says who its users are and what they may do.
import type { GroupId } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import type { Check, UserWrite } from "./permissions/check.ts";
import type { User } from "./permissions/rules.ts";
import { fitsCredential } from "../../core/wire/access-codec.ts";
import { CREDENTIALS_MAX, CREDENTIAL_BYTES_MAX, type Level } from "../../core/wire/messages.ts";
import { type OptionNames, checkInterval, checkNames, invalid } from "../../basics/option-checks.ts";
import type { PeerId } from "../../transport.ts";

export interface AccessContext {
  /** Aborted when the callback times out, or the node closes. */
  readonly signal: AbortSignal;
}

export interface IdentifyContext extends AccessContext {
  /** The client's authenticated peer id; undefined for HTTP callers and editors. */
  readonly peer: PeerId | undefined;
}

/**
 * Authenticates and authorizes clients. If a callback throws or times out in a requested recheck, or in two periodic ones, the
 * permissions that it decides are suspended until it answers.
 */
export interface Access {
  /**
   * Returns the user of a credential, or undefined to refuse it. Each recheck calls it again, so it also revokes
   * credentials.
   */
  identify(credential: string, context: IdentifyContext): User | undefined | Promise<User | undefined>;
  /**
   * Returns an access level for each group, in order. It is called for groups that none of the user's rules covers.
   * Default: `none`.
   */
  decide?(user: User, groups: readonly GroupId[], context: AccessContext): readonly Level[] | Promise<readonly Level[]>;
  /**
   * The groups from which the callbacks read permissions. While a server of a fleet cannot read or write one of them, it
   * disconnects its users and calls neither callback. Other nodes ignore it. Default: none.
   */
  readonly dependsOn?: readonly GroupId[];
  /** The timeout of `identify` and `decide`, in milliseconds. Default 5 000. */
  readonly timeoutMs?: number;
  /** How often both callbacks run again for open connections, in milliseconds. Default 300 000. */
  readonly recheckIntervalMs?: number;
  /**
   * Validates the writes of users that enter at this member, by client link or HTTP. The elements come from `checkRows`,
   * `checkEntries` and `checkValue`; all that cover a group must accept a write. Default: none.
   */
  readonly checks?: readonly Check[] | undefined;
  /**
   * Called after this member has stored a write or deletion of a user that entered here, for every type. One call may stand
   * for several writes that were sent together.
   */
  readonly onWrite?: ((write: UserWrite) => unknown) | undefined;
}

/** Selects the permissions to recheck. */
export interface RecheckOptions {
  /** A user's id. Default: every user. */
  readonly user?: string | undefined;
  /** A group id, with all groups below it. Default: every group. */
  readonly below?: GroupId | undefined;
}

/** One credential, or several whose rights add up, such as a login and a sharing link. */
export type Credentials = string | readonly string[];

/** A client's credentials, or a function that returns current ones. */
export type CredentialSource = Credentials | ((context: AccessContext) => Credentials | Promise<Credentials>);

/** Credentials as a list. Throws `INVALID_OPTIONS`, without showing them. */
export function checkCredentials(given: Credentials): readonly string[] {
  const all: readonly unknown[] = Array.isArray(given) ? given : [given];
  if (all.length <= CREDENTIALS_MAX && all.every((one) => typeof one === "string") && all.every(fitsCredential))
    return [...all];
  throw invalid(
    `credential must return a string of up to ${CREDENTIAL_BYTES_MAX} bytes, or a list of up to ${CREDENTIALS_MAX} such`,
  );
}

/** Calls the source if it is a function. Rejects as that does, or as {@link checkCredentials} throws. */
export async function fetchCredentials(source: CredentialSource, signal: AbortSignal): Promise<readonly string[]> {
  return checkCredentials(
    typeof source === "function" ? await abortable(Promise.resolve(source({ signal })), signal) : source,
  );
}

const ACCESS: OptionNames<Access> = {
  identify: true,
  decide: true,
  dependsOn: true,
  timeoutMs: true,
  recheckIntervalMs: true,
  checks: true,
  onWrite: true,
};

/** Throws `INVALID_OPTIONS`. */
export function checkAccess(access: Access | undefined): void {
  if (access === undefined) return;
  checkNames("access", access, ACCESS);
  if (typeof access.identify !== "function") throw invalid("access.identify must be a function that returns a user");
  if (access.decide !== undefined && typeof access.decide !== "function") {
    throw invalid("access.decide must be a function that returns a level for each group");
  }
  for (const name of ["timeoutMs", "recheckIntervalMs"] as const)
    if (access[name] !== undefined) checkInterval(`access.${name}`, access[name]);
}
