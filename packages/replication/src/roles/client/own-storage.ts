// Keeps a client out of another user's storage.
import { invalid } from "../../basics/option-checks.ts";
import { type CredentialSource, fetchCredentials } from "../../clients/access/access-options.ts";
import type { OutboxRecord } from "../../clients/protocol/writes/outbox.ts";
import { type StorageUser, mayOpen, optionIn } from "../../clients/protocol/writes/storage-user.ts";
import type { NodeParts } from "../../node/start-node.ts";
import { claimOf } from "./claim.ts";

/** How long the function `credential` may take. */
export const CREDENTIAL_MS = 30_000;

interface Login {
  readonly user?: string | undefined;
  readonly credential?: CredentialSource | undefined;
}

/** For a lasting storage. Throws `INVALID_OPTIONS` unless the client names its user, or is a guest. */
export function requireUser({ user, credential = [] }: Login): void {
  if (user !== undefined || (Array.isArray(credential) && credential.length === 0)) return;
  throw invalid(
    "a client with a credential and a lasting storage needs the option user: pass the id of the account, and give each user a storage",
  );
}

/** Resolves with the user of a client that may open this storage. Rejects with `INVALID_OPTIONS`, before anything is read or written. */
export async function checkStorageUser(
  { options, storage }: NodeParts,
  record: OutboxRecord | undefined,
): Promise<StorageUser> {
  const { user, credential = [] } = options;
  const isLasting = storage.durability("-").durable;
  if (isLasting) requireUser(options);
  if (record === undefined || mayOpen(record, { user }, isLasting)) return { user };
  const isNamed = optionIn(record.pending ?? record.claim) !== "";
  const fetched = isNamed ? [] : await fetchCredentials(credential, AbortSignal.timeout(CREDENTIAL_MS)).catch(() => []);
  const opener = { user, claim: claimOf(credential, fetched) };
  if (mayOpen(record, opener, isLasting)) return opener;
  const remedy = 'give each user a storage, such as levelStorage("app-" + user), or let its user call eraseClient';
  throw invalid(
    isNamed || user === undefined
      ? `this storage belongs to ${user === undefined ? "a user" : "another user"}: ${remedy}`
      : `this storage was used without the option user, and opens only if that is the id of its account: ${remedy}`,
  );
}
