// Which keys and inventory lines of a backend belong to one domain.
import type { StorageBackend } from "../backend.ts";
import { encodeDomainPrefixes } from "../group-id.ts";
import { GROUP_SPACES, NODE_KEYS, NOTE_SPACE, RECORD_SPACE } from "./formats/store-keys.ts";
import { inventoryText, readInventory } from "./inventory.ts";

const NOTE_KINDS = "abcdefghijklmnopqrstuvwxyz";

/**
 * Whether an open backend has groups, of one domain or of any. Deleted groups count.
 *
 * @internal For the other packages of this project.
 */
export async function hasGroups(backend: StorageBackend, domain?: string): Promise<boolean> {
  for (const prefix of domain === undefined ? [""] : encodeDomainPrefixes(domain)) {
    for await (const _ of backend.scan({ prefix: RECORD_SPACE + prefix, limit: 1, values: false })) return true;
  }
  return false;
}

/**
 * What a domain's keys begin with. The node record is stored with the default domain.
 *
 * @internal For the other packages of this project.
 */
export function domainKeyPrefixes(domain: string): readonly string[] {
  const spaces = [...GROUP_SPACES, ...NOTE_KINDS.split("").map((kind) => NOTE_SPACE + kind)];
  const prefixes = spaces.flatMap((space) => encodeDomainPrefixes(domain).map((prefix) => space + prefix));
  return domain === "" ? [...prefixes, ...NODE_KEYS] : prefixes;
}

/**
 * Replaces a domain's entries in the inventory of `backend` with those of `source`, or with none.
 *
 * @internal For the other packages of this project.
 */
export async function replaceInventoryOf(
  domain: string,
  backend: StorageBackend,
  source?: StorageBackend,
): Promise<void> {
  const prefixes = encodeDomainPrefixes(domain);
  const isOfDomain = (key: string): boolean => prefixes.some((prefix) => key.startsWith(prefix));
  const kept = [...(await readInventory(backend.inventory)).entries.values()].filter(({ key }) => !isOfDomain(key));
  const added = [...(await readInventory(source?.inventory)).entries.values()].filter(({ key }) => isOfDomain(key));
  await backend.inventory?.replace(inventoryText([...kept, ...added]));
}
