// The order of access levels.
import type { Level } from "./wire/messages.ts";

/**
 * Whether `level` includes `needed`.
 *
 * @internal For the other packages of this project.
 */
export function allows(level: Level, needed: Level): boolean {
  return level === needed || level === "delete" || needed === "none" || (level === "write" && needed === "read");
}
