import type { RottenFile, StorageBackend } from "../backend.ts";
import type { LossRecord } from "./loss-record.ts";
import type { Damage } from "./storage-types.ts";

/** What was found in words; undefined for what somebody was told of before. */
export function reasonOf({ rottenAt, bytes }: RottenFile): string | undefined {
  if (rottenAt === undefined) return undefined;
  const where = bytes === 0 ? "it is gone" : `it is corrupt${rottenAt < 0 ? "" : ` at byte ${rottenAt}`}`;
  return `${where}: later writes may be missing`;
}

/** Whether the engine has mended its files, and nobody has looked yet for what was lost with them. */
export function hasLosses(backend: StorageBackend): boolean {
  return backend.mayHaveLost({ key: "" });
}

export const UNSOUGHT = "damaged files of the engine were repaired, and writes may be missing";

/** Reports the damage that the last `open` of a backend found. With `isHeard`, a later `open` omits it. */
export async function tellRotten(
  backend: StorageBackend,
  onDamage: (damage: Damage) => void,
  isHeard: boolean,
  losses: LossRecord | undefined,
): Promise<void> {
  const tell = (reason: string): void => onDamage({ id: undefined, record: "engine", action: "quarantined", reason });
  const reasons = backend.rottenFiles.flatMap((file) => {
    const reason = reasonOf(file);
    return reason === undefined ? [] : [`${file.place}: ${reason}`];
  });
  const all = hasLosses(backend)
    ? [...reasons, `${backend.name}: ${UNSOUGHT}; to find the affected groups, repair it`]
    : reasons;
  for (const reason of all) tell(reason);
  const isRecorded = await losses?.add(all.map((reason) => ({ id: undefined, reason })));
  if (isHeard && reasons.length > 0 && isRecorded !== false) await backend.toldOfRot();
}
