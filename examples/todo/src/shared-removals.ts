// As removals.ts, for a shared list: every device rotates when a device that may have its newest key is no member any more.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { KeyRing } from "coppice/sealed";
import type { Space } from "coppice/spaces";
import type { Rotation } from "./handover.ts";

interface Stored {
  readonly holders: readonly string[];
  readonly codes: readonly string[];
}

export class SharedRemovals implements Rotation {
  readonly #space: Space;
  readonly #ring: KeyRing;
  readonly #path: string;
  #stored: Stored = { holders: [], codes: [] };

  constructor(space: Space, ring: KeyRing, data: string) {
    this.#space = space;
    this.#ring = ring;
    this.#path = `${data}/removals-${space.id}.json`;
    if (existsSync(this.#path)) this.#stored = JSON.parse(readFileSync(this.#path, "utf8")) as Stored;
  }

  members(): string[] {
    return this.#space.people().flatMap(({ devices }) => devices);
  }

  /** The devices that may have the newest key. */
  get handled(): readonly string[] {
    return this.#stored.holders;
  }

  areAllIn(holders: readonly string[]): boolean {
    const members = this.members();
    return holders.every((peer) => members.includes(peer));
  }

  /** Returns a code that the next removal revokes, because the removed person may have a copy. */
  async invite(name: string): Promise<string> {
    const code = await this.#space.invite(name);
    this.#store({ codes: [...this.#stored.codes, code] });
    return code;
  }

  async rotateIfDue(): Promise<void> {
    while (this.#space.state === "member") {
      const [holders, { codes }] = [this.members(), this.#stored];
      if (this.areAllIn(this.handled))
        return holders.length > this.handled.length ? this.#store({ holders }) : undefined;
      await Promise.all([this.#ring.rotate(), ...codes.map((code) => this.#space.revoke(code))]);
      this.#store({ holders, codes: this.#stored.codes.slice(codes.length) });
    }
  }

  #store(change: Partial<Stored>): void {
    this.#stored = { ...this.#stored, ...change };
    writeFileSync(`${this.#path}.new`, JSON.stringify(this.#stored), { mode: 0o600, flush: true });
    renameSync(`${this.#path}.new`, this.#path);
  }
}
