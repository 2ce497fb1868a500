// The credentials that a client has presented on its link, and the rights that they add up to.
import type { Credential, Level } from "../wire/messages.ts";
import { type Identity, Rights, type RightsEnvironment } from "../permissions/rights.ts";
import { higher } from "../permissions/rules.ts";

/** Rechecks that come faster than `identify` answers must not hold a login back for ever. */
const REPEATS_MAX = 3;

/** Whether two values are certainly equal. Claims can be anything, so class instances and cycles count as different. */
function isSame(a: unknown, b: unknown, depth: number = 8): boolean {
  if (a === b) return true;
  if (depth === 0 || !isPlain(a) || !isPlain(b)) return false;
  return Object.keys({ ...a, ...b }).every((key) => isSame(a[key], b[key], depth - 1));
}

function isPlain(value: unknown): value is Record<string, unknown> {
  return Array.isArray(value) || value?.constructor === Object;
}

/** A client presents all its credentials together. They replace the former ones once each is identified. */
export class Login {
  readonly #environment: RightsEnvironment;
  #rights: readonly Rights[] = [];
  /** The number of the presentation that counts; 0 before the first. */
  serial = 0;
  /** When the first of the credentials ends, in Unix milliseconds. */
  expiresAt: number = Number.POSITIVE_INFINITY;
  isExpired = false;
  /** The latest presentation, until it counts or has failed. */
  #presented: Credential | undefined;
  /** Whether a recheck came while that was being identified. */
  #isOutdated = false;
  /** Whether a recheck has also been answered meanwhile. */
  #isOvertaken = false;

  constructor(environment: RightsEnvironment) {
    this.#environment = {
      ...environment,
      answered: (keys) => {
        if (keys === undefined) {
          this.#isOvertaken = this.#isOutdated;
          this.#setRights(this.#rights.filter(({ isRevoked }) => !isRevoked));
        }
        environment.answered(keys);
      },
    };
  }

  /** Those of the accepted credentials. */
  get rights(): readonly Rights[] {
    return this.#rights;
  }

  #setRights(all: readonly Rights[]): void {
    this.#rights = all;
    this.expiresAt = Math.min(...all.map(({ user }) => user.expiresAt ?? Number.POSITIVE_INFINITY));
  }

  /** Ends all credentials with the first: the levels of the others alone would refuse writes that only have to wait. */
  expire(): void {
    this.isExpired = true;
    this.#setRights([]);
  }

  /** The level of a selected group; undefined while a decision is missing, or no credential counts. */
  levelOf(key: string): Level | undefined {
    let highest: Level | undefined;
    for (const rights of this.#rights) {
      const level = rights.levelOf(key);
      if (level === undefined) return undefined;
      highest = higher(level, highest ?? "none");
    }
    return highest;
  }

  /** The level that rules alone give. */
  ruledLevelOf(key: string): Level {
    return this.#rights.reduce<Level>((level, { rules }) => higher(level, rules.levelOf(key) ?? "none"), "none");
  }

  /** See `Node.recheckAccess`; returns whether that concerns an accepted credential. */
  recheck(user: string, prefix: string): boolean {
    if (this.#presented !== undefined) this.#isOutdated = true;
    const concerned = this.#rights.filter((rights) => user === "" || rights.user.id === user);
    for (const rights of concerned) rights.recheck(prefix);
    return concerned.length > 0;
  }

  present(presented: Credential): void {
    const former = this.#presented;
    if (former?.serial === presented.serial) return;
    this.#presented = presented;
    if (former === undefined) this.#identify(presented);
  }

  #identify(presented: Credential, repeats: number = REPEATS_MAX): void {
    const identities: Identity[] = [];
    const granted = (): unknown => this.#rights.map(({ user }) => [user.id, user.rules, user.claims]);
    const before = granted();
    let left = presented.credentials.length;
    this.#isOutdated = this.#isOvertaken = false;
    if (left === 0) return this.#identified(presented, identities);
    for (const [index, credential] of presented.credentials.entries()) {
      this.#environment.identify(credential, (identity) => {
        identities[index] = identity;
        if (--left > 0) return;
        if (!this.#isOvertaken || (repeats <= 0 && isSame(before, granted())))
          return this.#identified(presented, identities);
        // The answer could bring back what that recheck has revoked. Once the former credentials end, nothing overtakes.
        if (repeats <= 0 && this.#rights.length > 0) {
          this.expire();
          this.#environment.answered();
        }
        this.#identify(this.#presented ?? presented, repeats - 1);
      });
    }
  }

  #identified(presented: Credential, identities: readonly Identity[]): void {
    if (this.#presented !== undefined && this.#presented !== presented) return this.#identify(this.#presented);
    this.#presented = undefined;
    // Without an answer the client presents them again.
    if (identities.includes("unavailable")) return;
    const former = new Map(this.#rights.map((rights) => [rights.user.id, rights]));
    this.#rights = identities.flatMap((user, index) => {
      if (typeof user === "string") return [];
      const credential = presented.credentials[index] ?? "";
      const kept = former.get(user.id);
      former.delete(user.id);
      kept?.renew(credential, user);
      return kept ?? new Rights(this.#environment, credential, user);
    });
    this.serial = presented.serial;
    this.isExpired = false;
    if (this.#isOutdated) this.recheck("", "");
    this.#environment.answered();
  }
}
