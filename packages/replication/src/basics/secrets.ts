// The small files that a node stores beside its groups. Backends cannot list them, so a move of the node copies those named here.
import type { BaseGroupStorage } from "@coppice/storage";

export const NODE_SECRETS = [
  "dialled",
  "empty-subdocuments",
  "expiry",
  "first-copy",
  "former-states",
  "identity",
  "imports",
  "kept",
  "known-members",
  "levels",
  "lineage",
  "losses",
  "outbox",
  "outside",
  "pairing",
  "pins",
  "rings",
  "shares",
  "spaces",
  "standings",
  "unsynced-peers",
  "usage-0",
  "usage-1",
  "usage-2",
  "usage-3",
  "usage-4",
  "usage-5",
  "usage-6",
  "usage-7",
  "voters",
] as const;

/** The secret `rings` lists those of the key rings. */
export type SecretName = (typeof NODE_SECRETS)[number] | `ring-${string}`;

/** Accepts only a name that a move copies. The method itself is public, and takes any name. */
export function writeSecret(
  storage: Pick<BaseGroupStorage, "writeSecret">,
  name: SecretName,
  bytes: Uint8Array,
): Promise<void> {
  return storage.writeSecret(name, bytes);
}
