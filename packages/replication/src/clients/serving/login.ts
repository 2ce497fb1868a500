// The credentials that a client has presented on its link, and the rights that they add up to.
import type { Credential, Level } from "../../core/wire/messages.ts";
import { type Identity, Rights, type RightsEnvironment } from "../access/permissions/rights.ts";
import { higher } from "../access/permissions/rules.ts";

/** Rechecks that come faster than `identify` answers must not hold a login back for ever. */
const REPEATS_MAX = 3;

/** A client presents all its credentials together. They replace the former ones once each is identified. */
export class Login {
  readonly #application: RightsEnvironment;
  /** What the `Rights` get. */
  readonly #environment: RightsEnvironment;
  #rights: readonly Rights[] = [];
  /** The number of the presentation that counts; 0 before the first. */
  serial = 0;
  /** When the first of the credentials ends, in Unix milliseconds. */
  expiresAt: number = Number.POSITIVE_INFINITY;
  isExpired = false;
  /** Whether valid credentials are being identified again, which is not the client's delay. */
  isRepeating = false;
  /** The latest presentation, until it counts or has failed. */
  #presented: Credential | undefined;
  /** The users of the rechecks that came while that was being identified; "" stands for all. */
  readonly #rechecked = new Set<string>();
  /** Whether a recheck has been answered meanwhile. */
  #isOvertaken = false;
  /** During the last repetition: the answers to rechecks, which wait so that nothing overtakes it. */
  #held: (() => void)[] | undefined;

  constructor(environment: RightsEnvironment) {
    this.#application = environment;
    this.#environment = {
      ...environment,
      identify: (credential, done) =>
        environment.identify(credential, (identity) => {
          if (this.#held === undefined) done(identity);
          else this.#held.push(() => done(identity));
        }),
      isRenewing: () => this.#presented !== undefined,
      answered: (keys) => {
        if (keys === undefined) {
          this.#isOvertaken = true;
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
    if (this.#presented !== undefined) this.#rechecked.add(user);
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
    let left = presented.credentials.length;
    this.#rechecked.clear();
    this.#isOvertaken = false;
    if (left === 0) return this.#accept(presented, identities);
    if (repeats === 0) this.#held = [];
    for (const [index, credential] of presented.credentials.entries()) {
      this.#application.identify(credential, (identity) => {
        identities[index] = identity;
        if (--left === 0) this.#identified(presented, identities, repeats);
      });
    }
  }

  #identified(presented: Credential, identities: readonly Identity[], repeats: number): void {
    const latest = this.#presented ?? presented;
    // The answer may predate a revocation.
    const isStale = identities.some(
      (user) =>
        typeof user !== "string" && (this.#isOvertaken || this.#rechecked.has("") || this.#rechecked.has(user.id)),
    );
    this.isRepeating = isStale && repeats > 0;
    if (this.isRepeating) return this.#identify(latest, repeats - 1);
    const held = this.#held ?? [];
    this.#held = undefined;
    if (latest === presented) this.#accept(presented, identities);
    for (const release of held) release();
    if (latest !== presented) this.#identify(latest);
  }

  #accept(presented: Credential, identities: readonly Identity[]): void {
    this.#presented = undefined;
    this.isRepeating = false;
    if (identities.includes("unavailable")) {
      // The client presents them again. Until then the former ones decide about the groups that have waited.
      for (const rights of this.#rights) for (const key of this.#environment.selected) rights.select(key);
      return this.#environment.answered([]);
    }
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
    for (const user of this.#rechecked) this.recheck(user, "");
    this.#environment.answered();
  }
}
