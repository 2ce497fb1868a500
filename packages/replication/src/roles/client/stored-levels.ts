// The levels that a client last heard, kept beside its other small files: JSON, a list of `[key, level, since, isAltered]`.
import { type BaseGroupStorage, decodeGroupKey } from "@coppice/storage";
import { decodeJson, encodeJson } from "../../basics/bytes.ts";
import type { OwnLevel } from "../../core/own-levels.ts";
import { LEVELS, type Level } from "../../core/wire/messages.ts";
import { writeSecret } from "../../basics/secrets.ts";

const FILE = "levels";

export async function readLevels(storage: BaseGroupStorage): Promise<ReadonlyMap<string, OwnLevel>> {
  const levels = new Map<string, OwnLevel>();
  const bytes = await storage.readSecret(FILE);
  if (bytes === undefined) return levels;
  try {
    for (const [key, level, since, isAltered] of decodeJson(bytes) as [string, Level, number, unknown][]) {
      decodeGroupKey(key);
      if (LEVELS.includes(level) && Number.isFinite(since))
        levels.set(key, { level, since, isAltered: isAltered === true });
    }
  } catch {
    // Only a cache: the server tells every level again, and enforces it.
  }
  return levels;
}

export async function writeLevels(storage: BaseGroupStorage, levels: ReadonlyMap<string, OwnLevel>): Promise<void> {
  const rows = [...levels].map(([key, { level, since, isAltered }]) => [key, level, since, isAltered]);
  await writeSecret(storage, FILE, encodeJson(rows));
}
