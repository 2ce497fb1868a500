// Users, levels and rules: the part of rights that needs no decision.
import { type GroupId, groupKeyPrefixes } from "@coppice/storage";
import { selectionOf } from "../directory/selections.ts";
import { LEVELS, type Level } from "../wire/messages.ts";

/**
 * For each level, the groups that have it. A tuple stands for that group and all below it (`[]` for every tuple), a string
 * for the one group of that id. Where several rules cover a group, the highest level counts.
 */
export type Rules = { readonly [level in Exclude<Level, "none">]?: readonly GroupId[] };

/** Who a credential says that it is. */
export interface User {
  /** The application's name for the user, of 1 to 256 characters. Readers of a group see it in presence and broadcasts. */
  readonly id: string;
  /** `decide` is not asked about a group that one of these covers. */
  readonly rules?: Rules | undefined;
  /** When the credential ends, in Unix milliseconds. Default: never. */
  readonly expiresAt?: number | undefined;
  /** Whatever else `decide` needs to know. */
  readonly claims?: Readonly<Record<string, unknown>> | undefined;
}

/**
 * Whether `level` includes `needed`.
 *
 * @internal For the other packages of this project.
 */
export function allows(level: Level, needed: Level): boolean {
  return level === needed || level === "delete" || needed === "none" || (level === "write" && needed === "read");
}

export function higher(a: Level, b: Level): Level {
  return allows(a, b) ? a : b;
}

/**
 * Rules by selection (`selections.ts`), so that a group's level takes one look-up for each element of its id.
 *
 * @internal For the other packages of this project.
 */
export class CompiledRules {
  readonly #levels = new Map<string, Level>();

  /** Throws `TypeError` for what are no rules, and `INVALID_GROUP_ID`. */
  constructor(rules: Rules = {}) {
    for (const [name, ids = []] of Object.entries<readonly GroupId[] | undefined>(rules)) {
      const level = LEVELS.find((known) => known === name);
      if (level === undefined || level === "none" || !Array.isArray(ids)) {
        throw new TypeError(`rules are lists of group ids under read, write or delete; ${name} is not`);
      }
      for (const selection of ids.map(selectionOf)) {
        this.#levels.set(selection, higher(level, this.#levels.get(selection) ?? "none"));
      }
    }
  }

  /** The level of each selection that has a rule. */
  get levels(): ReadonlyMap<string, Level> {
    return this.#levels;
  }

  /** The level of the group of a valid key; undefined when no rule covers it. */
  levelOf(key: string): Level | undefined {
    if (this.#levels.size === 0) return undefined;
    let highest: Level | undefined;
    for (const selection of groupKeyPrefixes(key)) {
      const level = this.#levels.get(selection);
      if (level !== undefined) highest = higher(level, highest ?? "none");
    }
    return highest;
  }
}
