// Gives the holder's node the keys of an encrypted group, which it needs only for a rebase.
import type { Group } from "../../core/directory/group.ts";
import type { Driver } from "../../node/driver.ts";

/**
 * A tab's calls carry no keys. The holder tries the encrypted types in its own option `types`: a group decrypts
 * only with its own keys and inner type.
 */
export function findKeys({ core, options }: Driver, group: Group): void {
  if (group.handles === 0 || group.isEmpty) return;
  for (const type of options.types) {
    if (type.encryption === undefined || type.name !== group.typeName) continue;
    try {
      return core.table.unlock(group, type.forGroup?.(group.key) ?? type, false, false);
    } catch {
      // The next type may fit. If none does, the rebase waits, and a notice says so.
    }
  }
}
