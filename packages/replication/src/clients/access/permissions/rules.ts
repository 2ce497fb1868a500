// Users, levels and rules: the part of rights that needs no decision.
import { type GroupId, groupKeyPrefixes } from "@coppice/storage";
import { selectionOf } from "../../../core/directory/selections.ts";
import { allows } from "../../../core/levels.ts";
import { LEVELS, type Level } from "../../../core/wire/messages.ts";

/**
 * The groups for each access level. A tuple covers that group and all groups below it (`[]` covers every tuple), and a
 * string covers only that group. The highest matching level applies.
 */
export type Rules = { readonly [level in Exclude<Level, "none">]?: readonly GroupId[] };

/** What one account may use, by links and HTTP together. Each is a number from 0 to `Infinity`. */
export interface Budget {
  /** The bytes that the user has stored. Default: `limits.userBytesMax`. */
  readonly bytesMax?: number | undefined;
  /** The existing groups that the user has written to. Default 250 000. */
  readonly groupsMax?: number | undefined;
  /** Links, WebSockets and open requests at one server. Default 5 000. */
  readonly connectionsMax?: number | undefined;
  /** Watches and documents open in editors at one server. Default: half of the gateway's `watchersMax`. */
  readonly watchersMax?: number | undefined;
  /** The bytes of results that are kept for idempotency keys. Default: as `bytesMax`, but at least 16 MiB for small results. */
  readonly keptBytesMax?: number | undefined;
  /** The part of one server's time that the user's requests may take while other users wait, up to 1. Default 1/8. */
  readonly timeShareMax?: number | undefined;
}

/** The user that a credential identifies. */
export interface User {
  /** The application's name for the user, of 1 to 256 characters. Readers of a group see it in presence and broadcasts. */
  readonly id: string;
  /** The user's rules. `decide` is not called for groups that they cover. */
  readonly rules?: Rules | undefined;
  /** When the credential expires, in Unix milliseconds. Default: never. */
  readonly expiresAt?: number | undefined;
  /** Overrides the default budget. */
  readonly budget?: Budget | undefined;
  /** Any other data for `decide`. */
  readonly claims?: Readonly<Record<string, unknown>> | undefined;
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
