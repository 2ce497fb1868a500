/**
 * Every device rotates when it learns of a removal. The remover's key alone would not do: meanwhile, the removed device may have
 * shared a key of a higher generation with this one.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { Pairing } from "coppice/libp2p";
import type { KeyRing } from "coppice/sealed";

interface Stored {
  readonly handled: readonly string[];
  readonly invites: readonly string[];
}

export class Removals {
  readonly #devices: Pairing;
  readonly #ring: KeyRing;
  readonly #path: string;
  #stored: Stored;

  /** Call this after `join`: the keys in a code follow the removals so far. */
  constructor(devices: Pairing, ring: KeyRing, data: string) {
    this.#devices = devices;
    this.#ring = ring;
    this.#path = `${data}/removals.json`;
    this.#stored = { handled: this.#known(), invites: [] };
    if (existsSync(this.#path)) this.#stored = JSON.parse(readFileSync(this.#path, "utf8")) as Stored;
    else this.#store({});
  }

  /** The removals that the newest key follows. */
  get handled(): readonly string[] {
    return this.#stored.handled;
  }

  areAllIn(removals: readonly string[]): boolean {
    return this.#known().every((removal) => removals.includes(removal));
  }

  /** Returns an invite that the next removal revokes, because a lost device may have a copy. */
  async invite(label: string): Promise<string> {
    const invite = await this.#devices.invite({ label, expiresInSeconds: 3600 });
    this.#store({ invites: [...this.#stored.invites, invite] });
    return invite;
  }

  /** After a crash halfway, the next start does it again. */
  async rotateIfDue(): Promise<void> {
    while (!this.areAllIn(this.handled)) {
      const [handled, { invites }] = [this.#known(), this.#stored];
      await Promise.all([this.#ring.rotate(), ...invites.map((invite) => this.#devices.revoke(invite))]);
      this.#store({ handled, invites: this.#stored.invites.slice(invites.length) });
    }
  }

  /** `at` tells two removals of one device apart. */
  #known(): string[] {
    return this.#devices.roll?.entries().flatMap(({ peer, at, isRemoved }) => (isRemoved ? `${peer} ${at}` : [])) ?? [];
  }

  #store(change: Partial<Stored>): void {
    this.#stored = { ...this.#stored, ...change };
    writeFileSync(`${this.#path}.new`, JSON.stringify(this.#stored), { mode: 0o600, flush: true });
    renameSync(`${this.#path}.new`, this.#path);
  }
}
